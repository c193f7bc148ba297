//! FailedStaysFailed: what has failed, paused or finished stays so, and a service stays registered.

use std::collections::{BTreeMap, BTreeSet};

use model::id::JobKey;
use model::job::Cause;
use model::{
    AllocId, Allocation, ClientStatus, DeploymentStatus, DesiredStatus, Job, JobStatus, JobType, Plan,
};
use state::State;

use super::counts::revision;
use super::{Checker, Excuse, Place, Version, describe, is_canary, is_of, is_wanted, place, version};

#[derive(Default)]
pub(super) struct Ledger {
    /// The jobs that an operator has stopped or purged at some time, and the allocations that they had then.
    pub(super) stopped: BTreeSet<String>,
    pub(super) abandoned: BTreeSet<AllocId>,
    /// Whether an operator's last stop of each of these has left a replacement to the `reschedule` block.
    pub(super) interrupted: BTreeMap<AllocId, bool>,
    /// The versions that a failed deployment has made.
    pub(super) reverts: BTreeSet<Version>,
    /// The last version that was seen of each job.
    pub(super) jobs: BTreeMap<String, Job>,
    /// The versions that differ only in counts from the one before them, or from a stable one.
    pub(super) counts: BTreeSet<Version>,
    /// The versions that only scale one whose deployment has failed.
    pub(super) scaled_failures: BTreeSet<Version>,
    pub(super) stable: BTreeMap<String, Job>,
    /// The batch work that is done.
    done: BTreeSet<(Version, Place)>,
    /// The jobs that have had allocations, and those of them that have been dead since an operator last touched them.
    started: BTreeSet<String>,
    finished: BTreeSet<String>,
}

impl Ledger {
    /// True if a failed deployment has brought this program back, and only counts have changed since.
    pub(super) fn is_reverted_to(&self, job: &Job) -> bool {
        let mut earlier = (0..=job.version).rev().map(|number| (job.id.clone(), job.create_index, number));
        let first = earlier.find(|own| self.reverts.contains(own) || !self.counts.contains(own));
        first.is_some_and(|own| self.reverts.contains(&own))
    }

    /// Takes the history of a restored state as it is.
    pub(super) fn learn_counts(&mut self, state: &State) {
        self.scaled_failures.clear();
        for (key, job, _) in state.jobs() {
            let versions = state.job_versions(key);
            let is_count = |own: &Job| {
                versions.iter().any(|other| other.version < own.version && revision(other) == revision(own))
            };
            self.counts.extend(versions.iter().filter(|own| is_count(own)).map(|own| version(own)));
            let is_revert =
                |own: &Job| own.origin.as_ref().is_some_and(|origin| origin.cause == Cause::AutoRevert);
            self.reverts.extend(versions.iter().filter(|own| is_revert(own)).map(|own| version(own)));
            self.jobs.insert(job.id.clone(), Job::clone(job));
            self.stable
                .extend(versions.iter().find(|job| job.stable).map(|job| (job.id.clone(), Job::clone(job))));
        }
    }
}

impl Checker {
    /// An operator has registered or evaluated the job, which may run it again.
    pub(crate) fn asked_to_run(&mut self, job: &str) {
        self.restores.ordered.insert(job.to_owned());
        self.finality.finished.remove(job);
        self.finality.started.remove(job);
    }

    pub(super) fn stopped_work_stays_stopped(&mut self, state: &State, plan: &Plan) {
        let Some(job) = state.job(&plan.job) else { return };
        let policy = job.task_groups[0].reschedule_policy.as_ref();
        let runs_once = job.kind == JobType::Batch
            && policy.is_some_and(|policy| !policy.unlimited && policy.attempts == 0);
        let replaced = plan.placements.iter().filter_map(|placement| state.alloc(placement.previous));
        for alloc in replaced.filter(|alloc| runs_once && is_of(job, alloc)) {
            if self.finality.interrupted.get(&alloc.id) == Some(&true) {
                self.broken(
                    "FailedStaysFailed",
                    "stopped work runs again with rescheduling off",
                    describe(alloc),
                );
            }
        }
    }

    pub(super) fn note_job(&mut self, key: &JobKey, job: Option<&Job>) {
        let (id, ledger) = (key.id(), &mut self.finality);
        let Some(job) = job else {
            let endless =
                matches!(ledger.jobs.get(id).map(|job| &job.kind), Some(JobType::Service | JobType::System));
            // New servers register a job as stopped if its nodes only have its files.
            let is_stopped_by_restore =
                |job: &Job| job.stop && job.origin.iter().any(|origin| origin.cause == Cause::Restore);
            let is_stopped =
                ledger.stopped.contains(id) || ledger.jobs.get(id).is_some_and(is_stopped_by_restore);
            if endless && !is_stopped {
                self.broken(
                    "FailedStaysFailed",
                    "a service that was not stopped is collected",
                    id.to_owned(),
                );
            }

            return;
        };
        if ledger.jobs.get(id).is_none_or(|before| version(before) != version(job)) {
            self.silence.note_version(job);
            let before = ledger.jobs.insert(id.to_owned(), job.clone());
            if before.iter().chain(ledger.stable.get(id)).any(|other| revision(other) == revision(job)) {
                ledger.counts.insert(version(job));
            }
        }
        if job.stable {
            ledger.stable.insert(id.to_owned(), job.clone());
        }
        if job.kind == JobType::Sysbatch && job.status == JobStatus::Dead && ledger.started.contains(id) {
            ledger.finished.insert(id.to_owned());
        }
        if !job.parent_id.is_empty() && job.parameterized_job.is_some() && !job.dispatched {
            self.broken("NoChurn", "a job that waits for a dispatch launches itself", id.to_owned());
        }
    }

