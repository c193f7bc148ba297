//! Availability: updates and drains stop only a few healthy allocations more than they have made healthy.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::alloc::alloc_name;
use model::{AllocId, Allocation, ClientStatus, DeploymentStatus, DesiredStatus, Job, JobType, NodeId, Plan};
use state::State;

use super::{
    Checker, Excuse, Place, Version, allows, describe, is_canary, is_healthy, is_of, is_surplus, is_wanted,
    on_every_node, place, runs, verdict, version,
};
use crate::machine::Machine;

#[derive(Default)]
pub(super) struct Ledger {
    /// An update in place takes an allocation's verdict away, but the allocation serves on.
    pub(super) once_healthy: BTreeSet<AllocId>,
    /// The places whose healthy allocation each version has stopped.
    updated: BTreeMap<Version, BTreeSet<Place>>,
    /// The places where an allocation of the version has crashed or was unhealthy, and none has been healthy since.
    troubled: BTreeMap<Version, BTreeSet<Place>>,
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
            self.moved.remove(&place(alloc));
        }
    }
}

impl Checker {
    /// True if the allocation is healthy, and only an update can be the reason to stop it.
    pub(super) fn only_an_update_stops(&self, state: &State, job: &Job, alloc: &Allocation) -> bool {
        let healthy = self.availability.once_healthy.contains(&alloc.id) && verdict(alloc) != Some(false);
        let excluded = || {
            let group = job.group(&alloc.task_group).zip(state.node(alloc.node_id));
            on_every_node(job) && group.is_some_and(|(group, node)| !allows(group, node))
        };
        let reconnected = || {
            let namesakes =
                self.allocs.values().filter(|other| other.name == alloc.name && other.id != alloc.id);
            let mut rivals = namesakes.filter(|other| other.occupies() && !is_canary(other));
            rivals.any(|other| !other.status_changes.is_empty() || !alloc.status_changes.is_empty())
        };
        // A lower count takes one that is being judged again before a healthy one, whatever their names.
        let yields = || {
            let is_better = |other: &Allocation| {
                other.task_group == alloc.task_group && is_surplus(job, other) && is_healthy(state, other)
            };
            verdict(alloc).is_none() && state.allocs_of_job(&job.key()).any(|other| is_better(other))
        };
        if !healthy || !runs(state, alloc) || is_of(job, alloc) || is_canary(alloc) || alloc.is_moving() {
            return false;
        }
        !Excuse::LowerCount.covers(is_surplus(job, alloc) || yields())
            && !Excuse::ExcludedNode.covers(excluded())
            && !self.restores.came_too_late(state, alloc)
            && (on_every_node(job) || !reconnected())
    }

