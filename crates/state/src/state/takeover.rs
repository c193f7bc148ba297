//! What the servers may rely on after a restore. See `docs/internals/restore.md`.

use std::sync::Arc;

use model::injected_faults::{self, Bug};
use model::job::data::{Data, Store};
use model::takeover::Takeover;
use model::{DeploymentStatus, Evaluation, Job, JobKey, Node, TaskGroup, Trigger};

use super::State;
use crate::Rule;

impl State {
    /// `None` if no backup has been restored.
    pub fn takeover(&self) -> Option<&Takeover> {
        self.cluster.takeover.as_deref()
    }

    /// True from a restore until the nodes have said what they run, or their time is up.
    pub fn awaits_nodes(&self) -> bool {
        self.takeover().is_some_and(|takeover| takeover.awaits_nodes)
    }

    /// The nodes that have not sent their inventory and are not down.
    pub fn awaited_nodes(&self) -> impl Iterator<Item = &Arc<Node>> {
        self.nodes().filter(|node| node.is_awaited())
    }

    /// False while the servers wait for the nodes, unless an operator has given an order for the job since the restore.
    pub fn may_schedule(&self, key: &JobKey) -> bool {
        use Trigger::{AllocStop, JobDeregister, JobRegister, JobScaling, PeriodicJob};
        let is_order = |eval: &Arc<Evaluation>| {
            eval.create_index > self.restored_index
                && matches!(
                    eval.triggered_by,
                    JobRegister | JobDeregister | JobScaling | AllocStop | PeriodicJob
                )
        };
        !self.awaits_nodes() || self.evals_of_job(key).any(is_order)
    }

    /// True if the group gets no new allocation until more nodes have reported, or an operator runs its job.
    pub fn awaits_late_node(&self, job: &Job, group: &TaskGroup) -> bool {
        // An operator's order says which version may run, but only the nodes can say where its files are.
        let may_miss_files = self.awaits_nodes()
            && self.has_rule(Rule::FilesBindMembers)
            && group.kept_directories(0).next().is_some();
        (self.is_undecided(job) || may_miss_files)
            && may_meet_newer_data(job, group)
            && !injected_faults::is_active(Bug::LateNodeNotAwaited)
    }

    /// True if neither the nodes nor an operator have said yet which version may run on the job's data, if it has any.
    pub(crate) fn is_undecided(&self, job: &Job) -> bool {
        self.takeover().is_some_and(|takeover| match takeover.awaits_nodes {
            true => self.has_rule(Rule::DataAwaitsLateNodes) && !takeover.decided_jobs.contains(&job.key()),
            false => takeover.waiting_jobs.contains(&job.key()),
        })
    }

    /// True if the wait for the nodes is over, but not for [a group](State::awaits_late_node) of this job.
    pub fn waits_beyond_restore(&self, job: &Job) -> bool {
        !self.awaits_nodes() && !job.stop && self.is_undecided(job)
    }

    /// True if the backup's version must not replace a newer one unasked: it might not read the data that the newer one
    /// has written, or its own deployment had failed or was paused.
    pub fn needs_decision(&self, newer: &Job, saved: &Job) -> bool {
        let has_grown = |group: &TaskGroup| {
            saved.stop || saved.group(&group.name).is_none_or(|before| before.count < group.count)
        };
        let was_halted = !self.revisions(saved).changes_only_counts()
            && self.open_deployment(saved).is_some_and(|deployment| {
                matches!(deployment.status, DeploymentStatus::Failed | DeploymentStatus::Paused)
            });
        let mut at_risk =
            newer.task_groups.iter().filter(|group| was_halted || self.has_data(group)).peekable();
        at_risk.peek().is_some() && (at_risk.any(has_grown) || !newer.same_revision(saved))
    }

    /// True if a restore lets this job run on although its backup lacks it.
    pub fn spares_new_job(&self, job: &Job) -> bool {
        self.has_rule(Rule::NewJobsWithDataStay) && job.task_groups.iter().any(|group| self.has_data(group))
    }

    /// False after a restore, until the nodes and the plugin have said where its volumes are.
    pub fn knows_attachments(&self, plugin_id: &str) -> bool {
        self.takeover()
            .is_none_or(|takeover| !takeover.awaits_nodes && !takeover.unasked_plugins.contains(plugin_id))
    }

    /// True if all that happened before a backup is part of this state's past. Both have to be
    /// [marked with their clusters](State::saved_by).
    pub fn comes_after(&self, backup: &State) -> bool {
        let was_undone =
            |takeover: &Takeover| (takeover.saved_index + 1..self.restored_index).contains(&backup.index);
        backup.former_clusters.is_subset(&self.former_clusters)
            && backup.index <= self.index
            && !self.takeover().is_some_and(was_undone)
    }

    /// True if a node that the state lacks is asked for an inventory.
    pub fn asks_strangers(&self, now_ns: i64) -> bool {
        self.takeover()
            .is_some_and(|takeover| now_ns.saturating_sub(takeover.began_ns) < Takeover::STRANGERS_NS)
    }

    fn has_data(&self, group: &TaskGroup) -> bool {
        let is_of_container =
            |data: &Data<'_>| matches!(data.store, Store::HostPath { .. } | Store::NamedVolume { .. });
        group.data().iter().any(|data| !is_of_container(data) || self.has_rule(Rule::DataAwaitsLateNodes))
    }
}

/// True if a new allocation of the group could meet what a newer version has written on another node, or take its place.
pub(crate) fn may_meet_newer_data(job: &Job, group: &TaskGroup) -> bool {
    // A child has only one version, and a node gets no allocation of a system job before it has reported.
    let is_at_risk = |data: &Data<'_>| data.is_written && (!job.kind.runs_on_every_node() || data.travels());
    job.parent_id.is_empty() && !job.launches_children() && group.data().iter().any(is_at_risk)
}
