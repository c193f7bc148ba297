//! Chooses when to look at which job, node or server, and collects the changes of their conditions.
//!
//! It looks only at what has changed or has a time running, so a large cluster at rest costs nothing.

pub mod notifications;
mod shortfall;
mod watch;

use std::collections::{BTreeMap, BTreeSet};

use model::condition::{ConditionKind, Conditions, Fault, Subject};
use model::{JobKey, NodeId};
use scheduler::explain::{Findings, Sign, node_signs, server_signs, signs};
use state::State;

use crate::leader::Now;
use watch::Watch;

const SECOND_NS: i64 = 1_000_000_000;
/// How often a subject is looked at whose signs can change while its own rows do not.
const POLL_NS: i64 = 10 * SECOND_NS;
/// About how many allocations one tick reads. A subject counts for a few more than it has.
const WORK_MAX: i64 = 4_096;
const WORK_OF_SUBJECT: i64 = 8;

/// What is wrong with each member of the cluster now, by its name.
pub type ServerFaults = BTreeMap<String, Vec<Fault>>;

/// The subjects about which there is something to report. A clone is O(1).
pub type AllFindings = imbl::OrdMap<Subject, Findings>;

#[derive(Default)]
pub struct Attention {
    /// The state whose changes are known, and when it is next compared with the newest, monotonic ns.
    known: State,
    compare_at_ns: i64,
    watches: BTreeMap<Subject, Watch>,
    /// When to look at which subject, monotonic ns.
    due: BTreeSet<(i64, Subject)>,
    /// `None` until the servers have been probed.
    servers: Option<ServerFaults>,
    findings: AllFindings,
}

impl Attention {
    /// Takes the result of the last round of probes.
    pub fn note_servers(&mut self, state: &State, faults: ServerFaults, now: Now) {
        if self.servers.as_ref() != Some(&faults) {
            let stored = state.server_conditions().map(|(subject, _)| subject.clone());
            for subject in faults.keys().cloned().map(Subject::Server).chain(stored) {
                self.look_at(subject, now.ticks_ns);
            }
            self.servers = Some(faults);
        }
    }

    /// The conditions to store or clear. It returns a change again until the state shows it.
    pub fn tick(&mut self, state: &State, now: Now) -> Vec<(Subject, Option<Conditions>)> {
        let mut changes = Vec::new();
        if now.ticks_ns >= self.compare_at_ns && self.known.index() != state.index() {
            self.compare_at_ns = now.ticks_ns.saturating_add(SECOND_NS);
            let is_first = self.known.index() == 0;
            self.note_changes(state, now.ticks_ns);
            if is_first {
                self.inherit_times(state, now);
            }
        }
        let mut work = 0;
        while work < WORK_MAX && self.due.first().is_some_and(|(at_ns, _)| *at_ns <= now.ticks_ns) {
            let Some((_, subject)) = self.due.pop_first() else { break };
            work += WORK_OF_SUBJECT + size(state, &subject);
            let mut watch = self.watches.remove(&subject).unwrap_or_default();
            let signs = self.signs_of(state, &subject, now);
            self.note_findings(state, &subject, signs.as_deref());
            let polls = signs.as_deref().is_some_and(|signs| changes_unseen(state, &subject, signs));
            let look = watch.look(signs.as_deref(), state.condition(&subject), now);
            changes.extend(look.change.map(|condition| (subject.clone(), condition)));
            let again_after_ns = look.again_after_ns.into_iter().chain(polls.then_some(POLL_NS)).min();
            if again_after_ns.is_some() || watch.has_times() {
                watch.due_ns = None;
                self.watches.insert(subject.clone(), watch);
            }
            if let Some(after_ns) = again_after_ns {
                self.look_at(subject, now.ticks_ns.saturating_add(after_ns.max(SECOND_NS)));
            }
        }
        changes
    }

    /// What the last look at each subject has found.
    pub fn findings(&self) -> &AllFindings {
        &self.findings
    }

    /// The findings about all jobs and nodes at this moment. `None` if that would take more than a tick's work, and the
    /// leader's ticks find them.
    pub fn present_findings(state: &State, now: Now) -> Option<AllFindings> {
        let jobs = state.jobs().map(|(key, ..)| Subject::Job(key.clone()));
        let subjects = jobs.chain(state.nodes().map(|node| Subject::Node(node.id)));
        let subject_count = state.job_count() + state.nodes().count();
        let allocs_max = (WORK_MAX as usize).checked_sub(subject_count * WORK_OF_SUBJECT as usize);
        let is_large = allocs_max.is_none_or(|most| state.allocs().nth(most).is_some());
        if is_large {
            return None;
        }
        let mut attention = Attention::default();
        for subject in subjects {
            let signs = attention.signs_of(state, &subject, now);
            attention.note_findings(state, &subject, signs.as_deref());
        }
        Some(attention.findings)
    }

