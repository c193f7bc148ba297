//! System and sysbatch jobs: one allocation of each group on every node that may hold it.

mod fill;
mod look;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::alloc::Leaving;
use model::id::{AllocId, NodeId};
use model::resources::Assigned;
use model::{AllocatedResources, Allocation, Job, Node, TaskGroup};
use sorting::{Inserted, SliceOrder};
use state::{Gate, State};

use crate::feasible::in_reach;
use crate::reconcile::canaries::{Difference, Outlook, Stage, calls_for_canaries};
use crate::reconcile::place::{Course, Place, Role};
use crate::reconcile::rollout::{Outset, Rollout};
use crate::reconcile::staying::Staying;
use crate::reconcile::{GroupChanges, PlacementRequest, ReconcileInput};
use crate::stops::Candidate;

/// Ready nodes of the job's pool and datacenters.
pub fn nodes<'a>(state: &'a State, job: &'a Job) -> impl Iterator<Item = &'a Arc<Node>> {
    state.nodes().filter(|node| node.ready() && in_reach(job, node))
}

/// True after `alloc stop` or `job eval -force-reschedule`. A successor then follows as soon as the node can run one.
pub(crate) fn is_successor_forced(alloc: &Allocation) -> bool {
    alloc.desired_transition.force_reschedule == Some(true) || alloc.stopped_by_operator()
}

/// A node and an allocation name index.
type Slot = (NodeId, u64);

/// The place for which an allocation stands. A system job's canary takes the place of the allocation on its node.
fn place_of(alloc: &Allocation, course: Course) -> Place {
    Place::new(alloc.index().unwrap_or(0), Role::Counted, Some(alloc), course)
}

/// A group of a system job whose allocations are compared with the job's version.
pub(crate) struct Survey<'a> {
    input: ReconcileInput<'a>,
    job: &'a Job,
    group: &'a TaskGroup,
    outset: Outset<'a>,
    /// The group's, in the order of their ids.
    allocs: Vec<&'a Arc<Allocation>>,
    changes: GroupChanges,
    /// Slots that are occupied or need no allocation.
    held: BTreeSet<Slot>,
    /// The allocation that last held each slot and has ended, or is being stopped.
    before: BTreeMap<Slot, &'a Allocation>,
    outdated: Vec<&'a Allocation>,
    /// Allocations that are updated in place when their turn comes.
    paced: Vec<&'a Allocation>,
    /// Allocations of older versions on nodes that the new one rules out.
    excluded: Vec<&'a Allocation>,
    /// Allocations beyond the count, which stay while the version may still be given up.
    surplus: Vec<&'a Allocation>,
    /// No allocation has this version, and no deployment.
    is_first: bool,
    /// The best allocation of an older version. Its version goes to the empty slots while the rollout waits.
    incumbent: Option<&'a Allocation>,
    /// This deployment's canaries, those that are being placed included.
    canaries: i64,
    /// Allocations that have this version, or get it in place.
    updated: i64,
}

impl<'a> Survey<'a> {
    pub(crate) fn new(
        outset: Outset<'a>,
        allocs: Vec<&'a Arc<Allocation>>,
        staying: &mut Staying<'a>,
    ) -> Self {
        let Outset { input, job, group, stage, .. } = outset;
        let mut survey = Survey {
            input,
            job,
            group,
            outset,
            allocs: Vec::new(),
            changes: GroupChanges::new(&group.name),
            held: BTreeSet::new(),
            before: BTreeMap::new(),
            outdated: Vec::new(),
            paced: Vec::new(),
            excluded: Vec::new(),
            surplus: Vec::new(),
            is_first: stage != Stage::Begun && !allocs.iter().any(|alloc| alloc.is_of(job)),
            incumbent: None,
            canaries: 0,
            updated: 0,
        };
        for alloc in &allocs {
            survey.look_at(alloc, staying);
        }
        survey.allocs = allocs;
        survey.keep_failures(staying);
        // The canaries of an earlier version go first.
        survey.outdated.order_by_cached_key(|alloc| (!alloc.is_canary(), outset.reliance(alloc)));
        survey.changes.canaries = outset.canaries(survey.canaries_of_new_deployment());
        survey
    }

    /// The canaries of the deployment that exists or would begin now.
    pub(crate) fn wanted_canaries(&self) -> i64 {
        self.changes.canaries
    }

    /// Decides the course of each place. If the job `keeps_surplus`, a lower count removes nothing yet.
    pub(crate) fn decide(mut self, keeps_surplus: bool, staying: &mut Staying<'a>) -> GroupChanges {
        for alloc in std::mem::take(&mut self.surplus) {
            match keeps_surplus {
                true => self.changes.add(Place { role: Role::Surplus, ..place_of(alloc, Course::Serves) }),
                false => self.changes.stop_needless(&self.input, alloc, Leaving::NotNeeded),
            }
        }
        let rollout = Rollout::new(self.outset, self.changes.canaries);
        let changed =
            !self.outdated.is_empty() || !self.paced.is_empty() || !self.changes.in_place.is_empty();
        let settled = self.changes.places.len();
        self.fill(rollout.gate, changed && !rollout.gate.is_halted(), staying);
        let filled = self.changes.places.len() - settled;
        self.replace(&rollout);
        self.update_paced(&rollout);
        // The replacements get their room first.
        self.changes.places[settled..].rotate_left(filled);
        let has_work = changed || self.is_first && self.changes.wanted().next().is_some();
        self.outset.note_work(&mut self.changes, has_work);
        self.changes
    }

