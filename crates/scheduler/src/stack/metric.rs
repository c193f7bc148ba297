//! Updates the counters of an `AllocMetric`.

use model::metric::Exhausted;
use model::{AllocMetric, Node, TaskGroup};

/// Counts infeasible nodes of one class.
pub(super) fn count_filtered(metric: &mut AllocMetric, node: &Node, reason: String, nodes: u64) {
    metric.nodes_filtered += nodes;
    *metric.constraint_filtered.entry(reason).or_default() += nodes;
    if !node.node_class.is_empty() {
        *metric.class_filtered.entry(node.node_class.clone()).or_default() += nodes;
    }
}

/// Counts feasible nodes of one class that lack capacity.
pub(super) fn count_exhausted(metric: &mut AllocMetric, node: &Node, dimension: String, nodes: u64) {
    metric.nodes_exhausted += nodes;
    *metric.dimension_exhausted.entry(dimension).or_default() += nodes;
    if !node.node_class.is_empty() {
        *metric.class_exhausted.entry(node.node_class.clone()).or_default() += nodes;
    }
}

/// Adds one allocation's CPU and memory to `resources_exhausted`, for the dimensions that ran out. As in Nomad, tasks
/// are listed even when another dimension ran out.
pub(super) fn add_wanted(metric: &mut AllocMetric, group: &TaskGroup) {
    if metric.dimension_exhausted.is_empty() {
        return;
    }
    let ran_out = |dimension: &str| metric.dimension_exhausted.contains_key(dimension);
    let (cpu, memory) = (ran_out("cpu"), ran_out("memory"));
    for task in &group.tasks {
        let wanted: &mut Exhausted = metric.resources_exhausted.entry(task.name.clone()).or_default();
        wanted.cpu += if cpu { task.resources.cpu } else { 0 };
        wanted.memory_mb += if memory { task.resources.memory_mb } else { 0 };
    }
}
