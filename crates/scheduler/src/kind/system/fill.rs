//! Fills the empty slots of a system job's group.

use model::{JobStatus, JobType, Node};
use state::Gate;

use super::{Survey, nodes};
use crate::reconcile::PlacementRequest;
use crate::reconcile::place::{Course, Place, Role, Wait};
use crate::reconcile::staying::Staying;

impl<'a> Survey<'a> {
    /// Adds a place for every empty slot. `changed` says that an update is under way.
    pub(super) fn fill(&mut self, gate: Gate, changed: bool, staying: &mut Staying<'a>) {
        // Nomad's plan annotations count a system job's whole rollout as placed. It does so even for an unchanged job,
        // which users mistake for a change.
        let rolls = self.job.kind == JobType::System && changed;
        // Finished work does not follow the nodes, and neither does that of an older version while this one waits.
        let has_begun = gate.has_begun();
        if self.job.kind == JobType::Sysbatch && (!has_begun || self.job.status == JobStatus::Dead) {
            return;
        }
        for node in nodes(self.input.state, self.job) {
            for index in 0..self.group.count.unsigned_abs() {
                let held = self.held.contains(&(node.id, index));
                self.changes.updates.place += u64::from(rolls || !held);
                if !held {
                    let place = self.place((node, index), gate, changed, staying);
                    self.changes.add(place);
                }
            }
        }
    }

    /// While the rollout waits, a node gets a canary that is missing, or else the version that the other nodes run.
    fn place(
        &mut self,
        (node, index): (&Node, u64),
        gate: Gate,
        changed: bool,
        staying: &mut Staying<'a>,
    ) -> Place {
        let last = self.before.get(&(node.id, index)).copied();
        let previous = last.map(|alloc| alloc.id).unwrap_or_default();
        let mut wanted =
            PlacementRequest { index, previous, only: Some(node.id), ..PlacementRequest::default() };
        let waits = !gate.has_begun() || !gate.fills() && !self.input.rolled_out;
        // The node's constraints are checked when it is placed. Here they matter only to an update.
        let feasible = !(changed || waits) || staying.filter(self.group).node(node);
        if waits {
            wanted.canary = gate == Gate::Canaries && feasible && self.missing_canaries() > 0;
            let was_updated = last.is_some_and(|alloc| alloc.is_of(self.job) && !alloc.is_canary());
            let keeps_new = wanted.canary || was_updated && gate != Gate::Failed;
            let before = last
                .filter(|alloc| alloc.job_create_index == self.job.create_index && !alloc.is_of(self.job));
            let stable = || self.input.state.revisions(self.job).stable_with(&self.group.name);
            // A job that was stopped has nothing to keep running until its new version may begin.
            let was_stopped = |version: &u64| {
                let versions = self.input.state.job_versions(self.input.key);
                versions.iter().any(|later| later.stop && later.version > *version)
            };
            let former = || {
                let version = before.map(|alloc| alloc.job_version).or_else(stable);
                version.filter(|version| gate.has_begun() || !was_stopped(version))
            };
            let older = self.incumbent.map(|alloc| alloc.job_version).or_else(former);
            wanted.older_version = older.filter(|_| !keeps_new);
        }
        self.canaries += i64::from(wanted.canary);
        self.changes.updates.canary += u64::from(wanted.canary);
        match wanted.older_version {
            // The deployment has to update this slot later.
            Some(_) => self.changes.total += i64::from(feasible),
            // The count falls again if the node turns out not to be feasible.
            None => self.changes.total += 1,
        }
        let is_unproven = wanted.older_version.is_none() && feasible && last.is_some();
        let course = match wanted.older_version.is_some() || gate.has_begun() {
            true => Course::starts(wanted),
            false => Course::Waits { why: Wait::Gate, until_ns: None },
        };
        Place { is_unproven, ..Place::new(index, Role::Counted, last, course) }
    }
}
