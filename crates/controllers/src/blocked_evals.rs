//! Tracks blocked evaluations and wakes them when capacity is freed. Those blocked by plan conflicts are woken by a
//! timer, because they may not lack capacity.
//!
//! The state machine keeps one blocked evaluation per job (per job and node for system jobs) and cancels the others.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::id::{EvalId, NodeId};
use model::{EvalStatus, Evaluation, Trigger};
use sorting::Inserted;
use state::{State, Table, VOLUMES_CLASS};

use crate::redelivery::RedeliveryQueue;

/// Wake interval for evaluations blocked by plan conflicts.
pub const CONFLICTS_WAKE_MS: u64 = 60_000;

#[derive(Debug, Default)]
pub struct BlockedEvals {
    blocked: BTreeMap<EvalId, Arc<Evaluation>>,
    /// Woken, but not yet pending in the state.
    woken: RedeliveryQueue,
    /// Woken and pending: no worker has dealt with them yet.
    pending: BTreeSet<EvalId>,
    /// The index at which each node class last gained capacity. An evaluation processed on an older snapshot missed
    /// that and must be woken.
    freed: BTreeMap<String, u64>,
    /// The same per node, for system jobs. Complete from index `since`.
    freed_nodes: BTreeMap<NodeId, u64>,
    since: u64,
    /// The index at which a quota may last have changed.
    quotas_index: u64,
    /// The namespaces that may evict the work of others, each with the index of its last change.
    preemptors: BTreeMap<String, u64>,
    /// The index of the namespaces from which `preemptors` was taken.
    preemptors_index: u64,
    /// When conflicts are woken next, ms.
    conflicts_at_ms: u64,
}

