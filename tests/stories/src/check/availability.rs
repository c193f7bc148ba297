//! Availability: keeps the account of the places that updates and drains have taken, and judges the drainer.

use std::collections::{BTreeMap, BTreeSet};

use model::{AllocId, Allocation, ClientStatus, DeploymentStatus, DesiredStatus, Job, JobType, NodeId};
use state::State;

use super::{
    Checker, Excuse, Place, Version, describe, is_canary, is_forced, is_healthy, is_of, is_surplus,
    is_wanted, place, runs, verdict, version,
};
use crate::machine::Machine;

#[derive(Default)]
pub(super) struct Ledger {
    /// An update in place takes an allocation's verdict away, but the allocation serves on.
    pub(super) once_healthy: BTreeSet<AllocId>,
    /// The allocations that a plan stops for an update, by the state that it was made from, with their places.
    pub(super) planned_updates: BTreeMap<AllocId, Place>,
    /// The places whose healthy allocation each version has stopped.
    pub(super) updated: BTreeMap<Version, BTreeSet<Place>>,
    /// The places where an allocation of the version has crashed or was unhealthy, and none has been healthy since.
    pub(super) troubled: BTreeMap<Version, BTreeSet<Place>>,
    /// The places whose healthy allocation a drain has moved, and where none has answered since.
    moved: BTreeMap<Place, (Version, NodeId)>,
    /// The jobs of which a drain has ever moved a healthy allocation.
    pub(super) drained_jobs: BTreeSet<String>,
}

impl Ledger {
    /// A version that has been deployed owes nothing. A later deployment of it starts anew.
    pub(super) fn settle(&mut self, job: &Job) {
        self.updated.remove(&version(job));
    }

    /// A node's inventory may show that a place whose allocation a drain has moved has another.
    pub(super) fn learn_what_serves(&mut self, state: &State) {
        for alloc in state.allocs().filter(|alloc| is_healthy(state, alloc) && !alloc.is_moving()) {
            Excuse::LateNode.covers(self.moved.remove(&place(alloc)).is_some());
        }
    }
}

impl Checker {
    /// Judges the drainer's choice by the state that it was made from.
    pub(crate) fn before_drain(
        &mut self,
        state: &State,
        allocs: &[AllocId],
        machines: &[Machine],
        now_ns: i64,
    ) {
        let mut chosen = BTreeSet::new();
        for alloc in allocs.iter().filter_map(|id| state.alloc(*id)) {
            let drain = state.node(alloc.node_id).and_then(|node| node.drain.as_ref());
            let forced = drain.is_none_or(|drain| is_forced(drain, now_ns));
            let is_overruled = state.job(&alloc.job_key()).is_some_and(|job| job.excused.is_some());
            if !self.serves(state, alloc, machines)
                || Excuse::ForcedDrain.covers(forced)
                || Excuse::Overruled.covers(is_overruled)
            {
                continue;
            }
            let Some(job) = state.job(&alloc.job_key()) else { continue };
            let Some(migrate) = job.group(&alloc.task_group).and_then(|group| group.migrate.as_ref()) else {
                continue;
            };
            // Its name has a second allocation, which serves on.
            if Excuse::LateNode.covers(self.restores.came_too_late(state, alloc)) {
                continue;
            }
            chosen.insert(place(alloc));
            let earlier = self
                .availability
                .moved
                .iter()
                .filter(|(_, (of, from))| {
                    *of == version(job) && state.node(*from).is_some_and(|node| node.drain.is_some())
                })
                .map(|(at, _)| at);
            let prefix = format!("{}.{}[", job.id, alloc.task_group);
            let lacking: BTreeSet<_> =
                earlier.chain(&chosen).filter(|at| at.0.starts_with(&prefix)).collect();
            // After the count has been lowered, those beyond it serve until the new version removes them.
            let count = job.group(&alloc.task_group).map_or(0, |group| group.count.unsigned_abs());
            let stand_ins = state
                .allocs_of_job(&alloc.job_key())
                .filter(|other| {
                    other.task_group == alloc.task_group
                        && other.index().is_some_and(|index| index >= count)
                        && job.kind == JobType::Service
                        && is_wanted(other)
                        && other.client_status == ClientStatus::Running
                        && verdict(other) == Some(true)
                })
                .count();
            let excess = lacking.len() as i64 - migrate.max_parallel;
            if excess > 0 && !Excuse::LowerCount.covers(excess <= stand_ins as i64) {
                self.broken("Availability", "a drain stops more than max_parallel", describe(alloc));
            }
        }
    }

