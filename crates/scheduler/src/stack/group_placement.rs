//! Places the allocations of one task group: on the best node, on a given node, or where their volumes are.
//! Each search falls back to preemption.

use model::id::NodeId;
use model::resources::Assigned;
use model::{AllocMetric, Allocation, Node, TaskGroup};

use super::candidates::find_class;
use super::cluster_view::ClusterView;
use super::csi_volumes::UNSCHEDULABLE;
use super::feasible_nodes::FeasibleNodes;
use super::group_metrics::GroupMetrics;
use super::metric::{add_wanted, count_exhausted, count_filtered};
use super::preemption::{self, PreemptionQueue};
use super::ranking::Ranking;
use super::reasons::{self, Exhaustion};
use super::score::Scorer;
use super::volumes::{VolumeRules, Wanted};
use super::{Choice, PlacementHints, Refused};
use crate::feasible::waits::AWAITS_LATE_NODE;
use crate::rank::{part, preempt};

/// Number of nodes whose scores appear in an allocation's metrics.
const SCORES_MAX: usize = 5;
/// With fewer nodes than this for each allocation to place, listing all at once is quicker. Each placement may list a
/// block, and that takes several times as long for each node.
const NODES_PER_PLACEMENT: usize = 512;

pub(super) struct GroupPlacement<'a> {
    nodes: FeasibleNodes<'a>,
    volumes: Option<VolumeRules<'a>>,
    /// Built by the first search over all nodes.
    ranking: Option<(Ranking, Exhaustion)>,
    /// Built by the first search over all nodes that needs preemption.
    preemption: Option<PreemptionQueue>,
    metrics: GroupMetrics,
}

impl<'a> GroupPlacement<'a> {
    pub(super) fn new(cluster: &ClusterView<'a>, group: &'a TaskGroup, placements: usize) -> Self {
        let volumes = VolumeRules::of(cluster, group);
        // With volumes, each search reads all candidates in their order.
        let lists_all = volumes.is_some() || cluster.node_count() / NODES_PER_PLACEMENT < placements;
        let nodes = FeasibleNodes::new(cluster, group, lists_all);
        GroupPlacement { nodes, volumes, ranking: None, preemption: None, metrics: GroupMetrics::default() }
    }

