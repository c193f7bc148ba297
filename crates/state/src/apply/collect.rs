//! Garbage collection. The leader proposes candidates, and each is checked again here.

use std::collections::BTreeSet;

use model::id::{AllocId, DeploymentId, JobKey};
use model::{Deployment, DeploymentStatus, EvalStatus, Evaluation, JobStatus};

use super::Tx;
use crate::Rule;
use crate::command::Collect;
use crate::event::Event;
use crate::outcome::Outcome;
use crate::row::RowKey;
use crate::table::Table;

impl Tx<'_> {
    pub(super) fn collect(&mut self, tenure: u64, what: &Collect) -> Outcome {
        if let Err(refused) = self.holds_tenure(tenure) {
            return refused;
        }
        // A job that the backup has as finished may have been started again.
        if self.state.awaits_nodes() {
            return Outcome::Done;
        }
        if self.has_rule(Rule::CollectionKeepsWhatDecides) {
            what.jobs.iter().for_each(|key| self.empty_finished_job(key));
        }
        let needed = |id: &AllocId| {
            self.has_rule(Rule::CollectionKeepsWhatDecides)
                && self.state.alloc(*id).is_some_and(|alloc| self.state.needs_alloc(alloc))
        };
        let allocs: Vec<AllocId> = what.allocs.iter().copied().filter(|id| !needed(id)).collect();
        self.collect_allocs(&allocs);
        for &id in &what.evals {
            let done = self.state.eval(id).is_some_and(|eval| eval.terminal());
            if done && self.state.allocs_of_eval(id).next().is_none() {
                self.remove_eval(id);
            }
        }
        for &id in &what.deployments {
            let ended = self.state.deployment(id).is_some_and(|deployment| {
                match self.has_rule(Rule::CollectionKeepsWhatDecides) {
                    true => !self.state.needs_deployment(deployment),
                    false => !deployment.status.active(),
                }
            });
            if ended {
                self.remove_deployment(id);
            }
        }
        for key in &what.jobs {
            let tally = self.state.jobs.tally(key);
            let dead = self.state.job(key).filter(|job| job.status == JobStatus::Dead);
            let dead = dead.filter(|job| {
                !self.has_rule(Rule::CollectionKeepsWhatDecides) || self.state.is_finished(job)
            });
            if let Some(incarnation) = dead.map(|job| job.create_index)
                && (tally.allocs, tally.evals) == (0, 0)
            {
                self.purge_job(key, incarnation);
            }
        }
        for &id in &what.nodes {
            if self.state.node(id).is_some_and(|node| node.is_down())
                && self.state.allocs_of_node(id).next().is_none()
            {
                if let Some(node) = self.state.drop_node(id) {
                    self.tell_of_host_volumes(Some(&node), None);
                    self.events.push(Event::NodeRemoved(node));
                }
                self.dirty.push(RowKey::node(id));
                self.touch_table(Table::Nodes);
            }
        }
        Outcome::Done
    }

    /// A job's allocations go in the same command as the job. Left without them, it would run again.
    fn empty_finished_job(&mut self, key: &JobKey) {
        if !self.state.job(key).is_some_and(|job| self.state.is_finished(job)) {
            return;
        }
        self.remove_allocs_and_evals(key);
    }

    /// Removes the dead and the purged jobs of a namespace with all that belongs to them. A later namespace of that name
    /// may be another team's.
    pub(super) fn empty_namespace(&mut self, name: &str) {
        let keys = self.state.jobs.records.range(JobKey::new(name, "")..).map(|(key, _)| key);
        for key in keys.take_while(|key| key.namespace() == name).cloned().collect::<Vec<_>>() {
            if let Some(incarnation) = self.state.job(&key).map(|job| job.create_index) {
                self.purge_job(&key, incarnation);
            }
            // The leader forgets an evaluation or a deployment when it sees its end.
            for eval in
                self.state.evals_of_job(&key).filter(|eval| !eval.terminal()).cloned().collect::<Vec<_>>()
            {
                self.put_eval(Evaluation { status: EvalStatus::Canceled, ..(*eval).clone() });
            }
            for deployment in self.state.deployments_of_job(&key).cloned().collect::<Vec<_>>() {
                if deployment.status.active() {
                    self.put_deployment(Deployment {
                        status: DeploymentStatus::Cancelled,
                        ..(*deployment).clone()
                    });
                }
                self.remove_deployment(deployment.id);
            }
            self.remove_allocs_and_evals(&key);
        }
    }

    fn remove_deployment(&mut self, id: DeploymentId) {
        let Some(old) = self.state.deployments.remove(id) else { return };
        self.state.jobs.note_deployment(&old.job_key(), Some(&old), None);
        self.dirty.push(RowKey::deployment(&old));
        self.touch_table(Table::Deployments);
        self.events.push(Event::DeploymentRemoved(old));
    }

    fn remove_allocs_and_evals(&mut self, key: &JobKey) {
        let allocs: Vec<AllocId> = self.state.allocs_of_job(key).map(|alloc| alloc.id).collect();
        self.collect_allocs(&allocs);
        let evals: Vec<_> = self.state.evals_of_job(key).map(|eval| eval.id).collect();
        evals.into_iter().for_each(|id| self.remove_eval(id));
    }

    fn collect_allocs(&mut self, ids: &[AllocId]) {
        let mut versions = BTreeSet::new();
        for &id in ids {
            let Some(alloc) = self.state.alloc(id).filter(|alloc| alloc.client_status.terminal()).cloned()
            else {
                continue;
            };
            self.remove_services_of(id);
            self.state.drop_alloc(id);
            self.state.jobs.change(&alloc.job_key(), |record| record.tally.count_alloc(Some(&alloc), None));
            self.dirty.push(RowKey::alloc(&alloc));
            self.touch_table(Table::Allocs);
            self.touch_table_for_watchers(Table::AllocRemovals);
            versions.insert((alloc.job_key(), alloc.job_create_index, alloc.job_version));
            self.events.push(Event::AllocRemoved(alloc));
        }
        for (key, incarnation, version) in versions {
            match self.state.job(&key) {
                Some(job) if job.create_index == incarnation => self.prune_versions(&key),
                _ => self.remove_unused_version(&key, incarnation, version),
            }
        }
    }
}
