//! DependenciesComeFirst, QueueKeepsOrder and ForceRunsAgain.

use std::collections::{BTreeMap, BTreeSet};

use model::job::{Cause, Dependency, DependencyCondition};
use model::{Allocation, ClientStatus, DeploymentStatus, DesiredStatus, Job, JobKey, JobStatus, JobType};
use state::State;

use super::hangs::Facts;
use super::{Checker, Excuse, allocs_of, describe, has_succeeded, is_healthy, is_of, on_every_node, verdict};
use crate::machine::Machine;

#[derive(Default)]
pub(super) struct Ledger {
    /// For each job, the dependencies of its last registration that have not been met since.
    unmet: BTreeMap<String, Vec<Dependency>>,
    /// The jobs whose last version of a new program is a revert.
    pub(super) reverted: BTreeSet<String>,
    pub(super) has_queues: bool,
}

impl Checker {
    pub(crate) fn after_registration(&mut self, state: &State, job: &Job) {
        self.holds.has_queues |= job.max_running().is_some();
        let unmet = job.dependencies().filter(|dependency| !may_count_as_met(state, dependency));
        self.holds.unmet.insert(job.id.clone(), unmet.cloned().collect());
        self.holds.reverted.remove(&job.id);
        if job.origin.as_ref().is_some_and(|origin| origin.cause == Cause::Revert) {
            self.holds.reverted.insert(job.id.clone());
        }
    }

    pub(super) fn note_holds(&mut self, state: &State) {
        for unmet in self.holds.unmet.values_mut() {
            unmet.retain(|dependency| !may_count_as_met(state, dependency));
        }
        for (_, parent, _) in
            state.jobs().filter(|(_, job, _)| self.holds.has_queues && job.awaits_dispatch())
        {
            let Some(most) = parent.max_running() else { continue };
            let children = || state.jobs().map(|(_, job, _)| job).filter(|job| job.parent_id == parent.id);
            let busy = children().filter(|job| state.allocs_of_job(&job.key()).any(|alloc| alloc.occupies()));
            let admitted = children().filter(|job| !job.is_queued() && job.status != JobStatus::Dead);
            let rule = match children().position(|job| job.is_queued()) {
                _ if busy.count() > most => "more than max_running children run",
                Some(_) if admitted.count() < most => "a child waits although there is a place",
                Some(first) if children().skip(first).any(|job| !job.is_queued() && !job.stop) => {
                    "a child overtakes an earlier one"
                }
                _ => continue,
            };
            if Excuse::QueueAfterRestore.covers(state.takeover().is_some()) {
                continue;
            }
            self.breach.get_or_insert(super::Breach {
                promise: "QueueKeepsOrder",
                rule,
                subject: parent.id.clone(),
            });
        }
    }

    pub(super) fn start_has_waited(
        &mut self,
        state: &State,
        before: Option<&Allocation>,
        alloc: &Allocation,
    ) {
        if before.is_some_and(|before| before.job.forced_ns != alloc.job.forced_ns) {
            self.broken("ForceRunsAgain", "a forced version is updated in place", describe(alloc));
        }
        let Some(unmet) = self.holds.unmet.get(&alloc.job_id).filter(|unmet| !unmet.is_empty()) else {
            return;
        };
        let Some((job, group)) = state.job(&alloc.job_key()).zip(alloc.group()) else { return };
        let mut own = job.depends_on.iter().chain(&group.depends_on);
        if is_of(job, alloc)
            && before.is_none_or(|before| !is_of(job, before))
            && own.any(|dependency| unmet.contains(dependency))
            && !Excuse::RevertDoesNotWait.covers(self.holds.reverted.contains(&job.id))
        {
            self.broken("DependenciesComeFirst", "a version starts before its dependency", describe(alloc));
        }
    }
}

pub(super) fn needless_waits(state: &State, machines: &[Machine], facts: &mut Facts) {
    for (_, job, _) in state.jobs().filter(|(_, job, _)| job.hold.is_some() && !job.is_queued()) {
        if job.kept_version().is_none()
            && job.dependencies().all(|dependency| is_surely_met(state, machines, dependency))
        {
            facts.push(("a job waits although its dependencies are met", job.id.clone()));
        }
    }
}

fn may_count_as_met(state: &State, dependency: &Dependency) -> bool {
    let to_end = dependency.condition == DependencyCondition::Complete;
    let unjudged = |alloc: &Allocation| alloc.deployment_id.is_nil() && alloc.job.kind != JobType::Service;
    fills(state, dependency, |alloc| match alloc.client_status {
        ClientStatus::Running => !to_end && verdict(alloc).unwrap_or(unjudged(alloc)),
        ClientStatus::Lost => has_succeeded(alloc),
        status => status == ClientStatus::Complete,
    })
}

fn is_surely_met(state: &State, machines: &[Machine], dependency: &Dependency) -> bool {
    let Some(job) = state.job(&JobKey::new("default", &dependency.job)) else { return false };
    let is_well = |alloc: &Allocation| match dependency.condition {
        DependencyCondition::Complete => {
            alloc.desired_status == DesiredStatus::Run
                && has_succeeded(alloc)
                && job.status == JobStatus::Dead
        }
        _ => is_healthy(state, alloc) && works(alloc, machines),
    };
    let leaves_work = |alloc: &Allocation| {
        job.kind == JobType::Sysbatch && is_of(job, alloc) && alloc.next_allocation.is_nil()
    };
    let mut deployments = state.deployments().filter(|deployment| deployment.is_of(job));
    job.hold.is_none()
        && deployments.all(|deployment| deployment.status == DeploymentStatus::Successful)
        && allocs_of(state, job.key()).all(|alloc| {
            if alloc.desired_status == DesiredStatus::Run { is_well(alloc) } else { !leaves_work(alloc) }
        })
        && fills(state, dependency, |alloc| is_well(alloc) && alloc.next_allocation.is_nil())
}

/// True if the other job has allocations that are `ready`, and one in each place that its counts ask for.
fn fills(state: &State, dependency: &Dependency, ready: impl Fn(&Allocation) -> bool) -> bool {
    let Some(job) = state.job(&JobKey::new("default", &dependency.job)).filter(|job| !job.stop) else {
        return false;
    };
    // Work may come to its own end before its node hears of a stop.
    let counts = |alloc: &Allocation| alloc.desired_status == DesiredStatus::Run || has_succeeded(alloc);
    let allocs = allocs_of(state, job.key()).filter(|alloc| is_of(job, alloc) && counts(alloc));
    let names: BTreeSet<_> =
        allocs.filter(|alloc| ready(alloc)).map(|alloc| (&alloc.task_group, &alloc.name)).collect();
    let count = |group: &str| names.iter().filter(|(name, _)| *name == group).count() as i64;
    !names.is_empty()
        && (on_every_node(job) || job.task_groups.iter().all(|group| count(&group.name) >= group.count))
}

/// A verdict stays when a check fails later, or when the driver is off.
fn works(alloc: &Allocation, machines: &[Machine]) -> bool {
    machines.iter().any(|machine| {
        machine.node.driver_healthy("raw_exec")
            && machine.processes.get(&alloc.id).is_some_and(|process| process.answers(&machine.node.name))
    })
}
