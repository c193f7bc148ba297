//! Placement rate: placements per second of CPU time, in memory and with metrics on. Nodes have 32 classes and are half
//! full. Every job has constraints, and one in ten has ports. Each plan is applied, which checks it node by node, and
//! then discarded.

mod load;
mod packing;

use std::time::{Duration, Instant};

use anyhow::ensure;
use model::id::Seed;
use model::job::{Affinity, Spread};
use model::{EvalStatus, Evaluation, Job};
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;
use scheduler::Context;
use state::{Command, Envelope, Outcome, State};
use uuid::Uuid;

use crate::report::Figure;

pub(crate) use packing::run as pack;

/// A job kind: its name, and the function that adapts the job.
type Kind<'a> = (&'a str, &'a dyn Fn(&mut Job));

/// The results for one job kind.
struct Rates {
    /// Placements per second.
    placed: f64,
    /// Placements per second, including applying the plan.
    applied: f64,
}

/// Figures for each number of nodes and kind of job, each measured for at least `time`.
pub(crate) fn run(nodes: &[usize], allocs: usize, time: Duration) -> anyhow::Result<Vec<Figure>> {
    let mut figures = Vec::new();
    for &nodes in nodes {
        let start = Instant::now();
        let state = load::cluster(nodes, allocs)?;
        println!("{allocs} allocations on {nodes} nodes, loaded in {:.1} s", start.elapsed().as_secs_f64());
        let kinds: [Kind<'_>; 2] = [("no spread", &|_| ()), ("spread and affinity", &prefer)];
        for (kind, change) in kinds {
            for count in [300, 1_200, 10_000] {
                let rates = measure(&state, time, count, change)?;
                let what = format!("{nodes} nodes, {kind}, {count} a job: placements");
                let figure = Figure::rate(what, rates.placed, "/s")
                    .beside(format!("{:.0}/s with the plan applied", rates.applied));
                figures.push(figure);
            }
        }
        // Of 10,000 nodes, the first size ranks blocks and the second all nodes.
        for count in [3, 20] {
            let evaluation_us = 1e6 * count as f64 / measure(&state, time, count, &|_| ())?.placed;
            figures.push(Figure::cost(
                format!("{nodes} nodes, an evaluation that places {count}"),
                evaluation_us,
                "us",
            ));
        }
        let rates = measure(&state, time, 300, &|job| job.task_groups[0].networks.clear())?;
        let what = format!("{nodes} nodes, the best of all for each of 300: placements");
        figures.push(Figure::rate(what, rates.placed, "/s"));
    }
    Ok(figures)
}

/// A spread over 32 racks and an affinity for a tier.
fn prefer(job: &mut Job) {
    job.spreads = vec![Spread { attribute: "${meta.rack}".into(), ..Spread::default() }].into();
    let affinity = Affinity {
        l_target: "${meta.tier}".into(),
        operand: "=".into(),
        r_target: "t1".into(),
        weight: Some(50),
    };
    job.affinities = vec![affinity].into();
}

fn measure(state: &State, time: Duration, count: i64, change: &dyn Fn(&mut Job)) -> anyhow::Result<Rates> {
    let (mut placed, mut finding, mut applying) = (0, Duration::ZERO, Duration::ZERO);
    let mut number: u64 = 0;
    // Run multiples of ten jobs, because one in ten has ports.
    while number < 10 || !number.is_multiple_of(10) || finding < time && number < 200 {
        // Work on a cheap clone, so that every job sees the same cluster.
        let mut state = state.clone();
        let mut job = load::job(&format!("measured-{number}"), count, number.is_multiple_of(10));
        change(&mut job);
        let eval = register(&mut state, &job, number);
        let context = Context { now_ns: 1, seed: Seed(Uuid::from_u64_pair(5, number)) };
        let start = core_time()?;
        let decision = scheduler::process(&state, &eval, &context);
        finding += core_time()? - start;
        let places = decision.plan.placements.len();
        ensure!(places as i64 == count, "only {places} of {count} found a place");
        let start = core_time()?;
        let eval = Evaluation { status: EvalStatus::Complete, ..decision.eval };
        let outcome = apply(
            &mut state,
            Command::ApplyPlan { tenure: 1, plan: Box::new(decision.plan), evals: vec![eval] },
        );
        applying += core_time()? - start;
        let fits = matches!(&outcome, Outcome::Plan(result) if result.placed as usize == places);
        ensure!(fits, "the plan was not taken as it is: {outcome:?}");
        placed += places;
        number += 1;
    }
    let rate = |time: Duration| placed as f64 / time.as_secs_f64();
    Ok(Rates { placed: rate(finding), applied: rate(finding + applying) })
}

/// This thread's CPU time, which excludes other processes on the core.
fn core_time() -> anyhow::Result<Duration> {
    let usage = getrusage(UsageWho::RUSAGE_THREAD)?;
    let micros = usage.user_time().num_microseconds() + usage.system_time().num_microseconds();
    Ok(Duration::from_micros(u64::try_from(micros)?))
}

fn register(state: &mut State, job: &Job, number: u64) -> Evaluation {
    let (eval, command) = registration(job.clone(), number);
    apply(state, command);
    eval
}

/// The command that registers a job, and its evaluation.
pub(crate) fn registration(job: Job, number: u64) -> (Evaluation, Command) {
    let eval = Evaluation {
        id: model::EvalId(Uuid::from_u64_pair(6, number)),
        namespace: job.namespace.clone(),
        job_id: job.id.clone(),
        priority: job.priority,
        ..Evaluation::default()
    };
    let command = Command::RegisterJob {
        job: Box::new(job),
        eval: Box::new(eval.clone()),
        enforce_index: None,
        preserve_counts: false,
        submission: None,
    };
    (eval, command)
}

fn apply(state: &mut State, command: Command) -> Outcome {
    state.apply(envelope(command)).outcome
}

/// Wraps a command as a leader would.
pub(crate) fn envelope(command: Command) -> Envelope {
    Envelope { trace: String::new(), now_ns: 1, command }
}
