//! Finds nodes for the allocations that the reconciler asks for.

use std::collections::{BTreeMap, BTreeSet};

use model::id::{AllocId, DeploymentId};
use model::plan::Placement;
use model::{ClientStatus, Job, TaskGroup};
use sorting::{Inserted, SliceOrder};

use super::PlanBuilder;
use super::quota::QuotaCheck;
use crate::reconcile::{GroupChanges, PlacementRequest, Urgency};
use crate::stack::{PlacementHints, Refused, Stack};

/// Limit on placement passes that are repeated because a replacement did not fit.
const PASSES_MAX: usize = 5;

impl<'a> PlanBuilder<'a> {
    /// Places as much as fits. An allocation frees its resources only if its own replacement is placed; otherwise the
    /// pass is repeated with that allocation kept.
    pub(super) fn place_all(&mut self, job: &'a Job, changes: &mut [GroupChanges]) {
        if changes.iter().all(|group| group.wanted().next().is_none()) {
            return;
        }
        let before = (self.plan.clone(), self.eval.clone(), self.drawn);
        let updates: Vec<_> = changes.iter().map(|group| (group.updates.clone(), group.total)).collect();
        for pass in 1.. {
            let found_none = self.place_once(job, changes);
            if found_none.is_empty() {
                break;
            }
            if pass == 2 {
                // These fitted only in the room of those that failed in the first pass, so those may fit after all.
                self.stuck.clear();
            }
            if pass < PASSES_MAX {
                self.stuck.extend(found_none);
            } else {
                // Too many passes: replace nothing in this evaluation.
                let all = changes
                    .iter()
                    .flat_map(GroupChanges::wanted)
                    .filter_map(|request| self.replaced(request));
                self.stuck.extend(all.map(|id| (id, Refused::Exhausted)).collect::<Vec<_>>());
            }
            let failed = std::mem::take(&mut self.eval.failed_tg_allocs);
            (self.plan, self.eval, self.drawn) = before.clone();
            self.eval.failed_tg_allocs = failed;
            for (group, updates) in changes.iter_mut().zip(&updates) {
                (group.updates, group.total) = updates.clone();
            }
        }
    }

    /// The places that are empty, drained or out of reach and got no allocation, in each group that still runs an older version.
    pub(super) fn places_without_room(
        &self,
        job: &Job,
        changes: &[GroupChanges],
    ) -> BTreeMap<String, BTreeSet<u64>> {
        if self.eval.failed_tg_allocs.is_empty() {
            return BTreeMap::new();
        }
        let older =
            self.state.allocs_of_job(&self.plan.job).filter(|alloc| !alloc.terminal() && !alloc.is_of(job));
        let updated: BTreeSet<&str> = older.map(|alloc| &*alloc.task_group).inserted();
        let is_away =
            |id| self.state.alloc(id).is_some_and(|alloc| alloc.client_status == ClientStatus::Unknown);
        let is_empty = |request: &&PlacementRequest| {
            let is_drained = request.urgency == Urgency::Migration && request.older_version.is_some();
            !request.canary
                && request.only.is_none()
                && (is_drained || self.replaced(request).is_none_or(is_away))
        };
        let mut missing: BTreeMap<String, BTreeSet<u64>> = BTreeMap::new();
        for group in changes.iter().filter(|group| updated.contains(group.name.as_str())) {
            missing
                .insert(group.name.clone(), group.wanted().filter(is_empty).map(|one| one.index).inserted());
        }
        for placed in self.plan.placements.iter().filter(|placement| !placement.canary) {
            if let Some(indexes) = missing.get_mut(&placed.task_group) {
                indexes.remove(&placed.index);
            }
        }
        missing.retain(|_, indexes| !indexes.is_empty());
        missing
    }

    /// The allocation that is stopped only if this placement succeeds.
    fn replaced(&self, wanted: &PlacementRequest) -> Option<AllocId> {
        let id = wanted.instead_of.as_ref()?.alloc_id;
        self.state.alloc(id).filter(|alloc| alloc.occupies()).map(|alloc| alloc.id)
    }

    /// Runs one pass and returns the allocations whose replacement failed, with the cause.
    fn place_once(&mut self, job: &'a Job, changes: &mut [GroupChanges]) -> Vec<(AllocId, Refused)> {
        let replaced =
            changes.iter().flat_map(GroupChanges::wanted).filter_map(|request| self.replaced(request));
        let leaving = replaced.filter(|id| !self.stuck.contains_key(id));
        let stopped: Vec<AllocId> = self.plan.stops.iter().map(|stop| stop.alloc_id).chain(leaving).collect();
        let mut stack = Stack::new(self.state, job, &stopped, self.context.seed);
        self.quota = self.state.quota_budget(&job.namespace, stopped.iter().copied()).map(QuotaCheck::new);
        let mut found_none = Vec::new();
        for changes in changes.iter_mut().filter(|group| group.wanted().next().is_some()) {
            let (as_before, wanted): (Vec<_>, Vec<_>) =
                changes.wanted().cloned().partition(|request| request.older_version.is_some());
            let placed = self.plan.placements.len();
            found_none.extend(self.place_as_before(job, changes, as_before, &stopped));
            stack.reserve(&self.plan, placed);
            let Some(group) = job.group(&changes.name) else { continue };
            // The nodes of the allocations that stay have to be read too.
            stack.enter_group(group, wanted.len().max(group.count.unsigned_abs() as usize));
            for wanted in wanted {
                found_none.extend(self.place_unless_stuck(&mut stack, group, changes, wanted));
            }
            if let Some(metric) = stack.placed() {
                self.eval.placed_metrics.insert(changes.name.clone(), Box::new(metric));
            }
            // The nodes that a system job rules out are a failure only if it runs on no other.
            let is_short = self.eval.queued_allocations.get(&changes.name).is_some_and(|queued| *queued > 0);
            let runs_already = changes.updates.ignore + changes.updates.in_place_update > 0;
            if let Some(metric) = stack.leave_group().filter(|_| is_short || !runs_already) {
                self.eval.failed_tg_allocs.entry(changes.name.clone()).or_insert_with(|| Box::new(metric));
            }
        }
        if let Some(quota) = self.quota.take() {
            quota.report(&mut self.eval);
        }
        self.stack = Some(stack);
        found_none
    }

