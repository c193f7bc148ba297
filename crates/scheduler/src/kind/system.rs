//! System and sysbatch jobs: one allocation of each group on every node that may hold it.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::id::NodeId;
use model::job::UpdateStrategy;
use model::{Allocation, ClientStatus, DeploymentStatus, Job, JobType, Node, TaskGroup};
use state::State;

use crate::feasible::{NodeFilter, in_reach};
use crate::reconcile::{
    GroupChanges, LOST, NOT_NEEDED, PlacementRequest, ReconcileInput, UPDATED, in_place_update, planned_stop,
    stop_all, update_limit,
};

const TAINTED: &str = "alloc not needed as node is tainted";

/// Ready nodes of the job's pool and datacenters.
pub fn nodes<'a>(state: &'a State, job: &'a Job) -> impl Iterator<Item = &'a Arc<Node>> {
    state.nodes().filter(|node| node.ready() && in_reach(job, node))
}

/// Compares a system job with its existing allocations.
pub fn reconcile(input: &ReconcileInput<'_>) -> Vec<GroupChanges> {
    let mut existing = input.by_group();
    let mut changes = Vec::new();
    if let Some(job) = input.job {
        for group in &job.task_groups {
            let allocs = existing.remove(group.name.as_str()).unwrap_or_default();
            changes.push(reconcile_group(input, job, group, &allocs));
        }
    }
    changes.extend(existing.into_iter().map(|(name, allocs)| stop_all(input.state, name, &allocs)));
    changes
}

fn reconcile_group(
    input: &ReconcileInput<'_>,
    job: &Job,
    group: &TaskGroup,
    allocs: &[&Arc<Allocation>],
) -> GroupChanges {
    let mut work = SystemReconciler {
        input,
        job,
        group,
        changes: GroupChanges { name: group.name.clone(), ..GroupChanges::default() },
        held: BTreeSet::new(),
        before: BTreeMap::new(),
        outdated: Vec::new(),
        node_filter: OnceCell::new(),
    };
    for alloc in allocs {
        work.look_at(alloc);
    }
    // Replace the canaries of an earlier version first.
    work.outdated.sort_by_key(|alloc| !is_canary(alloc));
    let known = allocs.iter().any(|alloc| current(job, alloc));
    work.replace(allocs);
    work.fill();
    let changed = !work.outdated.is_empty() || !work.changes.in_place.is_empty();
    let watched = group.update.as_ref().is_some_and(|update| update.max_parallel > 0);
    let places = !known && !work.changes.wanted.is_empty();
    work.changes.rolls_out = watched && (places || changed);
    work.changes
}

fn current(job: &Job, alloc: &Allocation) -> bool {
    (alloc.job_create_index, alloc.job_version) == (job.create_index, job.version)
}

fn is_canary(alloc: &Allocation) -> bool {
    alloc.deployment_status.is_some_and(|status| status.canary)
}

/// A node and an allocation name index.
type Slot = (NodeId, u64);

struct SystemReconciler<'a> {
    input: &'a ReconcileInput<'a>,
    job: &'a Job,
    group: &'a TaskGroup,
    changes: GroupChanges,
    /// Slots that are occupied or need no allocation.
    held: BTreeSet<Slot>,
    /// The terminal allocation that last held each slot.
    before: BTreeMap<Slot, &'a Allocation>,
    outdated: Vec<&'a Allocation>,
    /// Built on the first allocation of another version.
    node_filter: OnceCell<NodeFilter<'a>>,
}

impl<'a> SystemReconciler<'a> {
    fn look_at(&mut self, alloc: &'a Allocation) {
        let slot = (alloc.node_id, alloc.index().unwrap_or(0));
        if alloc.terminal() {
            // A sysbatch job runs once per version, whether it succeeded or failed.
            let done = self.job.kind == JobType::Sysbatch && alloc.client_status != ClientStatus::Lost;
            if done && current(self.job, alloc) && alloc.client_status.terminal() {
                self.held.insert(slot);
                self.changes.updates.ignore += 1;
            } else if self.before.get(&slot).is_none_or(|other| other.create_index < alloc.create_index) {
                self.before.insert(slot, alloc);
            }
            return;
        }
        let node = self.input.state.node(alloc.node_id);
        let Some(node) = node.filter(|node| !node.is_down()) else {
            self.changes.stop(alloc, LOST, Some(ClientStatus::Lost));
            self.changes.updates.stop += 1;
            return;
        };
        if alloc.desired_transition.should_migrate() {
            self.changes.stop(alloc, TAINTED, None);
            self.changes.updates.stop += 1;
            return;
        }
        let unwanted = slot.1 >= u64::try_from(self.group.count).unwrap_or(0) || self.held.contains(&slot);
        if unwanted || !in_reach(self.job, node) {
            self.changes.stop(alloc, NOT_NEEDED, None);
            self.changes.updates.stop += 1;
            return;
        }
        self.held.insert(slot);
        if current(self.job, alloc) || !node.ready() {
            // Allocations on an ineligible node are left unchanged.
            self.changes.updates.ignore += 1;
        } else {
            self.compare(alloc);
        }
    }

