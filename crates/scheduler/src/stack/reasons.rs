//! Counts the candidates that cannot take an allocation, by reason, for the placement metrics.

use std::collections::BTreeMap;

use model::AllocMetric;
use model::resources::fit::{Dimension, ResourceAmount};

use super::candidates::NodeClass;
use super::cluster_view::ClusterView;
use super::feasible_nodes::FeasibleNodes;
use super::metric::{add_wanted, count_exhausted, count_filtered};
use crate::feasible::distinct::DISTINCT_HOSTS;

/// Checks every node in full, after a search has found none.
pub(super) fn after_failure(cluster: &ClusterView<'_>, nodes: &mut FeasibleNodes<'_>) -> AllocMetric {
    let (classes, needs_assignment) = (cluster.classes(), nodes.needs_assignment());
    if needs_assignment || !nodes.attribute_groups().is_empty() {
        nodes.list_all();
    }
    let mut exhausted: BTreeMap<(usize, String), u64> = BTreeMap::new();
    let mut filtered: BTreeMap<(usize, String), u64> = BTreeMap::new();
    let mut exhaustion = nodes.unlisted().exhaustion();
    for (at, candidate) in nodes.candidates().iter().enumerate() {
        if let Some(reason) = nodes.exclusion_reason(at) {
            *filtered.entry((candidate.class(), reason)).or_default() += 1;
        } else if !needs_assignment {
            exhaustion.count(candidate.class(), candidate.free, nodes.candidates().ask(at), 1);
        } else if let Some(node) = cluster.state().node(candidate.id)
            && let Err(dimension) = nodes.assign(at, node, &cluster.used(node.id))
        {
            *exhausted.entry((candidate.class(), dimension.to_string())).or_default() += 1;
        }
    }
    let mut metric = nodes.metric();
    for ((class, reason), count) in filtered {
        count_filtered(&mut metric, classes[class].node, reason, count);
    }
    for ((class, dimension), count) in exhausted {
        count_exhausted(&mut metric, classes[class].node, dimension, count);
    }
    exhaustion.add_to(&mut metric, classes);
    add_wanted(&mut metric, nodes.group());
    metric
}

/// Counts only the reasons that ranking has already found: `distinct_hosts`, CPU, memory and disk.
pub(super) fn after_success(
    cluster: &ClusterView<'_>,
    nodes: &FeasibleNodes<'_>,
    exhaustion: &Exhaustion,
) -> AllocMetric {
    let (mut metric, classes) = (nodes.metric(), cluster.classes());
    if nodes.has_distinct_hosts() {
        for candidate in nodes.candidates().iter().filter(|candidate| candidate.occupied) {
            count_filtered(&mut metric, classes[candidate.class()].node, DISTINCT_HOSTS.to_owned(), 1);
        }
    }
    exhaustion.add_to(&mut metric, classes);
    metric
}

/// How many nodes of each class lack CPU, memory and disk.
#[derive(Clone, Default)]
pub(super) struct Exhaustion(Vec<[i64; 3]>);

impl Exhaustion {
    const NAMES: [&'static str; 3] = ["cpu", "memory", "disk"];

    /// Counts this many nodes that have this much `free`, if that is too little. A negative number takes them back.
    pub(super) fn count(&mut self, class: usize, free: ResourceAmount, ask: ResourceAmount, nodes: i64) {
        let dimension = match free.lacking(ask) {
            Some(Dimension::Cpu) => 0,
            Some(Dimension::Memory) => 1,
            Some(_) => 2,
            None => return,
        };
        self.0.resize(self.0.len().max(class + 1), [0; 3]);
        self.0[class][dimension] += nodes;
    }

    fn add_to(&self, metric: &mut AllocMetric, classes: &[NodeClass<'_>]) {
        for (class, counts) in classes.iter().zip(&self.0) {
            for (name, &nodes) in Self::NAMES.iter().zip(counts).filter(|(_, nodes)| **nodes > 0) {
                count_exhausted(metric, class.node, (*name).to_owned(), nodes.unsigned_abs());
            }
        }
    }
}