    pub(super) fn group(&self) -> &'a TaskGroup {
        self.nodes.group()
    }

    pub(super) fn nodes(&mut self) -> &mut FeasibleNodes<'a> {
        &mut self.nodes
    }

    pub(super) fn metrics(&mut self) -> &mut GroupMetrics {
        &mut self.metrics
    }

    pub(super) fn select(
        &mut self,
        cluster: &mut ClusterView<'a>,
        hints: &PlacementHints,
    ) -> Result<Choice, Refused> {
        let choice = match hints.only {
            Some(node) => self.select_on(cluster, node),
            None if self.volumes.is_some() => self.select_by_volumes(cluster, hints),
            None => self.select_among_all(cluster, hints),
        }?;
        if self.volumes.is_some() {
            cluster.mount_volumes(choice.node_id, self.group(), hints.index);
        }
        Ok(choice)
    }

    pub(super) fn is_excluded(
        &mut self,
        cluster: &ClusterView<'a>,
        id: NodeId,
        hints: &PlacementHints,
    ) -> bool {
        self.nodes.find(cluster, id).is_some_and(|at| self.nodes.excluded_by_siblings(at))
            || self.volumes.as_ref().zip(cluster.state().node(id)).is_some_and(|(rules, node)| {
                rules.wanted(cluster, hints).reason_against(cluster, node).is_some()
            })
    }

    fn select_among_all(
        &mut self,
        cluster: &mut ClusterView<'a>,
        hints: &PlacementHints,
    ) -> Result<Choice, Refused> {
        // After one failure, another search would fail for the same reasons.
        if let Some(refused) = self.metrics.coalesce_failure(self.nodes.group()) {
            return Err(refused);
        }
        if let Some(at) = hints.prefer.and_then(|node| self.nodes.find(cluster, node))
            && !self.nodes.excluded_by_siblings(at)
            && let Some(given) = self.nodes.try_fit(cluster, at)
        {
            self.metrics.record_placement(|| None);
            return Ok(self.commit(cluster, at, given, &[]));
        }
        if let Some(choice) =
            self.select_best(cluster, &hints.avoid).or_else(|| self.preempt_on_best(cluster))
        {
            return Ok(choice);
        }
        let metric = reasons::after_failure(cluster, &mut self.nodes);
        let refused = if metric.nodes_exhausted > 0 { Refused::Exhausted } else { Refused::Filtered };
        Err(self.metrics.record_failure(self.nodes.group(), metric, refused))
    }

    fn select_best(&mut self, cluster: &mut ClusterView<'a>, avoid: &[NodeId]) -> Option<Choice> {
        let (ranking, exhaustion) = self.ranking.get_or_insert_with(|| Ranking::new(cluster, &self.nodes));
        let (at, given) = loop {
            let at = ranking.take(cluster, &mut self.nodes, avoid)?.at;
            match self.nodes.try_fit(cluster, at) {
                Some(given) => break (at, given),
                // Only preemption frees capacity while a group is placed, so the node is not tried again.
                None => self.nodes.mark_exhausted(at),
            }
        };
        self.metrics.record_placement(|| {
            let next: Vec<_> =
                (1..SCORES_MAX).map_while(|_| ranking.take(cluster, &mut self.nodes, avoid)).collect();
            next.iter().for_each(|best| ranking.put_back(*best));
            let best = std::iter::once(at).chain(next.iter().map(|best| best.at));
            let scores = best.map(|at| Scorer::new(cluster, &self.nodes).explain(at, avoid)).collect();
            Some(AllocMetric { scores, ..reasons::after_success(cluster, &self.nodes, exhaustion) })
        });
        Some(self.commit(cluster, at, given, &[]))
    }

    /// Places an allocation of a system job on its node.
    fn select_on(&mut self, cluster: &mut ClusterView<'a>, id: NodeId) -> Result<Choice, Refused> {
        let node = cluster.state().node(id).ok_or(Refused::Filtered)?;
        let class = find_class(cluster.classes(), node).ok_or(Refused::Filtered)?;
        let found = self.nodes.find_node(cluster, node);
        let nodes = &self.nodes;
        let reason = match found {
            Some(at) => {
                let wanted =
                    self.volumes.as_ref().map(|rules| rules.wanted(cluster, &PlacementHints::default()));
                self.reason_against(cluster, at, node, wanted.as_ref())
            }
            None => {
                nodes.reason_against_class(class).cloned().or_else(|| nodes.checker().reason_against(node))
            }
        };
        let (Some(at), None) = (found, &reason) else {
            let reason = reason.unwrap_or_default();
            // These say nothing against the node, so the job still lacks its allocation there.
            let is_wait = reason == AWAITS_LATE_NODE || reason.ends_with(UNSCHEDULABLE);
            self.metrics.record_filtered_node(node, reason);
            return Err(if is_wait { Refused::Exhausted } else { Refused::Filtered });
        };
        let assigned = nodes.assign(at, node, &cluster.used(id));
        match assigned {
            Ok(given) => {
                self.metrics.record_placement(|| {
                    let scores = vec![Scorer::new(cluster, nodes).explain(at, &[])];
                    Some(AllocMetric { nodes_evaluated: 1, scores, ..cluster.base_metric() })
                });
                Ok(self.commit(cluster, at, given, &[]))
            }
            Err(dimension) => self.preempt_on(cluster, at).ok_or_else(|| {
                let group = self.group();
                if self.metrics.coalesce_failure(group).is_some() {
                    return Refused::Exhausted;
                }
                let mut metric = AllocMetric { nodes_evaluated: 1, ..cluster.base_metric() };
                count_exhausted(&mut metric, node, dimension.to_string(), 1);
                add_wanted(&mut metric, group);
                self.metrics.record_failure(group, metric, Refused::Exhausted)
            }),
        }
    }

    /// Checks every candidate instead of using the ranking, because each allocation may need different nodes.
    fn select_by_volumes(
        &mut self,
        cluster: &mut ClusterView<'a>,
        hints: &PlacementHints,
    ) -> Result<Choice, Refused> {
        let (mut fitting, mut full, mut filtered) = (Vec::new(), Vec::new(), Vec::new());
        let wanted = self.volumes.as_ref().map(|rules| rules.wanted(cluster, hints));
        if let Some(home) = wanted.as_ref().and_then(Wanted::home).and_then(|id| cluster.state().node(id))
            && let Some(at) = self.nodes.find(cluster, home.id)
            && self.reason_against(cluster, at, home, wanted.as_ref()).is_none()
            && let Some(given) = self.nodes.try_fit(cluster, at)
        {
            self.metrics.record_placement(|| None);
            return Ok(self.commit(cluster, at, given, &[]));
        }
        for (at, candidate) in self.nodes.candidates().iter().enumerate() {
            let Some(node) = cluster.state().node(candidate.id) else { continue };
            if let Some(reason) = self.reason_against(cluster, at, node, wanted.as_ref()) {
                filtered.push((node, reason));
                continue;
            }
            match self.nodes.assign(at, node, &cluster.used(node.id)) {
                Ok(given) => {
                    let score = Scorer::new(cluster, &self.nodes).explain(at, &hints.avoid);
                    let need = self.nodes.attribute_groups().spread_need(candidate.attribute_group());
                    let rank = (
                        hints.prefer == Some(node.id),
                        !hints.avoid.contains(&node.id),
                        wanted.as_ref().is_some_and(|wanted| wanted.has_own_volume_on(node)),
                        need,
                        score.norm_score,
                    );
                    fitting.push((rank, score, at, given));
                }
                Err(dimension) => full.push((at, node, dimension)),
            }
        }
        // Only a group's first success and its first failure are described.
        let describe = |mut metric: AllocMetric| {
            filtered.into_iter().for_each(|(node, reason)| count_filtered(&mut metric, node, reason, 1));
            full.iter().for_each(|(_, node, lack)| count_exhausted(&mut metric, node, lack.to_string(), 1));
            metric
        };
        let best = fitting.into_iter().reduce(|best, next| if next.0 >= best.0 { next } else { best });
        if let Some((_, score, at, given)) = best {
            self.metrics.record_placement(|| {
                Some(AllocMetric { scores: vec![score], ..describe(self.nodes.metric()) })
            });
            return Ok(self.commit(cluster, at, given, &[]));
        }
        if let Some(choice) = full.iter().find_map(|(at, ..)| self.preempt_on(cluster, *at)) {
            return Ok(choice);
        }
        let refused = if full.is_empty() { Refused::Filtered } else { Refused::Exhausted };
        if self.metrics.coalesce_failure(self.nodes.group()).is_some() {
            return Err(refused);
        }
        let mut metric = describe(self.nodes.metric());
        add_wanted(&mut metric, self.group());
        Err(self.metrics.record_failure(self.nodes.group(), metric, refused))
    }

    fn reason_against(
        &self,
        cluster: &ClusterView<'a>,
        at: usize,
        node: &Node,
        wanted: Option<&Wanted<'a>>,
    ) -> Option<String> {
        self.nodes.exclusion_reason(at).or_else(|| wanted?.reason_against(cluster, node))
    }

    fn preempt_on_best(&mut self, cluster: &mut ClusterView<'a>) -> Option<Choice> {
        if !cluster.settings().preempts {
            return None;
        }
        loop {
            let at = self
                .preemption
                .get_or_insert_with(|| PreemptionQueue::new(cluster, &mut self.nodes))
                .pop()?;
            // Placements since the queue was built may have ruled the node out.
            if let Some(choice) = self.preempt_on(cluster, at) {
                if let Some(queue) = &mut self.preemption {
                    queue.requeue(cluster, &self.nodes, at);
                }
                return Some(choice);
            }
        }
    }

    fn preempt_on(&mut self, cluster: &mut ClusterView<'a>, at: usize) -> Option<Choice> {
        if !cluster.settings().preempts {
            return None;
        }
        let victims = preemption::victims(cluster, &self.nodes, at)?;
        let node = cluster.state().node(self.nodes.candidates()[at].id)?;
        let mut used = cluster.used(node.id).into_owned();
        victims.iter().for_each(|alloc| used.remove(&alloc.resources));
        let given = self.nodes.assign(at, node, &used).ok()?;
        self.metrics.record_placement(|| {
            let mut score = Scorer::new(cluster, &self.nodes).explain(at, &[]);
            score.scores.insert(part::PREEMPTION.to_owned(), preempt::score(&victims));
            Some(AllocMetric { scores: vec![score], ..reasons::after_failure(cluster, &mut self.nodes) })
        });
        Some(self.commit(cluster, at, given, &victims))
    }

    /// Reserves the resources on the chosen node and ranks the node again.
    fn commit(
        &mut self,
        cluster: &mut ClusterView<'a>,
        at: usize,
        given: Assigned,
        preempted: &[&Allocation],
    ) -> Choice {
        let node_id = self.nodes.candidates()[at].id;
        let used = cluster.place(node_id, self.group(), &given, preempted);
        let may_fit_more = self.nodes.place(at, used, !preempted.is_empty());
        if may_fit_more && let Some((ranking, _)) = &mut self.ranking {
            ranking.put(cluster, &self.nodes, at);
        }
        Choice { node_id, given, preempted: preempted.iter().map(|alloc| alloc.id).collect() }
    }
}
