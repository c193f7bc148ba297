//! Judges every moment of a history by the promises of a node. It knows nothing of the agent's code.

mod silence;
mod starts;
mod stops;
mod upkeep;

use std::collections::BTreeMap;
use std::ops::Range;

use model::AllocUpdate;

use super::history::{Fact, History, MS, Process, seconds};
use super::invent::{Group, Step, Story};

/// The time that the agent may take for something that it does at once.
const SLACK_NS: i64 = 400 * MS;

/// The first breach of each rule.
pub(super) fn breaches(story: &Story, history: &History) -> BTreeMap<&'static str, String> {
    let mut checker = Checker { group: &story.group, history, breaches: BTreeMap::new() };
    for process in &history.processes {
        checker.start_is_wanted(process);
        checker.start_is_in_order(process);
        checker.start_finds_the_data(process);
        checker.signal_follows_the_delays(process);
        checker.signal_is_in_order(process);
        checker.service_returns_with_the_task(process);
        checker.stop_is_in_time(process);
        checker.end_is_reported(process);
        checker.prestart_finds_the_service(process);
    }
    checker.node_heals();
    checker.reports_tell_of_accidents();
    checker.check_restarts_the_group();
    checker.story_ends_well();
    checker.breaches
}

struct Checker<'a> {
    group: &'a Group,
    history: &'a History,
    breaches: BTreeMap<&'static str, String>,
}

impl<'a> Checker<'a> {
    fn broken(&mut self, rule: &'static str, what: &str, time_ns: i64) {
        self.breaches.entry(rule).or_insert_with(|| format!("{what} at {}", seconds(time_ns)));
    }

    fn times(&self, during: Range<i64>, is: impl Fn(&Fact) -> bool) -> Vec<i64> {
        let found = self.history.facts.iter().filter(|(time_ns, fact)| during.contains(time_ns) && is(fact));
        found.map(|(time_ns, _)| *time_ns).collect()
    }

    fn steps(&self, during: Range<i64>, is: impl Fn(Step) -> bool) -> Vec<i64> {
        self.times(during, |fact| matches!(fact, Fact::Step(step, _) if is(*step)))
    }

    /// When the machine last came up before this time.
    fn boot(&self, time_ns: i64) -> i64 {
        self.steps(0..time_ns, |step| matches!(step, Step::CutPower(_))).pop().unwrap_or(0)
    }

    /// When the last agent started before this time.
    fn agent_start(&self, time_ns: i64) -> i64 {
        self.times(0..time_ns, |fact| matches!(fact, Fact::AgentStarted)).pop().unwrap_or(0)
    }

    fn agent_runs(&self, during: Range<i64>) -> bool {
        let since = self.agent_start(during.start);
        self.times(since..during.end, |fact| matches!(fact, Fact::AgentEnded)).is_empty()
    }

    /// True if the disk is full at any of these times.
    fn is_full(&self, during: Range<i64>) -> bool {
        let freed = self.steps(0..during.start, |step| step == Step::DiskFull(false)).pop().unwrap_or(0);
        !self.steps(freed..during.end, |step| step == Step::DiskFull(true)).is_empty()
    }

    /// The times at which the agent was told to stop the allocation.
    fn told_to_stop(&self, alloc: u64, during: Range<i64>) -> Vec<i64> {
        self.times(during, |fact| matches!(fact, Fact::Told { stopped } if *stopped >= alloc))
    }

    fn reports(&self, of: u64) -> impl DoubleEndedIterator<Item = (i64, &'a AllocUpdate)> + use<'a> {
        self.history.facts.iter().filter_map(move |(time_ns, fact)| match fact {
            Fact::Report { alloc, update, .. } if *alloc == of => Some((*time_ns, &**update)),
            _ => None,
        })
    }

    /// When the servers have removed the allocation, and with it its services.
    fn purge(&self, alloc: u64) -> i64 {
        let purges = |fact: &Fact| matches!(fact, Fact::Step(Step::Purge, newest) if *newest >= alloc);
        self.times(0..i64::MAX, purges).first().copied().unwrap_or(i64::MAX)
    }

    /// The other processes of the same allocation.
    fn siblings(&self, of: &'a Process) -> impl Iterator<Item = &'a Process> + use<'a> {
        self.history
            .processes
            .iter()
            .filter(move |process| process.alloc == of.alloc && !std::ptr::eq(*process, of))
    }
}

fn lists(update: &AllocUpdate, service: &str) -> bool {
    update.services.iter().flatten().any(|entry| entry.service_name == service)
}
