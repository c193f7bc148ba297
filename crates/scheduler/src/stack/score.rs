//! Combines the rules of `rank` into the score of a candidate.

use std::collections::BTreeMap;

use model::id::NodeId;
use model::injected_faults::{self, Bug};
use model::metric::NodeScore;
use model::operator::SchedulerAlgorithm;
use model::resources::fit::ResourceAmount;
use state::table::capacity::{Block, Slot};

use super::candidates::{Candidate, Traits};
use super::cluster_view::ClusterView;
use super::feasible_nodes::FeasibleNodes;
use super::ranking::LocalScore;
use crate::rank::{RESCHEDULE_PENALTY, anti_affinity, binpack, part};

pub(super) struct Scorer<'s, 'a> {
    cluster: &'s ClusterView<'a>,
    nodes: &'s FeasibleNodes<'a>,
}

impl<'s, 'a> Scorer<'s, 'a> {
    pub(super) fn new(cluster: &'s ClusterView<'a>, nodes: &'s FeasibleNodes<'a>) -> Self {
        Scorer { cluster, nodes }
    }

    pub(super) fn local(&self, at: usize) -> LocalScore {
        self.local_with(&self.nodes.candidates()[at], self.nodes.candidates().ask(at), binpack::score)
    }

    /// A cheap upper bound of [`Self::local`].
    pub(super) fn at_most(&self, at: usize) -> LocalScore {
        self.local_with(&self.nodes.candidates()[at], self.nodes.candidates().ask(at), binpack::at_most)
    }

    /// A score and a tie break that no unlisted node of the block beats.
    pub(super) fn at_most_in(&self, block: &Block, traits: Traits) -> (LocalScore, u64) {
        let (Block { nodes, least, most }, need) = (block, self.nodes.unlisted().need());
        let best = |slot| Candidate::new(NodeId::NIL, slot, traits, 0);
        let scored = |Slot { room, free }: &Slot| [room.cpu, room.memory_mb, free.cpu, free.memory_mb];
        // Equal nodes are common. Only their exact score lets the tie break choose between their blocks.
        if scored(least) == scored(most) {
            let tie_break = self.nodes.tie_break().at_most(nodes[0].0, nodes[nodes.len() - 1].0);
            return (self.local_with(&best(*most), need, binpack::score), tie_break);
        }
        let slot = match self.cluster.settings().algorithm {
            SchedulerAlgorithm::Binpack => Slot { room: most.room, free: least.free.max(need) },
            SchedulerAlgorithm::Spread => Slot { room: least.room.max(most.free), free: most.free },
        };
        (self.local_with(&best(slot), need, binpack::at_most), u64::MAX)
    }

    /// A close upper bound of the best local sum in a block, from reading its nodes. `None` if none has enough capacity.
    pub(super) fn best_in(&self, block: &Block, traits: Traits) -> Option<f64> {
        let need = self.nodes.unlisted().need();
        let fitting = block.nodes.iter().filter(|(_, slot)| slot.free.lacking(need).is_none());
        let candidates = fitting.map(|(id, slot)| Candidate::new(*id, *slot, traits, 0));
        candidates.map(|candidate| self.local_with(&candidate, need, binpack::at_most).sum).reduce(f64::max)
    }

    /// The parts of a candidate's score, under Nomad's names.
    pub(super) fn explain(&self, at: usize, avoid: &[NodeId]) -> NodeScore {
        let candidate = &self.nodes.candidates()[at];
        let free = candidate.free.minus(self.nodes.candidates().ask(at));
        let fit = binpack::score(self.cluster.settings().algorithm, candidate.room, free);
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
        candidate: &Candidate,
        need: ResourceAmount,
        fit: impl Fn(SchedulerAlgorithm, ResourceAmount, ResourceAmount) -> f64,
    ) -> LocalScore {
        let sum = fit(self.cluster.settings().algorithm, candidate.room, candidate.free.minus(need));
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
