//! What the servers may rely on after a restore. See `docs/internals/restore.md`.

use std::sync::Arc;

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
        let mut at_risk = newer.task_groups.iter().filter(|group| was_halted || has_data(group)).peekable();
        at_risk.peek().is_some() && (at_risk.any(has_grown) || !newer.same_revision(saved))
    }

    /// True if a restore lets this job run on although its backup lacks it.
    pub fn spares_new_job(&self, job: &Job) -> bool {
        self.has_rule(Rule::NewJobsWithDataStay) && job.task_groups.iter().any(has_data)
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
    pub(crate) fn asks_strangers(&self, now_ns: i64) -> bool {
        self.takeover()
            .is_some_and(|takeover| now_ns.saturating_sub(takeover.began_ns) < Takeover::STRANGERS_NS)
    }
}

fn has_data(group: &TaskGroup) -> bool {
    !group.volumes.is_empty() || group.ephemeral_disk.sticky || group.ephemeral_disk.migrate
}
