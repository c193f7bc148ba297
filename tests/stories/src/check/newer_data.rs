//! RestoreKeepsServing for data: no older version starts unasked where a newer one has written, however late its node is.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::alloc::alloc_name;
use model::{Job, JobType, Plan, Task};
use state::State;

use super::{Checker, is_canary, is_wanted};
use crate::machine::Machine;

/// By job and allocation name: the version that was writing when a backup of an older revision was restored.
pub(super) type Ledger = BTreeMap<String, BTreeMap<String, Arc<Job>>>;

impl Checker {
    /// Call this on the checker from before the restore, which knows what the operator wanted last.
    pub(super) fn find_newer_data(&self, restored: &State, machines: &[Machine]) -> Ledger {
        let mut ledger = Ledger::new();
        let processes = machines.iter().flat_map(|machine| machine.processes.values());
        for alloc in processes.filter(|process| process.alive()).map(|process| &process.alloc) {
            let group = &alloc.job.task_groups[0];
            let writes =
                group.ephemeral_disk.sticky || group.volumes.values().any(|volume| !volume.read_only);
            let is_latest =
                self.finality.jobs.get(&alloc.job_id).is_some_and(|last| same_tasks(last, &alloc.job));
            let is_newer = restored.job(&alloc.job_key()).is_some_and(|saved| is_older(saved, &alloc.job));
            let serves = self.allocs.get(&alloc.id).is_some_and(|row| is_wanted(row) && !is_canary(row));
            if writes && is_latest && is_newer && serves && alloc.job.kind == JobType::Service {
                ledger.entry(alloc.job_id.clone()).or_default().insert(alloc.name.clone(), alloc.job.clone());
            }
        }
        ledger
    }

    /// An operator has said which version of the job is to run.
    pub(crate) fn asked_for_version(&mut self, job: &str) {
        self.newer_data.remove(job);
        self.asked_to_run(job);
    }

    pub(super) fn no_older_version_on_newer_data(&mut self, state: &State, plan: &Plan) {
        for placement in &plan.placements {
            let name = alloc_name(plan.job.id(), &placement.task_group, placement.index);
            let writer = self.newer_data.get(plan.job.id()).and_then(|writers| writers.get(&name));
            if writer
                .zip(state.job_of_placement(plan, placement))
                .is_some_and(|(writer, placed)| !same_tasks(placed, writer))
            {
                self.broken("RestoreKeepsServing", "an older version starts on newer data", name);
            }
        }
    }
}

/// A change of checks leaves the process as it is, and so its data too.
pub(super) fn same_tasks(one: &Job, other: &Job) -> bool {
    let process = |job: &Job| Task { services: Default::default(), ..job.task_groups[0].tasks[0].clone() };
    process(one) == process(other)
}

fn is_older(saved: &Job, running: &Job) -> bool {
    saved.job_modify_index < running.job_modify_index && !same_tasks(saved, running)
}