    pub(super) fn update_stops_few(&mut self, state: &State, plan: &Plan) {
        let Some(job) = state.job(&plan.job).filter(|_| !plan.stops.is_empty()) else { return };
        for group in &job.task_groups {
            let Some(update) = group.update.as_ref().filter(|update| update.max_parallel > 0) else {
                continue;
            };
            let stops = plan.stops.iter().filter_map(|stop| state.alloc(stop.alloc_id));
            let stops = stops.filter(|alloc| alloc.task_group == group.name);
            let stops: Vec<_> = stops.filter(|alloc| self.only_an_update_stops(state, job, alloc)).collect();
            let Some(subject) = stops.first().map(|alloc| describe(alloc)) else { continue };
            let (prefix, key) = (format!("{}.{}[", job.id, group.name), job.key());
            let lacks = |at: &&Place| {
                let mut there =
                    state.allocs_of_job(&key).filter(|alloc| alloc.name == at.0 && place(alloc) == **at);
                let serves_on =
                    |alloc: &Allocation| !is_of(job, alloc) && !is_canary(alloc) && runs(state, alloc);
                at.0.starts_with(&prefix)
                    && (at.1.is_nil() || state.node(at.1).is_some_and(|node| node.ready()))
                    && !there.any(|alloc| {
                        let stays = !plan.stops.iter().any(|stop| stop.alloc_id == alloc.id);
                        stays && (is_of(job, alloc) && is_healthy(state, alloc) || serves_on(alloc))
                    })
            };
            let now: BTreeSet<Place> = stops.iter().map(|alloc| place(alloc)).collect();
            // An allocation that makes way for its promoted canary takes nothing away.
            if !now.iter().any(|at| lacks(&at)) {
                continue;
            }
            let before = self.availability.updated.get(&version(job)).into_iter().flatten();
            let mut lacking: BTreeSet<&Place> = before.chain(&now).filter(lacks).collect();
            let there = |at: &Place| {
                let allocs =
                    state.allocs_of_job(&key).filter(|alloc| place(alloc) == *at && !is_canary(alloc));
                allocs.max_by_key(|alloc| alloc.create_index)
            };
            // Its allocation was taken away, and this plan finds it no other.
            let has_no_node = |at: &Place| {
                let is_taken = |last: &Allocation| {
                    last.client_status != ClientStatus::Failed && (!runs(state, last) || last.is_moving())
                };
                let is_placed =
                    |one: &model::plan::Placement| alloc_name(&job.id, &one.task_group, one.index) == at.0;
                !on_every_node(job)
                    && there(at).is_some_and(|last| is_taken(last))
                    && !plan.placements.iter().any(is_placed)
            };
            if lacking.len() as i64 > update.max_parallel {
                lacking.retain(|at| !Excuse::PlaceWithoutNode.covers(has_no_node(at)));
            }
            let works_on = |alloc: &Arc<Allocation>| {
                alloc.task_group == group.name
                    && runs(state, alloc)
                    && !plan.stops.iter().any(|stop| stop.alloc_id == alloc.id)
            };
            let is_last = !on_every_node(job)
                && update.max_parallel < group.count
                && !state.allocs_of_job(&key).any(works_on)
                && self.lacks_a_node(state, plan, group);
            let troubled =
                self.availability.troubled.get(&version(job)).into_iter().flatten().any(|at| lacks(&at));
            let passed = self.deployments_of(job).any(|deployment| {
                deployment.status == DeploymentStatus::Successful
                    || deployment.task_groups.values().any(|group| group.promoted)
            });
            if lacking.len() as i64 > update.max_parallel {
                self.broken("Availability", "an update stops more than max_parallel", subject);
            } else if is_last {
                self.broken(
                    "Availability",
                    "an update stops the last copy while a place has no node",
                    subject,
                );
            } else if troubled && !job.stable {
                self.broken("Availability", "an update goes on after a crash", subject);
            } else if job.kind == JobType::Service
                && update.canary > 0
                && !passed
                && !Excuse::AutomaticRevert.covers(self.is_reverted_to(job))
            {
                self.broken("Availability", "an update stops one before the promotion", subject);
            }
        }
    }

    /// True if the group has fewer allocations than its count even after this plan.
    fn lacks_a_node(&self, state: &State, plan: &Plan, group: &model::TaskGroup) -> bool {
        let stays = |alloc: &&Arc<Allocation>| {
            alloc.task_group == group.name
                && alloc.desired_status == DesiredStatus::Run
                && !plan.stops.iter().any(|stop| stop.alloc_id == alloc.id)
        };
        let placed = plan.placements.iter().filter(|placement| placement.task_group == group.name);
        ((state.allocs_of_job(&plan.job).filter(stays).count() + placed.count()) as i64) < group.count
    }

    /// True if a failed deployment has brought this program back.
    fn is_reverted_to(&self, job: &Job) -> bool {
        let newest =
            self.deployments.values().filter(|one| one.job_id == job.id && one.job_version < job.version);
        let reverts = newest
            .filter(|one| one.status_description.contains("- rolling back"))
            .map(|one| one.job_version + 1)
            .max();
        reverts.is_some_and(|since| self.finality.are_counts(job, since))
    }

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
            let forced = drain
                .is_none_or(|drain| drain.deadline_ns < 0 || (1..=now_ns).contains(&drain.force_deadline_ns));
            if !self.serves(state, alloc, machines) || Excuse::ForcedDrain.covers(forced) {
                continue;
            }
            let Some(job) = state.job(&alloc.job_key()) else { continue };
            let Some(migrate) = job.group(&alloc.task_group).and_then(|group| group.migrate.as_ref()) else {
                continue;
            };
            // Its name has a second allocation, which serves on.
            if self.restores.came_too_late(state, alloc) {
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
            if lacking.len().saturating_sub(stand_ins) as i64 > migrate.max_parallel {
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
            && runs(state, alloc)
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
        if !is_settled && stopped.is_some_and(|before| self.only_an_update_stops(state, job, before)) {
            self.availability.updated.entry(version(job)).or_default().insert(place(alloc));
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