    fn note_findings(&mut self, state: &State, subject: &Subject, signs: Option<&[Sign<'_>]>) {
        let findings = Findings::of(state, subject, signs);
        if findings == Findings::default() {
            self.findings.remove(subject);
        } else {
            self.findings.insert(subject.clone(), findings);
        }
    }

    /// True if there is nothing that time alone could change.
    pub fn is_idle(&self, state: &State) -> bool {
        self.due.is_empty() && self.known.index() == state.index()
    }

    fn note_changes(&mut self, state: &State, now_ns: i64) {
        let known = std::mem::replace(&mut self.known, state.clone());
        let mut subjects = BTreeSet::new();
        for key in state.jobs_that_differ(&known) {
            subjects.insert(Subject::Job(key.clone()));
            // A good run ends the conditions of the earlier ones.
            let succeeded = |state: &State| state.periodic_history(key).map(|history| history.succeeded_ns);
            if succeeded(state) != succeeded(&known) {
                let prefix = format!("{}/", key.id());
                let runs =
                    state.jobs_with_prefix(key.namespace(), &prefix).map(|(run, _)| Subject::Job(run.key()));
                subjects.extend(runs.filter(|run| state.condition(run).is_some()));
            }
        }
        for &id in state.nodes_that_differ(&known) {
            subjects.insert(Subject::Node(id));
            subjects.extend(jobs_on_changed_node(state, &known, id).map(Subject::Job));
        }
        for subject in subjects {
            // A large job changes all the time, and each look reads all of it.
            let pause_ns = (size(state, &subject) / 100).saturating_mul(SECOND_NS).min(POLL_NS);
            self.look_at(subject, now_ns.saturating_add(pause_ns));
        }
    }

    fn inherit_times(&mut self, state: &State, now: Now) {
        for (subject, watch) in &mut self.watches {
            if let Subject::Job(key) = subject
                && let Some(first_ns) = state.job_versions(key).iter().map(|job| job.submit_time_ns).min()
            {
                watch.inherited_ns = now.wall_ns.saturating_sub(first_ns);
            }
        }
    }

    /// An earlier time that is set already stays.
    fn look_at(&mut self, subject: Subject, at_ns: i64) {
        let watch = self.watches.entry(subject.clone()).or_default();
        if watch.due_ns.is_none_or(|due_ns| at_ns < due_ns) {
            if let Some(due_ns) = watch.due_ns.replace(at_ns) {
                self.due.remove(&(due_ns, subject.clone()));
            }
            self.due.insert((at_ns, subject));
        }
    }

    /// `None` if the subject is gone or has no work to do.
    fn signs_of<'a>(&self, state: &'a State, subject: &Subject, now: Now) -> Option<Vec<Sign<'a>>> {
        match subject {
            Subject::Job(key) => signs(state, state.job(key)?, now.wall_ns),
            Subject::Node(id) => Some(node_signs(state, state.node(*id)?)),
            Subject::Server(name) => Some(server_signs(state, name, self.servers.as_ref()?.get(name)?)),
        }
    }
}

/// The jobs on a node whose own row has changed since the `known` state, which can decide whether they serve.
pub(crate) fn jobs_on_changed_node<'a>(
    state: &'a State,
    known: &State,
    id: NodeId,
) -> impl Iterator<Item = JobKey> + use<'a> {
    let written = |state: &State| state.node(id).map(|node| node.modify_index);
    let has_changed = written(known).is_some_and(|before| Some(before) != written(state));
    has_changed.then(|| state.allocs_of_node(id)).into_iter().flatten().map(|alloc| alloc.job_key())
}

/// About how many allocations a look at the subject reads.
fn size(state: &State, subject: &Subject) -> i64 {
    let Subject::Job(key) = subject else { return 0 };
    let groups = state.job_summary(key).into_iter().flat_map(|summary| summary.groups.values());
    groups.map(|group| group.running + group.starting + group.queued).sum()
}

/// True for a job whose signs depend on the time, on another job or on a volume, and for a node whose signs depend on
/// the states of its allocations.
fn changes_unseen(state: &State, subject: &Subject, signs: &[Sign<'_>]) -> bool {
    use ConditionKind::{
        AddressChanged, CrashLoop, NotRunning, OutOfMemory, Stalled, Unknown, WaitsForVolume,
    };
    let Subject::Job(key) = subject else {
        return signs.iter().any(|sign| matches!(sign.kind, AddressChanged | Unknown));
    };
    state.job(key).is_some_and(|job| job.hold.is_some() && !job.is_queued())
        || signs.iter().any(|sign| matches!(sign.kind, CrashLoop | OutOfMemory | Stalled | WaitsForVolume))
        || signs.iter().map(|sign| sign.kind).min() == Some(NotRunning)
}
