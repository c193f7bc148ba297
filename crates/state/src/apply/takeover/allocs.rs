//! Makes the rows of a node's allocations agree with its inventory.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::alloc::Leaving;
use model::job::defaults::ALL_NODE_POOL;
use model::takeover::{Found, Stopped, Takeover};
use model::{AllocId, Allocation, ClientStatus, DesiredStatus, Job, JobKey, Node, NodeId};
use sorting::Inserted;

use crate::Rule;
use crate::apply::Tx;

impl Tx<'_> {
    /// Ends the allocations that the backup has on the node, and the node has not.
    pub(super) fn end_absent(&mut self, node: NodeId, present: &BTreeSet<AllocId>) {
        let absent =
            self.state.allocs_of_node(node).filter(|alloc| alloc.occupies() && !present.contains(&alloc.id));
        for mut alloc in absent.map(|alloc| Allocation::clone(alloc)).collect::<Vec<_>>() {
            self.give_up(&mut alloc, "alloc was no longer on its node after a restore");
            // It has unmounted its volumes, which a lost one has not.
            self.put_alloc(Allocation { client_status: ClientStatus::Complete, ..alloc }, false);
        }
    }

    /// `job` is the version that the node has for the allocation.
    pub(super) fn take_over(&mut self, node: &Node, found: &Found, job: &Job) {
        let stored = self.state.alloc(found.alloc.id).cloned();
        // A node that the servers have forgotten since is asked for its inventory again.
        let is_since_restore =
            (self.state.restored_index + 1..self.index).contains(&found.alloc.create_index);
        let mut alloc = match &stored {
            None if is_since_restore && self.has_rule(Rule::CollectedWorkStaysAway) => return,
            Some(own) if own.node_id != node.id || own.job_key() != job.key() => return,
            Some(own) if own.alloc_modify_index >= found.alloc.alloc_modify_index => {
                // The servers may have given it up before they heard of its update in place.
                let is_newer = own.job.job_modify_index < self.before_restore(job.job_modify_index);
                if is_newer && self.has_rule(Rule::LateVersionsCount) {
                    self.version_for(found, job);
                }
                let mut alloc = Allocation::clone(own);
                // Its node has it, so the former servers have stopped withholding it.
                if !alloc.awaits.is_empty() && self.has_rule(Rule::FoundAllocsAreNotWithheld) {
                    (alloc.awaits, alloc.client_description) = Default::default();
                }
                alloc
            }
            _ => match self.as_node_has_it(node, found, job, stored.as_deref()) {
                Some(alloc) => alloc,
                None => return,
            },
        };
        if let Some(report) = &found.report {
            alloc = self.reported(&alloc, report);
        }
        if stored.is_none() && found.alloc.create_index > self.saved_index() {
            self.claim_own_volumes_again(node, &alloc);
        }
        if stored.as_ref().is_none_or(|stored| stored.terminal()) && !alloc.terminal()
            || stored.is_none() && alloc.awaits_rescheduling()
        {
            // The node may be about to make them, or a task has written to them before it failed.
            let brought =
                alloc.group().into_iter().flat_map(|group| group.own_volumes(alloc.index().unwrap_or(0)));
            self.claim_own_volumes(&alloc, brought);
        }
        if !alloc.terminal() && stored.as_ref().is_none_or(|stored| stored.terminal()) {
            self.make_room_for(node, &mut alloc);
        }
        if let Some(services) =
            found.report.as_ref().and_then(|report| report.services.as_ref()).filter(|_| alloc.occupies())
        {
            self.set_services(&alloc, services);
        }
        if stored.as_ref().is_none_or(|stored| stored.deployment_id != alloc.deployment_id) {
            self.count_placed(&alloc);
        }
        if stored.as_ref().is_none_or(|stored| {
            stored.terminal() && !alloc.terminal() || stored.job_version != alloc.job_version
        }) {
            self.pin_found(&alloc);
        }
        if stored.as_deref() != Some(&alloc) {
            self.put_alloc(alloc, false);
        }
    }

    /// The row for an allocation of which the node knows more than the backup. `None` if it gets none, so that its agent
    /// removes it.
    fn as_node_has_it(
        &mut self,
        node: &Node,
        found: &Found,
        job: &Job,
        stored: Option<&Allocation>,
    ) -> Option<Allocation> {
        let pool = self.state.job(&job.key()).map_or(&job.node_pool, |current| &current.node_pool);
        // With a row, the node would get the secrets of a job in another pool.
        if stored.is_none() && ![ALL_NODE_POOL, &node.node_pool].contains(&pool.as_str()) {
            self.list_as_stopped(node, found.goes_on().then_some(&found.alloc)?);
            return None;
        }
        job.group(&found.alloc.task_group)?;
        let job = self.version_for(found, job);
        let mut alloc = Allocation {
            node_id: node.id,
            job_create_index: job.create_index,
            job_version: job.version,
            job,
            resources: stored.unwrap_or(&found.alloc).resources.clone(),
            awaits: Default::default(),
            follow_up_eval: Default::default(),
            create_index: self.before_restore(stored.unwrap_or(&found.alloc).create_index),
            alloc_modify_index: self.before_restore(found.alloc.alloc_modify_index),
            ..found.alloc.clone()
        };
        // Servers of the previous release would drop this.
        alloc.files.take_if(|_| !self.has_rule(Rule::FilesBindMembers));
        // The canary of a later deployment may have been promoted, so it competes for its name. A stop would have told its
        // node of that promotion, so the files of a stopped canary are not the member's.
        let is_stopped = alloc.desired_status != DesiredStatus::Run && self.has_rule(Rule::FilesBindMembers);
        if let Some(status) = &mut alloc.deployment_status {
            status.canary &= is_stopped || self.state.deployment(alloc.deployment_id).is_some();
        }
        Some(alloc)
    }

    /// Accounts for a running allocation that the backup does not have as running.
    fn make_room_for(&mut self, node: &Node, alloc: &mut Allocation) {
        let fits = |leaving: &BTreeSet<AllocId>| {
            self.state.node_takes(node, leaving, [&alloc.resources].into_iter()).is_ok()
        };
        let stopping = || {
            self.state
                .allocs_of_node(node.id)
                .filter(|alloc| alloc.terminal())
                .map(|alloc| alloc.id)
                .inserted()
        };
        if !fits(&BTreeSet::new()) && !fits(&stopping()) {
            self.give_up(alloc, "alloc did not fit its node after a restore");
        }
        let is_wanted = |job: &Arc<Job>| job.create_index == alloc.job_create_index && !job.stop;
        if alloc.terminal() || !self.state.job(&alloc.job_key()).is_some_and(is_wanted) {
            return self.list_as_stopped(node, alloc);
        }
        self.change_takeover(|takeover| takeover.taken_over += 1);
        let volumes =
            alloc.group().into_iter().flat_map(|group| group.host_volumes(alloc.index().unwrap_or(0)));
        let sticky: Vec<_> = volumes.filter(|(_, request)| request.sticky).map(|(name, _)| name).collect();
        self.drop_claims_elsewhere(alloc, &sticky);
        self.claim_volumes(alloc, sticky.into_iter());
    }

    fn list_as_stopped(&mut self, node: &Node, alloc: &Allocation) {
        let Allocation { id, name, namespace, job_id, .. } = alloc.clone();
        self.change_takeover(|takeover| {
            takeover.stopped += 1;
            takeover.stopped_list.push(Stopped { id, name, namespace, job_id, node_name: node.name.clone() });
            takeover.stopped_list.truncate(Takeover::LISTED_MAX);
        });
    }

    /// Stops an allocation so that the scheduler replaces it, unless it has been stopped already.
    pub(super) fn give_up(&self, alloc: &mut Allocation, description: &str) {
        if alloc.desired_status == DesiredStatus::Run {
            let is_done = alloc.has_done_its_work() && self.has_rule(Rule::GivenUpWorkStaysFinished);
            self.note_leaving(alloc, if is_done { Leaving::Finished } else { Leaving::Lost });
            (alloc.desired_status, alloc.desired_description) = (DesiredStatus::Stop, description.into());
            alloc.modify_time_ns = self.now_ns;
        }
    }

    /// A node learns its allocation's predecessor, but not its successor.
    pub(super) fn link_successors(&mut self, key: &JobKey) {
        let links: Vec<_> =
            self.state.allocs_of_job(key).map(|alloc| (alloc.previous_allocation, alloc.id)).collect();
        for (previous, next_allocation) in links {
            if let Some(previous) =
                self.state.alloc(previous).filter(|previous| previous.next_allocation.is_nil())
            {
                self.put_alloc(Allocation { next_allocation, ..Allocation::clone(previous) }, false);
            }
        }
    }
}