    fn compare(&mut self, alloc: &'a Allocation) {
        let asks = || NodeFilter::new(self.input.state, self.job, self.group);
        let old = alloc.group().filter(|_| alloc.job_create_index == self.job.create_index);
        match old.map(|old| in_place_update::destructive(&alloc.job, old, self.job, self.group)) {
            Some(false) if self.node_filter.get_or_init(asks).stays(alloc) => {
                self.changes.in_place.push(alloc.id);
                self.changes.updates.in_place_update += 1;
            }
            _ => self.outdated.push(alloc),
        }
    }

    fn instead_of(&self, alloc: &Allocation) -> PlacementRequest {
        PlacementRequest {
            index: alloc.index().unwrap_or(0),
            previous: alloc.id,
            only: Some(alloc.node_id),
            instead_of: Some(planned_stop(alloc, UPDATED, None)),
            ..PlacementRequest::default()
        }
    }

    /// Replaces outdated allocations up to the update limit.
    fn replace(&mut self, allocs: &[&'a Arc<Allocation>]) {
        let mut now = self.update_limit(allocs).min(self.outdated.len());
        let canaries = self.canaries();
        if let Some(wanted) = canaries {
            let mine =
                |alloc: &&&Arc<Allocation>| is_canary(alloc) && current(self.job, alloc) && !alloc.terminal();
            now = now.min(wanted.saturating_sub(allocs.iter().filter(mine).count()));
            self.changes.canaries = i64::try_from(wanted).unwrap_or(i64::MAX);
            self.changes.updates.canary = now as u64;
        }
        for alloc in &self.outdated[..now] {
            let wanted = PlacementRequest { canary: canaries.is_some(), ..self.instead_of(alloc) };
            self.changes.wanted.push(wanted);
        }
        self.changes.updates.destructive_update = now as u64;
        self.changes.updates.ignore += (self.outdated.len() - now) as u64;
    }

    /// The rolling update strategy, if one applies. After a successful deployment nothing paces updates, so outdated
    /// allocations on formerly ineligible nodes are replaced at once.
    fn rolls(&self) -> Option<&'a UpdateStrategy> {
        let rolls = self.job.kind == JobType::System && !self.input.rolled_out;
        self.group.update.as_ref().filter(|_| rolls)
    }

    /// The number of canary nodes, if any: a percentage of the feasible nodes, rounded up. A canary replaces the
    /// allocation on its node, so reverting to the version on the other nodes needs none.
    fn canaries(&self) -> Option<usize> {
        let update = self.rolls()?;
        let progress = self.input.deployment.and_then(|d| d.task_groups.get(&self.group.name));
        let wanted = match progress {
            Some(progress) => (!progress.promoted).then_some(progress.desired_canaries)?,
            None if self.outdated.iter().all(|alloc| is_canary(alloc)) => 0,
            None => {
                let total = super::desired_total(self.input.state, self.job, self.group);
                total.saturating_mul(update.canary.clamp(0, 100)).saturating_add(99) / 100
            }
        };
        usize::try_from(wanted).ok().filter(|wanted| *wanted > 0)
    }

    fn update_limit(&self, allocs: &[&'a Arc<Allocation>]) -> usize {
        let Some(max_parallel) = self.rolls().map(|update| update.max_parallel).filter(|&limit| limit > 0)
        else {
            return usize::MAX;
        };
        let Some(deployment) = self.input.deployment else {
            return usize::try_from(max_parallel).unwrap_or(usize::MAX);
        };
        if deployment.status != DeploymentStatus::Running {
            return 0;
        }
        let mine = |alloc: &&Allocation| alloc.deployment_id == deployment.id && !alloc.terminal();
        update_limit(max_parallel, allocs.iter().map(|alloc| &***alloc).filter(mine))
    }

    /// Requests an allocation for every empty slot.
    fn fill(&mut self) {
        let frozen = self.input.deployment.is_some_and(|d| d.status != DeploymentStatus::Running);
        if frozen && !self.outdated.is_empty() {
            return;
        }
        // Nomad's plan annotations count a system job's whole rollout as placed. It does so even for an unchanged job,
        // which users mistake for a change.
        let changed = !self.outdated.is_empty() || !self.changes.in_place.is_empty();
        let rolls = self.job.kind == JobType::System && changed;
        for node in nodes(self.input.state, self.job) {
            for index in 0..u64::try_from(self.group.count).unwrap_or(0) {
                let held = self.held.contains(&(node.id, index));
                self.changes.updates.place += u64::from(rolls || !held);
                if held {
                    continue;
                }
                let previous = self.before.get(&(node.id, index)).map(|alloc| alloc.id).unwrap_or_default();
                let only = Some(node.id);
                self.changes.wanted.push(PlacementRequest {
                    index,
                    previous,
                    only,
                    ..PlacementRequest::default()
                });
            }
        }
    }
}