impl BlockedEvals {
    /// `freed` is the state's record of capacity freed before index `since`.
    pub fn new<'a>(freed: impl Iterator<Item = (&'a str, u64)>, since: u64) -> Self {
        BlockedEvals {
            freed: freed.map(|(class, index)| (class.to_owned(), index)).inserted(),
            since,
            quotas_index: since,
            ..Self::default()
        }
    }

    /// Records an evaluation's current state.
    pub fn note(&mut self, eval: &Arc<Evaluation>) {
        self.blocked.remove(&eval.id);
        let was_woken = self.woken.remove(eval.id);
        match eval.status {
            EvalStatus::Pending if was_woken => drop(self.pending.insert(eval.id)),
            EvalStatus::Pending => {}
            _ => drop(self.pending.remove(&eval.id)),
        }
        if eval.status != EvalStatus::Blocked {
            return;
        }
        if self.missed(eval) {
            self.woken.add(eval.clone());
        } else {
            self.blocked.insert(eval.id, eval.clone());
        }
    }

    fn missed(&self, eval: &Evaluation) -> bool {
        let newer = |index: u64| index > eval.snapshot_index;
        if waits_for_quota(eval) && newer(self.quotas_index)
            || self.preemptors.get(&eval.namespace).is_some_and(|index| newer(*index))
        {
            return true;
        }
        if eval.waits_for_node() {
            let node = self.freed_nodes.get(&eval.node_id).is_some_and(|index| newer(*index));
            // Capacity freed before this leader took over is known only per class.
            return node
                || self.freed.values().any(|index| newer(*index)) && eval.snapshot_index < self.since;
        }
        self.freed.iter().any(|(class, index)| newer(*index) && may_fit(eval, class))
    }

    /// Records that a node gained capacity at `index`.
    pub fn freed(&mut self, class: &str, node: NodeId, index: u64) {
        self.freed.insert(class.to_owned(), index);
        self.freed_nodes.insert(node, index);
        self.wake(|eval| match eval.waits_for_node() {
            true => eval.node_id == node,
            false => may_fit(eval, class),
        });
    }

    /// Records the index of the last change of a quota or namespace.
    pub fn note_quotas(&mut self, index: u64) {
        if index > self.quotas_index {
            self.quotas_index = index;
            self.wake(waits_for_quota);
        }
    }

    /// Wakes the evaluations whose namespace may have got the permission to evict the work of others.
    pub fn note_preemptors(&mut self, state: &State) {
        let index = state.table_index(Table::Namespaces);
        if index > self.preemptors_index {
            let allowed = state.namespaces("").filter(|namespace| namespace.preempt_others);
            self.preemptors =
                allowed.map(|namespace| (namespace.name.clone(), namespace.modify_index)).inserted();
            self.preemptors_index = index;
            self.wake(|eval| has_missed_permission(state, eval));
        }
    }

    /// Records the index of the last change that may let a job have a CSI volume.
    pub fn note_volumes(&mut self, index: u64) {
        if index > self.freed.get(VOLUMES_CLASS).copied().unwrap_or(0) {
            self.freed.insert(VOLUMES_CLASS.to_owned(), index);
            self.wake(|eval| !eval.waits_for_node() && may_fit(eval, VOLUMES_CLASS));
        }
    }

    /// Wakes the evaluations that wait for a removed node, so that they can complete.
    pub fn node_removed(&mut self, node: NodeId) {
        self.freed_nodes.remove(&node);
        self.wake(|eval| eval.waits_for_node() && eval.node_id == node);
    }

    /// Wakes a job's evaluations, because it may not need the room any more that they wait for.
    pub fn needs_less(&mut self, state: &State, job: &model::JobKey) {
        for eval in state.evals_of_job(job) {
            if let Some(eval) = self.blocked.remove(&eval.id) {
                self.woken.add(eval);
            }
        }
    }

    /// Periodically wakes evaluations blocked by plan conflicts, which could otherwise wait hours for freed capacity.
    pub fn tick(&mut self, now_ms: u64) {
        if now_ms >= self.conflicts_at_ms {
            self.conflicts_at_ms = now_ms + CONFLICTS_WAKE_MS;
            self.wake(|eval| eval.triggered_by == Trigger::MaxPlanAttempts);
        }
    }

    fn wake(&mut self, wanted: impl Fn(&Evaluation) -> bool) {
        let woken: Vec<_> = self.blocked.values().filter(|eval| wanted(eval)).cloned().collect();
        for eval in woken {
            self.blocked.remove(&eval.id);
            self.woken.add(eval);
        }
    }

    /// Returns evaluations to make pending, repeating them until the state confirms it. At most `max` are pending at
    /// once: a little capacity can wake thousands, which would delay new jobs.
    pub fn take_woken(&mut self, now_ms: u64, max: usize) -> Vec<Arc<Evaluation>> {
        let busy = self.pending.len() + self.woken.out(now_ms);
        // Refill in batches instead of one at a time.
        if busy > max / 2 { Vec::new() } else { self.woken.take(now_ms, max - busy) }
    }

    /// How many wait, or have been woken and are not pending yet.
    pub fn count(&self) -> usize {
        self.blocked.len() + self.woken.len()
    }
}

/// True if room or quota that it could use has become free since the evaluation was last processed.
pub(crate) fn has_missed_room(state: &State, eval: &Evaluation) -> bool {
    state.capacity_freed().any(|(class, index)| index > eval.snapshot_index && may_fit(eval, class))
        || waits_for_quota(eval) && state.table_index(Table::Namespaces) > eval.snapshot_index
        || has_missed_permission(state, eval)
}

fn has_missed_permission(state: &State, eval: &Evaluation) -> bool {
    state
        .namespace(&eval.namespace)
        .is_some_and(|namespace| namespace.preempt_others && namespace.modify_index > eval.snapshot_index)
}

fn waits_for_quota(eval: &Evaluation) -> bool {
    !eval.quota_limit_reached.is_empty()
}

/// True unless the evaluation found this class infeasible. An allocation on any class can free quota.
fn may_fit(eval: &Evaluation, class: &str) -> bool {
    waits_for_quota(eval)
        || eval.escaped_computed_class
        || eval.class_eligibility.get(class).copied().unwrap_or(class != VOLUMES_CLASS)
}
