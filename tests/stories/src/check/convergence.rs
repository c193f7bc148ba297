//! Convergence and NoChurn: a settled job runs exactly what it asks for, and nothing but a change moves it.

use std::collections::{BTreeMap, BTreeSet};

use model::alloc::Leaving;
use model::{Allocation, ClientStatus, DeploymentStatus, DesiredStatus, Job, JobType, Node, TaskGroup};
use state::State;

use super::{
    Checker, Excuse, Version, allocs_of, allows, describe, has_failed, is_blocked, is_canary, is_of,
    is_surplus, is_wanted, on_every_node, version,
};
use crate::machine::Machine;

#[derive(Default)]
pub(super) struct Ledger {
    /// The names whose allocation was lost, moved or preempted and has no successor, with the job's version then.
    owed: BTreeMap<String, Version>,
    /// The system jobs that have had to wait for room, so that their deployment may have failed.
    crowded: BTreeSet<String>,
    /// The story is over, and no allocation may start or stop.
    pub(super) at_rest: bool,
}

impl Checker {
    pub(super) fn note_convergence(
        &mut self,
        state: &State,
        before: Option<&Allocation>,
        alloc: &Allocation,
    ) {
        let Some(job) = state.job(&alloc.job_key()) else { return };
        let moves = before.is_none_or(|before| is_wanted(before) != is_wanted(alloc));
        if moves
            && self.convergence.at_rest
            && !Excuse::NoRoom.covers(self.convergence.crowded.contains(&job.id))
        {
            self.broken("NoChurn", "a settled job moves", describe(alloc));
        }
        if job.kind != JobType::Service || !moves || is_canary(alloc) {
            return;
        }
        // A late plan of a version with a lower count has stopped it.
        let is_needless = alloc.leaving() == Some(Leaving::NotNeeded);
        let taken_away = alloc.client_status == ClientStatus::Lost
            || alloc.desired_status == DesiredStatus::Evict
            || alloc.desired_transition.migrate == Some(true) && !is_needless;
        if before.is_none() {
            self.convergence.owed.remove(&alloc.name);
            // Until a version may take something away, what is beyond its count is replaced like any other. Such a
            // plan may be applied just after the promotion.
            let has_canaries =
                |group: &TaskGroup| group.update.as_ref().is_some_and(|update| update.canary > 0);
            let waits = job.multiregion.is_some()
                || job.kept_version().is_some()
                || job.dependencies().next().is_some() && job.task_groups.iter().any(has_canaries)
                || self.deployments_of(job).any(|deployment| {
                    deployment.task_groups.values().any(|group| group.desired_canaries > 0)
                });
            if is_surplus(job, alloc)
                && !Excuse::SurplusAwaitsPromotion.covers(waits && !alloc.previous_allocation.is_nil())
            {
                self.broken("Convergence", "an allocation gets an index beyond the count", describe(alloc));
            }
        } else if taken_away && !is_surplus(job, alloc) && alloc.next_allocation.is_nil() {
            self.convergence.owed.insert(alloc.name.clone(), version(job));
        }
    }

    /// The nodes are back, and no deployment runs by itself. `quiet` says that nothing changes any more.
    pub(crate) fn after_healing(&mut self, state: &State, machines: &[Machine], quiet: bool) {
        for (key, job, _) in
            state.jobs().filter(|(_, job, _)| quiet && !Excuse::NoRoom.covers(is_blocked(state, job)))
        {
            let allocs = || state.allocs_of_job(key).filter(|alloc| !is_canary(alloc));
            let has_extra =
                allocs().any(|alloc| (is_wanted(alloc) || has_failed(alloc)) && is_surplus(job, alloc));
            let mut owed = self.convergence.owed.iter().filter(|(_, of)| **of == version(job));
            if let Some((name, _)) = owed.find(|(name, _)| {
                !allocs().any(|alloc| alloc.name == **name && (is_wanted(alloc) || has_failed(alloc)))
            }) && !Excuse::NameBeyondCount.covers(has_extra)
            {
                self.broken("Convergence", "an allocation that was taken away never returns", name.clone());
            }
            let deployed =
                self.deployments_of(job).all(|deployment| deployment.status == DeploymentStatus::Successful);
            let is_unknown = |alloc: &Allocation| alloc.client_status == ClientStatus::Unknown;
            // Another job's allocation that may still run keeps a volume for one writer.
            let awaits_volume = |alloc: &Allocation| {
                alloc.client_status == ClientStatus::Pending
                    && has_csi_volume(alloc)
                    && state.allocs().any(|other| is_unknown(other) && has_csi_volume(other))
            };
            let troubled =
                allocs().any(|alloc| has_failed(alloc) || is_unknown(alloc) || awaits_volume(alloc));
            let surges = allocs().any(|alloc| alloc.surges() && is_wanted(alloc));
            if !Excuse::NotAtRest.covers(!deployed || troubled || surges || job.hold.is_some()) {
                self.runs_what_it_asks_for(state, job, machines);
            }
        }
    }

