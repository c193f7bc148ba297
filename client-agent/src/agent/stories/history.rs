//! What has happened in a story, as the machine and the servers have seen it. Times are ns since 1970.

use std::fmt;

use model::AllocUpdate;

use super::invent::Step;

pub(super) const BEGIN_NS: i64 = 1_800_000_000_000_000_000;
pub(super) const MS: i64 = 1_000_000;

#[derive(Default)]
pub(super) struct History {
    pub(super) facts: Vec<(i64, Fact)>,
    pub(super) processes: Vec<Process>,
}

/// Allocations are numbered from 1, and each is the successor of the one before.
#[derive(Debug)]
pub(super) enum Fact {
    /// A step, with the newest allocation before it.
    Step(Step, u64),
    AgentStarted,
    AgentEnded,
    /// The agent gets what the servers want now. Allocations up to this one are to stop.
    Told {
        stopped: u64,
    },
    /// The agent has a status to send, and a server takes it if it is in contact.
    Report {
        alloc: u64,
        update: Box<AllocUpdate>,
        arrives: bool,
    },
    /// The node's trouble at this moment.
    Trouble(String),
    /// The driver could not start a task.
    Refused {
        alloc: u64,
        task: &'static str,
        why: &'static str,
    },
    /// Every fault has ended long ago.
    Settled,
    /// All allocations were stopped long ago.
    Over,
}

#[derive(Debug)]
pub(super) struct Process {
    pub(super) alloc: u64,
    pub(super) task: &'static str,
    pub(super) generation: u64,
    pub(super) started_ns: i64,
    /// Its first kill signal.
    pub(super) signalled_ns: Option<i64>,
    /// When it ends if nothing else happens.
    pub(super) ends_ns: i64,
    /// `None` if it has ended with the machine.
    pub(super) exit_code: Option<i64>,
    /// The allocations whose marks it has found in the shared directory.
    pub(super) found: Vec<u64>,
}

impl Process {
    pub(super) fn runs_at(&self, time_ns: i64) -> bool {
        (self.started_ns..self.ends_ns).contains(&time_ns)
    }
}

pub(super) fn seconds(time_ns: i64) -> String {
    format!("{:.3}", (time_ns - BEGIN_NS) as f64 / 1e9)
}

impl fmt::Display for History {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut lines = Vec::from_iter(self.facts.iter().map(|(time_ns, fact)| (*time_ns, line(fact))));
        for own in &self.processes {
            let name = format!("* {} of {}, start {}", own.task, own.alloc, own.generation);
            lines.push((own.started_ns, format!("{name}: begins, and finds {:?}", own.found)));
            lines.extend(own.signalled_ns.map(|time_ns| (time_ns, format!("{name}: is signalled"))));
            lines.push((own.ends_ns, format!("{name}: ends with {:?}", own.exit_code)));
        }
        lines.sort_unstable();
        lines.dedup_by(|later, earlier| later.1 == earlier.1);
        lines.retain(|(_, line)| line != "Trouble(\"\")");
        lines.iter().try_for_each(|(time_ns, line)| writeln!(to, "{:>9} {line}", seconds(*time_ns)))
    }
}

fn line(fact: &Fact) -> String {
    let Fact::Report { alloc, update, .. } = fact else { return format!("{fact:?}") };
    let tasks = update.task_states.iter().map(|(name, state)| {
        let event = state.events.last().map_or("", |event| event.kind.as_str());
        format!("{name} {} ({event})", state.state.as_str())
    });
    let services = Vec::from_iter(update.services.iter().flatten().map(|service| &service.service_name));
    format!(
        "    {alloc} {}: {}; {services:?}",
        update.client_status.as_str(),
        Vec::from_iter(tasks).join(", ")
    )
}