    /// Canaries are a percentage of the feasible nodes, rounded up. Each replaces the allocation on its node, so there
    /// are at most `max_parallel`, and reverting to the version on the other nodes needs none.
    fn canaries_of_new_deployment(&self) -> i64 {
        let tries = self.outdated.iter().any(|alloc| !alloc.is_canary())
            && calls_for_canaries(self.outset.stage, Difference::Tasks, Outlook::Stays);
        let Some(update) = self.group.rolling_update().filter(|update| tries && update.canary > 0) else {
            return 0;
        };
        let total = super::desired_total(self.input.state, self.job, self.group);
        (total.saturating_mul(update.canary.min(100)).saturating_add(99) / 100).min(update.max_parallel)
    }

    fn missing_canaries(&self) -> usize {
        usize::try_from(self.changes.canaries - self.canaries).unwrap_or(0)
    }

    /// Moves up to `wanted` outdated allocations to the front whose nodes have room for the new version, so that one
    /// full node does not hold up the others.
    fn put_fitting_first(&mut self, wanted: usize) {
        let (state, resources) =
            (self.input.state, AllocatedResources::of_group(self.group, &Assigned::default()));
        let mut found = 0;
        for at in 0..self.outdated.len() {
            if found == wanted || wanted == self.outdated.len() {
                return;
            }
            let alloc = self.outdated[at];
            let fits = |node: &Arc<Node>| {
                state.node_takes(node, &[alloc.id].into(), [&resources].into_iter()).is_ok()
            };
            // Its place is out of service already, and the end of its predecessor wakes the blocked evaluation.
            let gets_room = state.alloc(alloc.previous_allocation).is_some_and(|before| before.is_stopping());
            if gets_room || state.node(alloc.node_id).is_some_and(fits) {
                self.outdated.swap(found, at);
                found += 1;
            }
        }
    }

    /// Those of these allocations that the update takes now.
    fn choose(&mut self, rollout: &Rollout<'a>, wanted: &[&'a Allocation]) -> BTreeSet<AllocId> {
        let candidates =
            Vec::from_iter(wanted.iter().map(|alloc| Candidate::new(alloc, self.outset.reliance(alloc))));
        // Those that have no place yet.
        let waiting =
            self.outdated.iter().chain(&self.paced).map(|alloc| (alloc.index().unwrap_or(0), *alloc));
        let choice = rollout.choose(&self.allocs, &self.changes.places, waiting, &candidates);
        self.changes.wait = self.changes.wait.take().or(choice.wait);
        choice.chosen.iter().map(|alloc| alloc.id).inserted()
    }

    /// Replaces outdated allocations as far as the rollout allows.
    fn replace(&mut self, rollout: &Rollout<'a>) {
        let canary = rollout.gate == Gate::Canaries;
        let mut most = self.outset.max_parallel.unwrap_or(usize::MAX).min(self.outdated.len());
        if canary {
            most = most.min(self.missing_canaries());
        }
        self.put_fitting_first(most);
        let first = self.outdated[..most].to_vec();
        let mut chosen = self.choose(rollout, &first);
        if chosen.is_empty() && self.changes.wait.is_some() {
            // The first ones may wait for an allocation that only this update can mend.
            let idle = self.outdated.iter().copied().filter(|alloc| !self.outset.reliance(alloc).serves());
            let idle = Vec::from_iter(idle.take(most));
            chosen = self.choose(rollout, &idle);
            self.changes.wait.take_if(|_| !chosen.is_empty());
        }
        self.outdated.order_by_key(|alloc| !chosen.contains(&alloc.id));
        let now = chosen.len();
        if canary {
            self.changes.updates.canary += now as u64;
            // Nodes may have left since the deployment began. If all that are left run this version, there is nothing
            // that a canary could replace, and nothing that a promotion would guard.
            let possible = self.canaries + self.outdated.len() as i64;
            let least = i64::from(self.updated == 0 || self.updated < self.changes.total);
            self.changes.canaries = self.changes.canaries.min(possible.max(least));
        }
        for alloc in &self.outdated[..now] {
            let request = PlacementRequest {
                index: alloc.index().unwrap_or(0),
                previous: alloc.id,
                only: Some(alloc.node_id),
                instead_of: Some(self.input.stop_of(alloc, Leaving::Update)),
                canary,
                ..PlacementRequest::default()
            };
            self.changes.add(Place { is_unproven: true, ..place_of(alloc, Course::starts(request)) });
        }
        for alloc in &self.outdated[now..] {
            self.changes.add(place_of(alloc, Course::Serves));
        }
        self.changes.updates.destructive_update = now as u64;
        self.changes.updates.ignore += (std::mem::take(&mut self.outdated).len() - now) as u64;
        for alloc in &self.excluded {
            match rollout.gate.advances() {
                // Nomad's plan annotations call this a stop only if the datacenter or the pool rules the node out.
                true if self.input.state.node(alloc.node_id).is_some_and(|node| in_reach(self.job, node)) => {
                    self.changes.stops.push(self.input.stop_of(alloc, Leaving::NotNeeded));
                    self.changes.updates.destructive_update += 1;
                }
                true => self.changes.stop_needless(&self.input, alloc, Leaving::NotNeeded),
                false => {
                    self.changes.updates.ignore += 1;
                    self.changes.add(place_of(alloc, Course::Serves));
                }
            }
        }
    }
}