    /// Every job has a good version with enough room.
    pub(crate) fn at_the_end(&mut self, state: &State, machines: &[Machine]) {
        // `holds.rs` judges whether a job may still wait.
        for (_, job, _) in state.jobs().filter(|(_, job, _)| job.hold.is_none()) {
            let refused = state.evals_of_job(&job.key()).any(|eval| {
                eval.job_modify_index == job.job_modify_index
                    && eval.failed_tg_allocs.values().any(|metric| metric.nodes_exhausted > 0)
            });
            if Excuse::NoRoom.covers(on_every_node(job) && (refused || is_blocked(state, job))) {
                self.convergence.crowded.insert(job.id.clone());
            } else if self
                .deployments_of(job)
                .any(|deployment| deployment.status != DeploymentStatus::Successful)
            {
                self.broken("Convergence", "a good version is not deployed", job.id.clone());
            } else {
                self.runs_what_it_asks_for(state, job, machines);
            }
        }
        self.convergence.at_rest = true;
    }

    fn runs_what_it_asks_for(&mut self, state: &State, job: &Job, machines: &[Machine]) {
        for group in &job.task_groups {
            let mut running: Vec<(&Node, &Allocation)> = Vec::new();
            for machine in machines {
                let alive = machine
                    .processes
                    .values()
                    .filter(|process| process.alive())
                    .map(|process| &*process.alloc);
                let own = alive.filter(|alloc| alloc.job_id == job.id && alloc.task_group == group.name);
                running.extend(own.map(|alloc| (&machine.node, alloc)));
            }
            if let Some(rule) = amiss(state, job, group, &running) {
                let names: Vec<_> = running.iter().map(|(_, alloc)| describe(alloc)).collect();
                self.broken("Convergence", rule, format!("{} v{} runs {names:?}", job.id, job.version));
            }
        }
    }
}

fn amiss(
    state: &State,
    job: &Job,
    group: &TaskGroup,
    running: &[(&Node, &Allocation)],
) -> Option<&'static str> {
    let wanted = match job.kind {
        _ if job.stop || job.launches_children() => 0,
        JobType::Service => group.count,
        JobType::System => {
            group.count * state.nodes().filter(|node| node.ready() && allows(group, node)).count() as i64
        }
        JobType::Batch => {
            let allocs = allocs_of(state, job.key())
                .filter(|alloc| alloc.task_group == group.name && is_of(job, alloc));
            let done: BTreeSet<_> =
                allocs.filter(|alloc| alloc.client_status.terminal()).map(|alloc| &alloc.name).collect();
            return ((done.len() as i64) < group.count).then_some("batch work is left undone");
        }
        _ => 0,
    };
    let distinct = |operand: &str, value: fn(&Node) -> &String| {
        let values: BTreeSet<_> = running.iter().map(|(node, _)| value(node)).collect();
        values.len() == running.len()
            || !group.constraints.iter().any(|constraint| constraint.operand == operand)
    };
    if running.iter().any(|(node, _)| !allows(group, node)) {
        Some("an allocation runs on an excluded node")
    } else if running.len() as i64 != wanted {
        Some("too many or too few run")
    } else if running.iter().any(|(_, alloc)| !is_of(job, alloc)) {
        Some("an old version runs on")
    } else if !distinct("distinct_hosts", |node| &node.name)
        || !distinct("distinct_property", |node| &node.meta["rack"])
    {
        Some("allocations that have to be apart are together")
    } else {
        None
    }
}

fn has_csi_volume(alloc: &Allocation) -> bool {
    alloc.group().is_some_and(|group| group.volumes.values().any(|volume| volume.kind == "csi".into()))
}
