//! Compares the work for an input with that for one of a tenth of its size.

use crate::case::{Case, Shape};
use crate::meter::{self, Meter};

/// Ten times the size may cost this many times the work.
const FACTOR_MAX: u64 = 20;
/// Less work than this passes, because one more node of a tree could decide the factor.
const ALLOCATIONS_MIN: u64 = 2_000;
const BYTES_MIN: u64 = 1 << 20;
const TIME_MIN_NS: u64 = if cfg!(debug_assertions) { 2_000_000 } else { 200_000 };
/// How often a stage has to be slow before its instructions are counted, which takes fifty times as long.
const TIMINGS: usize = 3;

/// The size at which a limit on a product has to refuse a pair.
const PRODUCT_SIZE: usize = 1_000;

#[derive(Default)]
pub(crate) struct Verdict {
    /// Why the larger input was refused. The stages up to there are judged all the same.
    pub(crate) refusal: Option<String>,
    /// The stages that grow too fast, with their figures.
    pub(crate) excesses: Vec<String>,
}

/// With `trusts_time`, a slow stage is reported without a count of its instructions.
pub(crate) fn of(case: Case<'_>, size: usize, trusts_time: bool) -> anyhow::Result<Verdict> {
    // Where one thing is repeated for each of another, the work is their product, and the limit is on that.
    if let Shape::Pair(first, second) = case.shape
        && let Some(limit) = [first, second].iter().find_map(|site| product_limit(case, &site.field))
    {
        return Ok(Verdict { refusal: Some(limit), excesses: Vec::new() });
    }
    let inputs = [size / 10, size].map(|size| case.input(size));
    let (mut verdict, mut slow) = (Verdict::default(), Vec::new());
    for round in 0..TIMINGS {
        let [small, large] = inputs.each_ref().map(|input| {
            let mut meter = Meter::default();
            verdict.refusal = case.subject.play(input, &mut meter).err();
            meter.stages
        });
        for (stage, after) in &large {
            let Some(before) = small.get(stage) else { continue };
            let counts = [
                ("allocations", before.allocations, after.allocations, ALLOCATIONS_MIN),
                ("bytes", before.bytes, after.bytes, BYTES_MIN),
            ];
            let excess =
                counts.into_iter().find(|&(_, before, after, min)| after > min.max(FACTOR_MAX * before));
            verdict.excesses.extend(
                excess.map(|(unit, before, after, _)| format!("{stage}: {before} to {after} {unit}")),
            );
            if after.time_ns <= TIME_MIN_NS.max(FACTOR_MAX * before.time_ns) {
                slow.retain(|(other, _)| other != stage);
            } else if round == 0 {
                slow.push((stage.clone(), [before.time_ns, after.time_ns]));
            }
        }
        if slow.is_empty() || !verdict.excesses.is_empty() {
            return Ok(verdict);
        }
    }
    for (stage, [before, after]) in slow {
        let count = |input: &str| meter::instructions(case.subject.name, input, &stage);
        if trusts_time {
            verdict.excesses.push(format!("{stage}: {} to {} µs", before / 1_000, after / 1_000));
        } else if let Some((before, after)) = count(&inputs[0])?.zip(count(&inputs[1])?)
            && after > FACTOR_MAX * before
        {
            verdict.excesses.push(format!("{stage}: {before} to {after} instructions"));
            break;
        }
    }
    Ok(verdict)
}

/// The limit that refuses a large pair, if others are repeated for each entry of this field.
fn product_limit(case: Case<'_>, field: &str) -> Option<String> {
    match field {
        "Job.TaskGroups" | "TaskGroup.Count" => crate::job::total_fault(&case.input(PRODUCT_SIZE)),
        ".devices" => {
            client_agent::devices_in(&case.input(PRODUCT_SIZE)).err().filter(|why| why.contains("the limit"))
        }
        _ => None,
    }
}
