//! The metrics kept for one task group: those of its first successful placement and those of its failures.

use model::{AllocMetric, Node, TaskGroup};

use super::Refused;
use super::metric::{add_wanted, count_filtered};

#[derive(Default)]
pub(super) struct GroupMetrics {
    first_placement: Option<AllocMetric>,
    placed_any: bool,
    failure: Option<(AllocMetric, Refused)>,
    /// Infeasible nodes of a system job. They count as a failure only if the group was placed nowhere.
    filtered_nodes: Option<AllocMetric>,
}

impl GroupMetrics {
    /// Records a placement. `metric` is called only for the group's first one.
    pub(super) fn record_placement(&mut self, metric: impl FnOnce() -> Option<AllocMetric>) {
        if !self.placed_any {
            self.first_placement = metric();
            self.placed_any = true;
        }
    }

    /// Adds one more failure to an earlier one and returns its cause; `None` if there was no earlier one.
    pub(super) fn coalesce_failure(&mut self, group: &TaskGroup) -> Option<Refused> {
        let (metric, refused) = self.failure.as_mut()?;
        metric.coalesced_failures += 1;
        add_wanted(metric, group);
        Some(*refused)
    }

    /// Keeps the metric of the first failure and only counts later ones.
    pub(super) fn record_failure(
        &mut self,
        group: &TaskGroup,
        metric: AllocMetric,
        refused: Refused,
    ) -> Refused {
        if self.coalesce_failure(group).is_none() {
            self.failure = Some((metric, refused));
        }
        refused
    }

    pub(super) fn record_filtered_node(&mut self, node: &Node, reason: String) {
        let metric = self.filtered_nodes.get_or_insert_default();
        metric.nodes_evaluated += 1;
        count_filtered(metric, node, reason, 1);
    }

    pub(super) fn take_first_placement(&mut self) -> Option<AllocMetric> {
        self.first_placement.take()
    }

    pub(super) fn take_failure(&mut self) -> Option<AllocMetric> {
        let filtered = self.filtered_nodes.take().filter(|_| !self.placed_any);
        self.failure.take().map(|(metric, _)| metric).or(filtered)
    }
}