    /// Places the allocations of older job versions. Returns the same as [`Self::place_once`].
    fn place_as_before(
        &mut self,
        job: &Job,
        changes: &mut GroupChanges,
        mut wanted: Vec<PlacementRequest>,
        stopped: &[AllocId],
    ) -> Vec<(AllocId, Refused)> {
        let (state, mut found_none) = (self.state, Vec::new());
        wanted.order_by_key(|wanted| wanted.older_version);
        for same_version in wanted.chunk_by(|one, next| one.older_version == next.older_version) {
            let version = same_version[0].older_version.unwrap_or(job.version);
            let Some(job) = state.job_version(&self.plan.job, job.create_index, version) else { continue };
            let Some(group) = job.group(&changes.name) else { continue };
            let mut stack = Stack::new(state, job, stopped, self.context.seed);
            stack.reserve(&self.plan, 0);
            stack.enter_group(group, same_version.len());
            for wanted in same_version {
                found_none.extend(self.place_unless_stuck(&mut stack, group, changes, wanted.clone()));
            }
            if let Some(metric) = stack.leave_group() {
                self.eval.failed_tg_allocs.insert(changes.name.clone(), Box::new(metric));
                self.older_version_waits = true;
            }
        }
        found_none
    }

    /// Returns the allocation that stays after all because its replacement fails, although this pass has counted on its
    /// resources.
    fn place_unless_stuck(
        &mut self,
        stack: &mut Stack<'a>,
        group: &TaskGroup,
        changes: &mut GroupChanges,
        wanted: PlacementRequest,
    ) -> Option<(AllocId, Refused)> {
        let replaced = self.replaced(&wanted);
        if let Some(refused) = replaced.and_then(|id| self.stuck.get(&id).copied()) {
            self.note_refused(changes, &wanted, refused);
            return None;
        }
        replaced.zip(self.place(stack, group, changes, wanted).err())
    }

    fn place(
        &mut self,
        stack: &mut Stack<'a>,
        group: &TaskGroup,
        changes: &mut GroupChanges,
        mut wanted: PlacementRequest,
    ) -> Result<(), Refused> {
        let mut hints = PlacementHints {
            avoid: std::mem::take(&mut wanted.avoid),
            prefer: wanted.prefer,
            only: wanted.only,
            index: wanted.index,
            previous: wanted.previous,
            canary: wanted.canary,
        };
        // After a stop of its job or a lower count, the member's place is empty, and its disk is still there.
        if let Some(giver) = stack.homes().giver_of_disk(hints.member(group)) {
            (hints.previous, hints.prefer) = (giver.id, Some(giver.node_id));
        }
        let selected = match &mut self.quota {
            Some(quota) => quota.select(stack, group, &hints),
            None => stack.select(group, &hints),
        };
        let choice = selected.inspect_err(|refused| self.note_refused(changes, &wanted, *refused))?;
        // If apply dropped only the placement, the allocation would be stopped for nothing.
        self.plan.all_at_once |= self.replaced(&wanted).is_some();
        self.plan.stops.extend(wanted.instead_of);
        changes.updates.preemptions += choice.preempted.len() as u64;
        let older_version = wanted.older_version;
        let watched = group.rolling_update().is_some() && older_version.is_none();
        self.plan.placements.push(Placement {
            alloc_id: AllocId(self.context.seed.uuid(self.drawn)),
            node_id: choice.node_id,
            task_group: group.name.clone(),
            index: wanted.index,
            given: choice.given,
            deployment_id: if watched { self.deployment_id } else { DeploymentId::NIL },
            previous: hints.previous,
            canary: wanted.canary && !self.deployment_id.is_nil(),
            rescheduled: wanted.rescheduled,
            older_version,
            preempted: choice.preempted,
            inheritance: stack.homes().inheritance(hints.member(group)),
        });
        self.drawn += 1;
        Ok(())
    }

    /// Counts a failed placement. For a system job, an infeasible node is not a failure.
    fn note_refused(&mut self, changes: &mut GroupChanges, wanted: &PlacementRequest, refused: Refused) {
        if wanted.only.is_some() && refused == Refused::Filtered {
            changes.updates.place = changes.updates.place.saturating_sub(1);
            changes.total -= i64::from(wanted.older_version.is_none() && wanted.instead_of.is_none());
        } else {
            *self.eval.queued_allocations.entry(changes.name.clone()).or_default() += 1;
        }
    }
}
