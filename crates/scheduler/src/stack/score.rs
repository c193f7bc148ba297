//! Combines the rules of `rank` into the score of a candidate.

use std::collections::BTreeMap;

use model::id::NodeId;
use model::injected_faults::{self, Bug};
use model::metric::NodeScore;
use model::operator::SchedulerAlgorithm;
use model::resources::fit::ResourceAmount;

use super::cluster_view::ClusterView;
use super::feasible_nodes::FeasibleNodes;
use super::ranking::{Best, LocalScore, Ranking, RankingBuilder};
use super::reasons::Exhaustion;
use crate::rank::{RESCHEDULE_PENALTY, anti_affinity, binpack, part};

/// Number of nodes whose scores appear in an allocation's metrics.
const SCORES_MAX: usize = 5;

pub(super) struct Scorer<'s, 'a> {
    cluster: &'s ClusterView<'a>,
    nodes: &'s FeasibleNodes<'a>,
}

impl<'s, 'a> Scorer<'s, 'a> {
    pub(super) fn new(cluster: &'s ClusterView<'a>, nodes: &'s FeasibleNodes<'a>) -> Self {
        Scorer { cluster, nodes }
    }

    /// Ranks the candidates that have enough capacity and counts those that do not.
    pub(super) fn rank(&self) -> (Ranking, Exhaustion) {
        let candidates = self.nodes.candidates();
        let mut exhaustion = Exhaustion::new(self.cluster.classes().len());
        let mut ranking = RankingBuilder::default();
        for (at, candidate) in candidates.iter().enumerate() {
            if candidates.has_capacity(at) && !candidate.occupied {
                ranking.add(candidate, at, self.local_with(at, binpack::at_most));
            } else if !candidate.occupied {
                exhaustion.count(candidate.class(), candidate.free, candidates.ask(at));
            }
        }
        (ranking.build(), exhaustion)
    }

    pub(super) fn take_best(&self, ranking: &mut Ranking, avoid: &[NodeId]) -> Option<Best> {
        ranking.take(self.nodes.candidates(), self.nodes.attribute_groups(), avoid, &|at| self.local(at))
    }

    pub(super) fn local(&self, at: usize) -> LocalScore {
        self.local_with(at, binpack::score)
    }

    /// The scores of the chosen node and of the next best ones, which stay in the ranking.
    pub(super) fn top_scores(
        &self,
        ranking: &mut Ranking,
        chosen: usize,
        avoid: &[NodeId],
    ) -> Vec<NodeScore> {
        let mut scores = vec![self.explain(chosen, avoid)];
        let others: Vec<Best> = (1..SCORES_MAX).map_while(|_| self.take_best(ranking, avoid)).collect();
        for other in others {
            scores.push(self.explain(other.at, avoid));
            ranking.put_back(other);
        }
        scores
    }

    /// The parts of a candidate's score, under Nomad's names.
    pub(super) fn explain(&self, at: usize, avoid: &[NodeId]) -> NodeScore {
        let candidate = &self.nodes.candidates()[at];
        let free = candidate.free.minus(self.nodes.candidates().ask(at));
        let fit = binpack::score(self.cluster.settings().algorithm, candidate.capacity(), free);
        let colocation = anti_affinity::score(candidate.colocated, self.nodes.group().count).unwrap_or(0.0);
        let penalty = if avoid.contains(&candidate.id) { RESCHEDULE_PENALTY } else { 0.0 };
        let spread = self.nodes.attribute_groups().spread_score(candidate.attribute_group());
        let mut scores: BTreeMap<String, f64> = [
            (part::FIT, fit),
            (part::ANTI_AFFINITY, colocation),
            (part::RESCHEDULE, penalty),
            (part::AFFINITY, candidate.affinity),
        ]
        .map(|(name, part)| (name.to_owned(), part))
        .into();
        if self.nodes.attribute_groups().has_spreads() {
            scores.insert(part::SPREAD.to_owned(), spread);
        }
        if let Some(score) = self.device_score(candidate.id) {
            scores.insert(part::DEVICES.to_owned(), score);
        }
        let norm_score = self.local(at).mean_with(&[spread, penalty]);
        NodeScore { node_id: candidate.id.text(), scores, norm_score }
    }

    fn local_with(
        &self,
        at: usize,
        fit: impl Fn(SchedulerAlgorithm, ResourceAmount, ResourceAmount) -> f64,
    ) -> LocalScore {
        let candidate = &self.nodes.candidates()[at];
        let free = candidate.free.minus(self.nodes.candidates().ask(at));
        let sum = fit(self.cluster.settings().algorithm, candidate.capacity(), free);
        let mut score = LocalScore { sum, parts: 1 };
        let mut add = |part: f64| {
            score.sum += part;
            score.parts += 1;
        };
        if let Some(penalty) = anti_affinity::score(candidate.colocated, self.nodes.group().count) {
            add(penalty);
        }
        // A node that meets no affinity has this part too. Otherwise a weak match would lower the mean.
        let is_planted = injected_faults::is_active(Bug::WeakAffinityRepels) && candidate.affinity == 0.0;
        if self.nodes.has_affinities() && !is_planted {
            add(candidate.affinity);
        }
        if let Some(part) = self.device_score(candidate.id) {
            add(part);
        }
        score
    }

    fn device_score(&self, node: NodeId) -> Option<f64> {
        let devices = self.nodes.checker().devices();
        if !devices.has_affinities() {
            return None;
        }
        devices.choose(self.cluster.state().node(node)?, &self.cluster.used(node)).ok()?.score
    }
}
