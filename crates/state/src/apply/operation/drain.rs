//! Drains, evaluates and purges nodes.

use std::collections::{BTreeMap, BTreeSet};

use model::id::{AllocId, NodeId};
use model::node::{DrainStatus, DrainStrategy, Eligibility, LastDrain, NodeEvent};
use model::{Evaluation, Node, Trigger};

use crate::apply::Tx;
use crate::apply::eval::pending_eval;
use crate::command::Seed;
use crate::event::Event;
use crate::outcome::Refusal;
use crate::outcome::answer::Answer;
use crate::row::RowKey;
use crate::table::Table;

pub(super) struct DrainRequest<'a> {
    pub(super) drain: Option<&'a DrainStrategy>,
    pub(super) mark_eligible: bool,
    pub(super) meta: &'a BTreeMap<String, String>,
    pub(super) accessor_id: &'a str,
}

impl Tx<'_> {
    /// Takes back the order to move from the protected allocations that still wait for room. Returns whether there were any.
    fn recall_spared(&mut self, id: NodeId) -> bool {
        let waiting = self.state.allocs_of_node(id).filter(|alloc| self.state.waits_to_be_drained(alloc));
        let waiting: Vec<_> = waiting.cloned().collect();
        for old in &waiting {
            let mut alloc =
                model::Allocation { modify_time_ns: self.now_ns, ..model::Allocation::clone(old) };
            (alloc.desired_transition, alloc.leaving) = Default::default();
            self.put_alloc(alloc, true);
        }
        !waiting.is_empty()
    }

    pub(super) fn drain_node(
        &mut self,
        id: NodeId,
        asked: &DrainRequest<'_>,
        seed: Seed,
    ) -> Result<Answer, Refusal> {
        let Some(old) = self.state.node(id).cloned() else {
            return Err(Refusal::UnknownNode);
        };
        let message = match (&old.drain, asked.drain) {
            (None, Some(_)) => "Node drain strategy set",
            (Some(_), Some(_)) => "Node drain strategy updated",
            (_, None) => "Node drain disabled",
        };
        let has_recalled = asked.drain.is_none() && self.recall_spared(id);
        let mut node = Node { drain: self.strategy(&old, asked.drain), ..(*old).clone() };
        let back = asked.drain.is_none() && asked.mark_eligible;
        if asked.drain.is_some() {
            node.eligibility = Eligibility::Ineligible;
        } else if back {
            node.eligibility = Eligibility::Eligible;
        }
        self.note_drain(&mut node, &old, asked);
        let subsystem = NodeEvent::DRAIN.to_owned();
        let event = NodeEvent { message: message.to_owned(), subsystem, ..NodeEvent::default() };
        self.note_node_event(&mut node, event);
        self.put_node(node);
        let awake = back && old.eligibility == Eligibility::Ineligible;
        if asked.drain.is_some() {
            self.evaluate_system_rollouts(id, seed);
        }
        // The node's change event wakes the drainer, so the jobs on the node need no evaluation yet.
        let eval_ids = if awake || has_recalled { self.evaluate_node(id, seed) } else { Vec::new() };
        Ok(Answer::Node { eval_ids, node_modify_index: self.index })
    }

    /// Drains a node whose agent is about to end, and undoes that when the agent is back. It leaves alone a drain that
    /// an operator has begun, and makes no node eligible that was not.
    pub(in crate::apply) fn follow_shutdown(&mut self, id: NodeId, seed: Seed) {
        let Some(node) = self.state.node(id).cloned() else { return };
        let meta = |was_eligible: bool| {
            let entries =
                [("message", "shutting down".to_owned()), ("was_eligible", was_eligible.to_string())];
            sorting::Inserted::inserted(entries.into_iter().map(|(key, value)| (key.to_owned(), value)))
        };
        let is_own =
            |was_eligible| node.last_drain.as_ref().is_some_and(|last| last.meta == meta(was_eligible));
        let (drain, mark_eligible, meta) = match &node.shutdown_drain {
            Some(drain) if node.drain.is_none() => {
                (Some(drain), false, meta(node.eligibility == Eligibility::Eligible))
            }
            None if is_own(true) || is_own(false) && node.drain.is_some() => {
                (None, is_own(true), Default::default())
            }
            _ => return,
        };
        // The registration makes evaluations from the same seed.
        let seed = Seed(seed.eval_id(u64::MAX).0);
        // The node exists, so nothing is refused.
        let _ =
            self.drain_node(id, &DrainRequest { drain, mark_eligible, meta: &meta, accessor_id: "" }, seed);
    }

    fn strategy(&self, old: &Node, asked: Option<&DrainStrategy>) -> Option<DrainStrategy> {
        let started_at_ns = old.drain.as_ref().map_or(self.now_ns, |old| old.started_at_ns);
        asked.map(|asked| {
            let deadline = (asked.deadline_ns > 0).then(|| self.now_ns.saturating_add(asked.deadline_ns));
            DrainStrategy { started_at_ns, force_deadline_ns: deadline.unwrap_or(0), ..asked.clone() }
        })
    }

    fn note_drain(&self, node: &mut Node, old: &Node, asked: &DrainRequest<'_>) {
        let mut last = match (&old.drain, &old.last_drain) {
            (Some(_), Some(last)) => last.clone(),
            _ if asked.drain.is_some() => LastDrain { started_at_ns: self.now_ns, ..LastDrain::default() },
            _ => return,
        };
        last.updated_at_ns = self.now_ns;
        last.status = if asked.drain.is_some() { DrainStatus::Draining } else { DrainStatus::Canceled };
        asked.accessor_id.clone_into(&mut last.accessor_id);
        if !asked.meta.is_empty() || asked.drain.is_some() {
            last.meta.clone_from(asked.meta);
        }
        node.last_drain = Some(last);
    }

    /// Applies the drainer's decisions, skipping nodes whose drain was cancelled in the meantime.
    pub(super) fn advance_drains(
        &mut self,
        allocs: &[AllocId],
        nodes: &[NodeId],
        seed: Seed,
        seen_index: Option<u64>,
    ) {
        let overtaken = self.overtaken_jobs(allocs.iter(), seen_index);
        let mut jobs = BTreeSet::new();
        for id in allocs {
            let Some(old) = self.state.alloc(*id).filter(|alloc| !alloc.terminal()).cloned() else {
                continue;
            };
            let Some(drain) = self.state.node(old.node_id).and_then(|node| node.drain.as_ref()) else {
                continue;
            };
            let mut alloc = (*old).clone();
            if drain.forced(self.now_ns) && !self.state.drain_spares(drain, &alloc) {
                self.tell_to_migrate(&mut alloc);
            } else if !overtaken.is_empty() && overtaken.contains(&alloc.job_key()) {
                continue;
            } else {
                self.begin_move(&mut alloc);
            }
            if drain.unprotects(&alloc.job_key()) {
                self.unpin(&alloc);
            }
            alloc.modify_time_ns = self.now_ns;
            jobs.insert(alloc.job_key());
            self.put_alloc(alloc, true);
        }
        for (number, key) in jobs.into_iter().enumerate() {
            let Some(job) = self.state.job(&key) else { continue };
            let eval = Evaluation {
                trace: self.trace.to_owned(),
                ..pending_eval(seed.eval_id(number as u64), job, Trigger::NodeDrain)
            };
            self.put_eval(eval);
        }
        for id in nodes {
            self.complete_drain(*id);
        }
    }

    /// Ends a drain. The node stays ineligible until an operator changes that.
    fn complete_drain(&mut self, id: NodeId) {
        let Some(old) = self.state.node(id).cloned() else { return };
        let Some(drain) = &old.drain else { return };
        let forced = drain.forced(self.now_ns);
        if !forced && self.state.left_on(&old).next().is_some() {
            return;
        }
        let mut node = Node { drain: None, ..(*old).clone() };
        if let Some(last) = &mut node.last_drain {
            last.updated_at_ns = self.now_ns;
            last.status = DrainStatus::Complete;
        }
        let mut details = BTreeMap::new();
        if forced {
            details.insert("deadline_reached".to_owned(), "true".to_owned());
        }
        let (message, subsystem) = ("Node drain complete".to_owned(), NodeEvent::DRAIN.to_owned());
        self.note_node_event(&mut node, NodeEvent { message, subsystem, details, ..NodeEvent::default() });
        self.put_node(node);
    }

    pub(super) fn evaluate_node_now(&mut self, id: NodeId, seed: Seed) -> Result<Answer, Refusal> {
        let Some(node_modify_index) = self.state.node(id).map(|node| node.modify_index) else {
            return Err(Refusal::UnknownNode);
        };
        let eval_ids = self.evaluate_node(id, seed);
        Ok(Answer::Node { eval_ids, node_modify_index })
    }

    pub(super) fn purge_node(&mut self, id: NodeId, seed: Seed) -> Result<Answer, Refusal> {
        if self.state.node(id).is_none() {
            return Err(Refusal::UnknownNode);
        }
        // The volume would be detached without asking the node, and its tasks would go on writing.
        if let Some(key) = self.state.volumes_attached_to(id).find(|_| !self.state.node_is_gone(id)) {
            return Err(Refusal::NodeHasVolume { node: id, volume: key.clone() });
        }
        let eval_ids = self.evaluate_node(id, seed);
        if let Some(node) = self.state.drop_node(id) {
            self.follow_plugins(Some(&node), None);
            self.tell_of_host_volumes(Some(&node), None);
            self.evaluate_jobs_that_awaited(&node);
            let owed_inventory = node.owes_inventory;
            self.events.push(Event::NodeRemoved(node));
            if owed_inventory {
                self.evaluate_jobs_that_bring_volumes();
            }
        }
        self.dirty.push(RowKey::node(id));
        self.touch_table(Table::Nodes);
        Ok(Answer::Node { eval_ids, node_modify_index: self.index })
    }
}
