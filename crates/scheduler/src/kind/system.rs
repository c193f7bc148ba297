//! System and sysbatch jobs: one allocation of each group on every node that may hold it.

mod fill;
mod look;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::alloc::Leaving;
use model::id::NodeId;
use model::resources::Assigned;
use model::{AllocatedResources, Allocation, Job, Node, TaskGroup};
use sorting::SliceOrder;
use state::{Gate, State};

use crate::feasible::in_reach;
use crate::reconcile::canaries::{Difference, Outlook, Stage, calls_for_canaries};
use crate::reconcile::rollout::{Rollout, reliance};
use crate::reconcile::staying::Staying;
use crate::reconcile::{GroupChanges, PlacementRequest, ReconcileInput};

/// Ready nodes of the job's pool and datacenters.
pub fn nodes<'a>(state: &'a State, job: &'a Job) -> impl Iterator<Item = &'a Arc<Node>> {
    state.nodes().filter(|node| node.ready() && in_reach(job, node))
}

/// Compares a group of a system job with its existing allocations.
pub(crate) fn reconcile<'a>(
    input: &ReconcileInput<'a>,
    rollout: Rollout<'a>,
    allocs: &[&'a Arc<Allocation>],
    staying: &mut Staying<'a>,
    keeps_surplus: bool,
) -> GroupChanges {
    let (job, group) = (rollout.job, rollout.group);
    let mut work = SystemReconciler {
        input: *input,
        job,
        group,
        rollout,
        keeps_surplus,
        changes: GroupChanges::new(&group.name),
        held: BTreeSet::new(),
        before: BTreeMap::new(),
        outdated: Vec::new(),
        excluded: Vec::new(),
        incumbent: None,
        canaries: 0,
        updated: 0,
    };
    for alloc in allocs {
        work.look_at(alloc, staying);
    }
    work.keep_failures();
    // The canaries of an earlier version go first.
    work.outdated.order_by_key(|alloc| (!alloc.is_canary(), reliance(alloc)));
    let changed = !work.outdated.is_empty() || !work.changes.in_place.is_empty();
    let canaries = work.wanted_canaries();
    work.rollout.begin(&mut work.changes, changed, canaries);
    let filled = work.fill(changed && !work.rollout.gate.is_halted(), staying);
    work.replace();
    work.changes.wanted.extend(filled);
    let is_first = work.rollout.stage != Stage::Begun && !allocs.iter().any(|alloc| alloc.is_of(job));
    if is_first && !changed && !work.changes.wanted.is_empty() {
        work.rollout.begin(&mut work.changes, true, 0);
    }
    work.changes
}

/// A node and an allocation name index.
type Slot = (NodeId, u64);

struct SystemReconciler<'a> {
    input: ReconcileInput<'a>,
    job: &'a Job,
    group: &'a TaskGroup,
    rollout: Rollout<'a>,
    /// The version may still be given up, so what is beyond its count stays.
    keeps_surplus: bool,
    changes: GroupChanges,
    /// Slots that are occupied or need no allocation.
    held: BTreeSet<Slot>,
    /// The allocation that last held each slot and has ended, or is being stopped.
    before: BTreeMap<Slot, &'a Allocation>,
    outdated: Vec<&'a Allocation>,
    /// Allocations of older versions on nodes that the new one rules out.
    excluded: Vec<&'a Allocation>,
    /// The best allocation of an older version. Its version goes to the empty slots while the rollout waits.
    incumbent: Option<&'a Allocation>,
    /// This deployment's canaries, those that are being placed included.
    canaries: i64,
    /// Allocations that have this version, or get it in place.
    updated: i64,
}

impl SystemReconciler<'_> {
    /// Canaries are a percentage of the feasible nodes, rounded up. Each replaces the allocation on its node, so there
    /// are at most `max_parallel`, and reverting to the version on the other nodes needs none.
    fn wanted_canaries(&self) -> i64 {
        let tries = self.outdated.iter().any(|alloc| !alloc.is_canary())
            && calls_for_canaries(self.rollout.stage, Difference::Tasks, Outlook::Stays);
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
            if state.node(alloc.node_id).is_some_and(fits) {
                self.outdated.swap(found, at);
                found += 1;
            }
        }
    }

    /// Replaces outdated allocations as far as the rollout allows.
    fn replace(&mut self) {
        let canary = self.rollout.gate == Gate::Canaries;
        let mut now = self.rollout.room().min(self.outdated.len());
        if canary {
            now = now.min(self.missing_canaries());
            self.changes.updates.canary += now as u64;
            // Nodes may have left since the deployment began. If all that are left run this version, there is nothing
            // that a canary could replace, and nothing that a promotion would guard.
            let possible = self.canaries + self.outdated.len() as i64;
            let least = i64::from(self.updated == 0 || self.updated < self.changes.total);
            self.changes.canaries = self.changes.canaries.min(possible.max(least));
        }
        self.put_fitting_first(now);
        for alloc in &self.outdated[..now] {
            self.changes.wanted.push(PlacementRequest {
                index: alloc.index().unwrap_or(0),
                previous: alloc.id,
                only: Some(alloc.node_id),
                instead_of: Some(self.input.stop_of(alloc, Leaving::Update)),
                canary,
                ..PlacementRequest::default()
            });
        }
        self.changes.updates.destructive_update = now as u64;
        self.changes.updates.ignore += (self.outdated.len() - now) as u64;
        for alloc in &self.excluded {
            match self.rollout.gate.advances() {
                // Nomad's plan annotations call this a stop only if the datacenter or the pool rules the node out.
                true if self.input.state.node(alloc.node_id).is_some_and(|node| in_reach(self.job, node)) => {
                    self.changes.stops.push(self.input.stop_of(alloc, Leaving::NotNeeded));
                    self.changes.updates.destructive_update += 1;
                }
                true => self.changes.stop_needless(&self.input, alloc, Leaving::NotNeeded),
                false => self.changes.updates.ignore += 1,
            }
        }
    }
}