    pub(super) fn note_finality(&mut self, state: &State, before: Option<&Allocation>, alloc: &Allocation) {
        let Some(job) = state.job(&alloc.job_key()) else { return };
        if matches!(job.kind, JobType::Batch | JobType::Sysbatch) {
            return self.work_is_done_once(before, alloc);
        }
        let has = |status| self.deployments_of(job).any(|deployment| deployment.status == status);
        let held = match (has(DeploymentStatus::Failed), has(DeploymentStatus::Paused)) {
            (true, _) => "a failed deployment replaces an allocation",
            (_, true) => "a paused deployment replaces an allocation",
            _ => return,
        };
        let replaces = match before {
            Some(before) => {
                is_wanted(before)
                    && alloc.desired_status == DesiredStatus::Stop
                    && self.availability.planned_updates.contains_key(&alloc.id)
                    && self.serves_outdated(state, job, before)
                    // A surge that was called off leaves two of one version, and one of them goes.
                    && !state.allocs_of_job(&alloc.job_key()).any(|other| {
                        other.name == alloc.name && other.job_version == alloc.job_version && is_wanted(other)
                    })
                    && !Excuse::PromotedBefore.covers(self.allocs.values().any(|other| {
                        other.name == alloc.name
                            && self.canaries.contains(&other.id)
                            && !is_canary(other)
                            && is_of(job, other)
                    }))
            }
            None => {
                let older = |alloc: &Allocation| {
                    alloc.job_create_index == job.create_index && alloc.job_version < job.version
                };
                let previous = self.allocs.get(&alloc.previous_allocation);
                let failed_without_unhealthy = self.deployments_of(job).any(|deployment| {
                    deployment.status == DeploymentStatus::Failed
                        && deployment.task_groups.values().all(|group| group.unhealthy_allocs == 0)
                });
                // A count that has failed still fills its gaps, with the program of the version before it.
                let fills = || has(DeploymentStatus::Failed) && self.finality.counts.contains(&version(job));
                job.kind == JobType::Service
                    && is_of(job, alloc)
                    && previous.is_some_and(|previous| older(previous))
                    && self.passed_over_for_a_disk(alloc).all(older)
                    && !Excuse::FailedCount.covers(fills())
                    && !Excuse::FailedRevert
                        .covers(failed_without_unhealthy && self.finality.is_reverted_to(job))
            }
        };
        if replaces {
            self.broken("FailedStaysFailed", held, describe(alloc));
        }
    }

    fn work_is_done_once(&mut self, before: Option<&Allocation>, alloc: &Allocation) {
        let (work, ledger) = ((version(&alloc.job), place(alloc)), &mut self.finality);
        if before.is_none() {
            ledger.started.insert(alloc.job_id.clone());
            let forced = self.given_up.contains_key(&alloc.previous_allocation);
            // A plan can be on its way while the report of the end arrives.
            let raced = self.allocs.get(&alloc.previous_allocation).is_some_and(|previous| {
                previous.modify_index == alloc.create_index
                    && (previous.desired_status != DesiredStatus::Run || !previous.status_changes.is_empty())
            });
            if ledger.done.contains(&work)
                && !Excuse::OperatorRepeatsWork.covers(forced)
                && !Excuse::EndedWhileReplaced.covers(raced)
            {
                self.broken("FailedStaysFailed", "finished work runs again", describe(alloc));
            } else if ledger.finished.contains(&alloc.job_id) && alloc.previous_allocation.is_nil() {
                self.broken("FailedStaysFailed", "a dead job runs on a further node", describe(alloc));
            }
        } else if alloc.client_status == ClientStatus::Complete
            && (alloc.task_states.values().any(|task| task.events.is_empty())
                || is_cut_off(alloc) && !self.given_up.contains_key(&alloc.id))
        {
            ledger.done.insert(work);
        }
    }
}

/// True if a drain has stopped work that had begun, and no successor was on its way.
fn is_cut_off(alloc: &Allocation) -> bool {
    let begun = alloc.task_states.values().any(|task| task.started_at_ns > 0);
    let drained =
        alloc.desired_status == DesiredStatus::Stop && alloc.desired_transition.migrate == Some(true);
    begun && drained && alloc.next_allocation.is_nil()
}
