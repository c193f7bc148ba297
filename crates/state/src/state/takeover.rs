//! What the servers may rely on after a restore. See `docs/design/restore.md`.

use std::sync::Arc;

use model::takeover::Takeover;
use model::{Evaluation, JobKey, Node, Trigger};

use super::State;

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

    /// False after a restore, until the nodes and the plugin have said where its volumes are.
    pub fn knows_attachments(&self, plugin_id: &str) -> bool {
        self.takeover().is_none_or(|own| !own.awaits_nodes && !own.unasked_plugins.contains(plugin_id))
    }

    /// True if all that happened before a backup is part of this state's past. Both have to be
    /// [marked with their clusters](State::saved_by).
    pub fn comes_after(&self, backup: &State) -> bool {
        let was_undone = |own: &Takeover| (own.saved_index + 1..self.restored_index).contains(&backup.index);
        backup.former_clusters.is_subset(&self.former_clusters)
            && backup.index <= self.index
            && !self.takeover().is_some_and(was_undone)
    }

    /// True if a node that the state lacks is asked for an inventory.
    pub(crate) fn asks_strangers(&self, now_ns: i64) -> bool {
        self.takeover().is_some_and(|own| now_ns.saturating_sub(own.began_ns) < Takeover::STRANGERS_NS)
    }
}
