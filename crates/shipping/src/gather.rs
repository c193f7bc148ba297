//! Reads a batch: the streams take turns, and the lines of a job go oldest first.

use std::collections::{BTreeMap, VecDeque};

use model::AllocId;

use crate::batch::{Part, size_of_lines};
use crate::refusals::Refusals;

/// A batch ends with the turn that takes it beyond this many bytes.
const BATCH_BYTES: usize = 512 << 10;
/// How far a line may be ahead of its job's oldest unsent one. Loki joins an allocation's streams into one, or a job's,
/// and rejects a line that is an hour behind the newest. With no lead at all, a flood would hold up its siblings.
const LEAD_NS: i64 = 20 * 60 * 1_000_000_000;

/// Takes an empty part for each stream that has something to read, and returns those that have moved.
/// `last` is the key of the stream that had the last turn.
pub(crate) fn gather(unsent: Vec<Part>, refusals: &Refusals, last: &mut String) -> Vec<Part> {
    let limits = newest_times(&unsent, refusals);
    let mut candidates = Vec::from_iter(unsent.into_iter().zip(limits));
    // An allocation that waits for older lines of its job must not take the turn of the one that has them.
    let readable = candidates.iter().filter(|(part, until_ns)| part.next.next_time_ns() <= *until_ns);
    let retried = refusals.next_retry(readable.map(|(part, _)| part.stream.task.alloc));
    candidates.retain(|(part, until_ns)| {
        let alloc = part.stream.task.alloc;
        part.next.next_time_ns() <= *until_ns && (!refusals.is_put_off(alloc) || retried == Some(alloc))
    });
    let first = candidates.partition_point(|(part, _)| part.stream.key <= *last);
    candidates.rotate_left(first);

    let starts = Vec::from_iter(candidates.iter().map(|(part, _)| part.next));
    let mut turns = VecDeque::from_iter(0..candidates.len());
    let mut size = 0;
    while size < BATCH_BYTES
        && let Some(turn) = turns.pop_front()
    {
        let (part, until_ns) = &mut candidates[turn];
        let count_before = part.lines.len();
        if part.next.read(&part.stream, *until_ns, &mut part.lines) {
            turns.push_back(turn);
        }
        size += size_of_lines(&part.lines[count_before..]);
        last.clone_from(&part.stream.key);
    }
    let parts = candidates.into_iter().map(|(part, _)| part).zip(starts);
    parts.filter(|(part, start)| part.next != *start).map(|(part, _)| part).collect()
}

/// For each part, the time of the newest line that it may get.
fn newest_times(unsent: &[Part], refusals: &Refusals) -> Vec<i64> {
    let mut oldest = BTreeMap::new();
    for part in unsent {
        let time_ns = oldest.entry(queue_of(part, refusals)).or_insert(i64::MAX);
        *time_ns = part.next.next_time_ns().min(*time_ns);
    }
    unsent.iter().map(|part| oldest[&queue_of(part, refusals)].saturating_add(LEAD_NS)).collect()
}

/// Streams of the same queue wait for each other.
fn queue_of<'a>(part: &'a Part, refusals: &Refusals) -> (&'a str, &'a str, Option<AllocId>) {
    let task = &part.stream.task;
    (&task.namespace, &task.job, refusals.is_singled_out(task.alloc).then_some(task.alloc))
}
