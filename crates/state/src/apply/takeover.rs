//! The time from a restore until the servers know what the nodes run. See `docs/internals/restore.md`.

mod allocs;
mod attachments;
mod holds;
mod late_nodes;
mod new_jobs;
mod versions;

use std::collections::BTreeMap;
use std::sync::Arc;

use model::node::VolumeClaim;
use model::takeover::{Inventory, Takeover};
use model::{Allocation, Deployment, Job, JobKey, Node, NodeId, NodeStatus, Trigger};
use sorting::Inserted;

use super::Tx;
use super::node_evals::is_active;
use crate::{Answer, Refusal, RowKey, Rule, State, Table};

impl Tx<'_> {
    /// `replaced` is the state before the restore. It knows better than the backup which nodes there are to wait for.
    pub(super) fn begin_takeover(&mut self, replaced: &State, saved_index: u64) {
        let awaits_late_nodes = self.has_rule(Rule::DataAwaitsLateNodes);
        let is_new = |node: &Node| self.state.node(node.id).is_none();
        // Servers that were new at an earlier restore may not have met every node since.
        let may_lack_nodes = replaced.nodes().all(|node| is_new(node))
            || replaced.takeover().is_some_and(|earlier| {
                earlier.may_lack_nodes && (earlier.awaits_nodes || !earlier.waiting_jobs.is_empty())
            });
        let joined =
            replaced.nodes().filter(|node| is_new(node) && (awaits_late_nodes || !node.is_unreachable()));
        for node in self.state.nodes().chain(joined).cloned().collect::<Vec<_>>() {
            let status = match replaced.node(node.id).unwrap_or(&node).status {
                // No allocation of the backup waits for the return of a node that the backup lacks.
                NodeStatus::Disconnected if self.state.node(node.id).is_none() => NodeStatus::Down,
                status => status,
            };
            self.ensure_node_pool(&node.node_pool);
            // The backup's mark may be older than any that the node's agent still has.
            let agents = replaced.node(node.id).map(|newer| (newer.holder.clone(), newer.copies.clone()));
            let (holder, copies) = agents.unwrap_or_default();
            // Jobs may have brought volumes since the backup, and their nodes may stay away.
            let newer = replaced.node(node.id).into_iter().flat_map(|newer| &newer.volume_claims);
            let is_lost = |claim: &&VolumeClaim| {
                claim.is_for_own_volume()
                    && node.volume_claims.iter().all(|saved| saved.volume != claim.volume)
            };
            let volume_claims = node.volume_claims.iter().chain(newer.filter(is_lost)).cloned().collect();
            self.state.store_node(Arc::new(Node {
                owes_inventory: true,
                volume_claims,
                status,
                holder,
                copies,
                ..Node::clone(&node)
            }));
        }
        // A backup from the middle of a takeover has left that one's work undone.
        let saved_index = self
            .state
            .takeover()
            .filter(|takeover| takeover.awaits_nodes)
            .map_or(saved_index, |takeover| takeover.saved_index);
        let earlier_indexes = self.indexes_of_waiting_jobs();
        let unasked_plugins = self.doubt_attachments();
        let takeover = Takeover {
            began_ns: self.now_ns,
            saved_index,
            earlier_indexes,
            awaits_nodes: true,
            may_lack_nodes: may_lack_nodes && awaits_late_nodes,
            unasked_plugins,
            ..Takeover::default()
        };
        self.state.cluster.takeover = Some(Arc::new(takeover));
    }

    pub(super) fn take_inventory(
        &mut self,
        id: NodeId,
        restored_index: u64,
        part: &Inventory,
    ) -> Result<(), Refusal> {
        let node = self.state.node(id).cloned().ok_or(Refusal::UnknownNode)?;
        if restored_index != self.state.restored_index {
            return Err(Refusal::StaleTenure);
        }
        if !node.owes_inventory {
            return Ok(());
        }
        if part.is_first {
            self.end_absent(id, &part.ids);
        }
        for (found, job) in part.allocs.iter().filter_map(|found| Some((found, part.job_of(&found.alloc)?))) {
            self.take_over(&node, found, job);
        }
        part.mounts.iter().for_each(|mounted| self.take_mount(&node, mounted));
        if let Some(node) = self.state.node(id).filter(|_| part.is_last) {
            self.put_node(Node { owes_inventory: false, ..Node::clone(node) });
            if self.has_rule(Rule::PortsMoveAfterTheInventory) {
                self.move_ports(id);
            }
            self.note_late_node(id);
            self.evaluate_jobs_that_bring_volumes();
            self.go_on_from(self.state.allocs_of_node(id).cloned().collect());
        }
        Ok(())
    }

    pub(super) fn end_wait_for_nodes(&mut self) -> Answer {
        if self.state.awaits_nodes() {
            if self.has_rule(Rule::DataAwaitsLateNodes) {
                self.begin_wait_for_late_nodes();
            }
            self.change_takeover(|takeover| takeover.awaits_nodes = false);
            self.renew_deadlines();
            self.go_on_from(self.state.allocs().cloned().collect());
            self.announce_volumes();
            self.evaluate_jobs_that_bring_volumes();
            // Queues and dependencies have stood still.
            self.touched.extend(self.state.jobs().map(|(key, ..)| key.clone()));
        }
        Answer::Done
    }

    /// Fits together what several nodes have reported, and evaluates the jobs that may have to act.
    fn go_on_from(&mut self, mut allocs: Vec<Arc<Allocation>>) {
        allocs.retain(|alloc| alloc.occupies() || alloc.modify_index > self.saved_index());
        if !self.state.awaits_nodes() {
            allocs.iter().for_each(|alloc| self.settle_claims(alloc));
        }
        let job_of = |alloc: &Arc<Allocation>| self.state.job(&alloc.job_key()).unwrap_or(&alloc.job).clone();
        let on_every_node = self.state.jobs.on_every_node.iter().filter_map(|key| self.state.job(key));
        let on_every_node = on_every_node.filter(|job| is_active(job) && !self.has_finished(job)).cloned();
        let jobs: BTreeMap<JobKey, Arc<Job>> =
            allocs.iter().map(job_of).chain(on_every_node).map(|job| (job.key(), job)).inserted();
        for (key, job) in jobs {
            if self.state.may_schedule(&key) {
                self.link_successors(&key);
                self.evaluate(&job, Trigger::Reconnect);
            }
        }
        self.recount_deployments();
    }

    /// The deadlines in a backup have long passed. A drain would stop all at once, and a deployment would fail.
    fn renew_deadlines(&mut self) {
        let active = self.state.deployments().filter(|deployment| deployment.status.active());
        for mut deployment in active.map(|deployment| Deployment::clone(deployment)).collect::<Vec<_>>() {
            let timed = deployment
                .task_groups
                .iter_mut()
                .map(|(_, group)| group)
                .filter(|group| group.require_progress_by_ns > 0);
            timed.for_each(|group| group.renew_deadline(self.now_ns));
            self.put_deployment(deployment);
        }
        let draining = self.state.nodes().filter(|node| node.drain.is_some());
        for mut node in draining.map(|node| Node::clone(node)).collect::<Vec<_>>() {
            if let Some(drain) = node.drain.as_mut().filter(|drain| drain.deadline_ns > 0) {
                drain.force_deadline_ns = self.now_ns.saturating_add(drain.deadline_ns);
                self.put_node(node);
            }
        }
    }

    pub(super) fn change_takeover(&mut self, change: impl FnOnce(&mut Takeover)) {
        if let Some(takeover) = &mut self.state.cluster.takeover {
            change(Arc::make_mut(takeover));
            self.dirty.push(RowKey::takeover());
            self.touch_table(Table::Nodes);
        }
    }

    fn saved_index(&self) -> u64 {
        self.state.takeover().map_or(0, |takeover| takeover.saved_index)
    }

    /// The index up to which the backup knows all versions of the job.
    fn known_index(&self, key: &JobKey) -> u64 {
        let earlier = self.state.takeover().and_then(|takeover| takeover.earlier_indexes.get(key));
        earlier.copied().unwrap_or_else(|| self.saved_index())
    }

    /// An index that a node has kept. It is from before the restore, even if a wrong clock has made it higher.
    fn before_restore(&self, index: u64) -> u64 {
        index.min(self.state.restored_index - 1).max(1)
    }
}