    /// True if the allocation is one of those that its job asks for, and truly answers.
    fn serves(&self, state: &State, alloc: &Allocation, machines: &[Machine]) -> bool {
        let wanted = state.job(&alloc.job_key()).is_some_and(|job| !is_surplus(job, alloc));
        let answers = |machine: &Machine| {
            machine.processes.get(&alloc.id).is_some_and(|process| process.answers(&machine.node.name))
        };
        wanted
            && super::serves(state, alloc)
            && !is_canary(alloc)
            && verdict(alloc) != Some(false)
            && machines.iter().any(answers)
    }

    pub(super) fn note_availability(
        &mut self,
        state: &State,
        before: Option<&Allocation>,
        alloc: &Allocation,
        machines: &[Machine],
    ) {
        let Some(job) = state.job(&alloc.job_key()) else { return };
        let stopped =
            before.filter(|before| is_wanted(before) && alloc.desired_status == DesiredStatus::Stop);
        // The old allocations that promoted canaries replace may be stopped after the success, which settles them too.
        let is_settled = job.stable
            && self.deployments_of(job).all(|deployment| {
                !deployment.status.active() && deployment.status != DeploymentStatus::Failed
            });
        if !is_settled && stopped.is_some_and(|before| self.serves_outdated(state, job, before)) {
            let taken = self.availability.planned_updates.get(&alloc.id).cloned();
            self.availability.updated.entry(version(job)).or_default().extend(taken);
        }
        let marked = Allocation::is_moving;
        let draining = state.node(alloc.node_id).is_some_and(|node| node.drain.is_some());
        if draining && marked(alloc) && verdict(alloc) == Some(true) {
            // It may be in a rolling restart, and not answer at this moment.
            self.availability.drained_jobs.insert(job.id.clone());
        }
        if self.serves(state, alloc, machines) {
            if !marked(alloc) {
                self.availability.moved.remove(&place(alloc));
            } else if draining
                && before.is_some_and(|before| !marked(before))
                && !self.given_up.contains_key(&alloc.id)
                && !alloc.is_held()
            {
                let has_double = self.allocs.values().any(|other| {
                    other.name == alloc.name && !marked(other) && runs(state, other) && !is_canary(other)
                });
                self.availability.drained_jobs.insert(job.id.clone());
                if !has_double {
                    self.availability.moved.insert(place(alloc), (version(job), alloc.node_id));
                }
            }
        }
        // From here on the update answers for the place.
        if before.is_none()
            && self
                .allocs
                .get(&alloc.previous_allocation)
                .is_some_and(|previous| previous.job_version != alloc.job_version && !marked(previous))
        {
            self.availability.moved.remove(&place(alloc));
        }
        let ledger = &mut self.availability;
        let bad =
            |alloc: &Allocation| verdict(alloc) == Some(false) || alloc.client_status == ClientStatus::Failed;
        // A verdict that arrives after its allocation was stopped or lost shows that the version works all the same.
        let is_late_proof =
            is_of(job, alloc) && verdict(alloc) == Some(true) && before.and_then(verdict).is_none();
        if is_healthy(state, alloc) || is_late_proof {
            ledger.once_healthy.insert(alloc.id);
            ledger.troubled.get_mut(&version(job)).map(|places| places.remove(&place(alloc)));
        } else if is_of(job, alloc)
            && !is_canary(alloc)
            && bad(alloc)
            && before.is_some_and(|before| is_wanted(before) && !bad(before))
        {
            let mut rivals = self.allocs.values().filter(|other| other.id != alloc.id && is_wanted(other));
            if !rivals.any(|other| place(other) == place(alloc)) {
                ledger.troubled.entry(version(job)).or_default().insert(place(alloc));
            }
        }
    }
}
