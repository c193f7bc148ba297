//! The results of fault runs, and their report.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use super::Kind;
use crate::invariant::{Promise, Verdict};

/// How often a kind of fault was injected, and what it cost.
#[derive(Debug, Clone, Copy, Default)]
pub struct Injected {
    pub times: u64,
    /// The longest time without an acknowledged write. `None` for a fault that comes after the load.
    pub pause: Option<Duration>,
}

/// The results of one or more runs.
#[derive(Debug, Clone, Default)]
pub struct Outcome {
    /// Operations with a definite answer.
    pub operations: u64,
    /// Operations with unknown outcome.
    pub unknown: u64,
    /// The lowest rate before a first fault, operations a second.
    pub slowest: Option<f64>,
    /// Acknowledged registrations that were looked up on every server at the end.
    pub acknowledged: usize,
    /// Those of them that some server had lost.
    pub lost: usize,
    /// Faults by kind.
    pub faults: BTreeMap<Kind, Injected>,
    /// The promises that this level can check with these faults.
    pub promises: Vec<Promise>,
    /// Checks and violations.
    pub verdict: Verdict,
    pub took: Duration,
    /// The exit status of the user's command, if the run had one.
    pub status: Option<u8>,
}

impl Outcome {
    /// Adds another run.
    pub fn add(&mut self, other: &Outcome) {
        self.operations += other.operations;
        self.unknown += other.unknown;
        self.slowest = [self.slowest, other.slowest].into_iter().flatten().reduce(f64::min);
        self.acknowledged += other.acknowledged;
        self.lost += other.lost;
        for (kind, injected) in &other.faults {
            self.count(*kind, injected.times, injected.pause);
        }
        self.promises.clone_from(&other.promises);
        self.verdict.add(&other.verdict);
        self.took += other.took;
        self.status = other.status;
    }

    pub(super) fn count(&mut self, kind: Kind, times: u64, pause: Option<Duration>) {
        let injected = self.faults.entry(kind).or_default();
        *injected = Injected { times: injected.times + times, pause: injected.pause.max(pause) };
    }

    /// The report in five lines.
    pub fn summary(&self) -> String {
        let Outcome { operations, unknown, acknowledged, lost, .. } = self;
        let faults: u64 = self.faults.values().map(|injected| injected.times).sum();
        let pause = self.faults.values().filter_map(|injected| injected.pause).max();
        let checked = Promise::ALL.into_iter().map(|promise| self.verdict.of(promise));
        let checked: Vec<_> = checked.filter(|found| found.checks > 0).collect();
        let broken = Promise::ALL.into_iter().filter(|promise| self.verdict.of(*promise).broken > 0).count();
        [
            format!("Faults                   = {faults} in {:.0} s", self.took.as_secs_f64()),
            format!("Operations               = {operations} answered, {unknown} with unknown outcome"),
            format!("Longest pause of writes  = {}", seconds(pause)),
            format!("Acknowledged writes lost = {lost} of {acknowledged}"),
            format!("Promises checked         = {}, of which {broken} broken", checked.len()),
        ]
        .join("\n")
    }

    /// The reasons why the runs failed; empty on success. A run with fewer than `rate_min` operations a second before
    /// its first fault has failed too.
    pub fn faults_found(&self, rate_min: f64) -> Vec<String> {
        let mut found = Vec::new();
        for promise in Promise::ALL {
            let of = self.verdict.of(promise);
            // A command may end before the fault that would have checked it.
            if of.checks == 0 && self.status.is_none() && self.promises.contains(&promise) {
                found.push(format!("{promise} was never checked"));
            }
            if of.broken > 0 {
                found.push(format!("{promise} was broken {} times", of.broken));
            }
        }
        if let Some(rate) = self.slowest.filter(|rate| *rate < rate_min) {
            found.push(format!("{rate:.0} operations a second before the first fault prove nothing"));
        }
        found
    }
}

fn seconds(pause: Option<Duration>) -> String {
    pause.map_or_else(|| "not measured".to_owned(), |pause| format!("{:.1} s", pause.as_secs_f64()))
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "```\n{}\n```", self.summary())?;
        writeln!(f, "\n| Fault | Times | Longest pause of writes |\n|---|---:|---:|")?;
        for (kind, injected) in &self.faults {
            writeln!(f, "| {kind} | {} | {} |", injected.times, seconds(injected.pause))?;
        }
        writeln!(f, "\n| Promise | Checks | Violations |\n|---|---:|---:|")?;
        for promise in Promise::ALL {
            let of = self.verdict.of(promise);
            let checks = match self.promises.contains(&promise) {
                true => of.checks.to_string(),
                false => "not in this run".to_owned(),
            };
            writeln!(f, "| {promise}: {} | {checks} | {} |", promise.meaning(), of.broken)?;
        }
        for promise in Promise::ALL {
            for message in self.verdict.of(promise).messages {
                writeln!(f, "\n{promise} broken: {message}")?;
            }
        }
        Ok(())
    }
}
