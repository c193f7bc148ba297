//! Finds the best candidate without scoring every node for every placement.
//!
//! There is one heap per attribute group and number of score parts. Spreads add the same to all nodes of a heap, so it
//! can be ordered by the sum of the node-local parts. A placement then moves one entry, and the best node is at the top
//! of one of the heaps. Entries start with a cheap upper bound and get their exact sum when they reach the top. A
//! block of unlisted nodes is one entry. At the top it first gets a closer bound, and is then replaced by its nodes.

use std::cmp::Ordering;
use std::collections::BinaryHeap;

use model::id::NodeId;

use super::candidates::Candidate;
use super::cluster_view::ClusterView;
use super::feasible_nodes::FeasibleNodes;
use super::reasons::Exhaustion;
use super::score::Scorer;
use crate::rank::RESCHEDULE_PENALTY;

/// Maximum number of node-local score parts: fit, anti-affinity, affinity, devices.
const PARTS_MAX: usize = 4;
/// The mark of an entry that stands for a block.
const BLOCK: u32 = u32::MAX;
/// The same after its nodes were read for a closer bound, which costs far less than listing them.
const READ_BLOCK: u32 = BLOCK - 1;

/// The score parts that depend only on the node itself.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct LocalScore {
    pub(super) sum: f64,
    /// Number of parts, at least one.
    pub(super) parts: usize,
}

impl LocalScore {
    /// The mean of these parts and the non-zero values of `more`.
    pub(super) fn mean_with(self, more: &[f64]) -> f64 {
        let non_zero = more.iter().filter(|part| **part != 0.0);
        let (sum, parts) =
            non_zero.fold((self.sum, self.parts), |(sum, parts), part| (sum + part, parts + 1));
        sum / parts as f64
    }
}

#[derive(Debug, Clone, Copy)]
struct Entry {
    sum: f64,
    tie_break: u64,
    /// The index of the candidate, or the number of the block.
    at: u32,
    /// The candidate's stamp shifted left by one. The low bit is set when `sum` is exact instead of an upper bound.
    /// Packing both keeps an entry at three words.
    mark: u32,
}

impl Entry {
    fn new(candidate: &Candidate, at: usize, local: LocalScore, exact: bool) -> Self {
        let mark = candidate.stamp << 1 | u32::from(exact);
        Entry { sum: local.sum, tie_break: candidate.tie_break, at: at as u32, mark }
    }

    fn at(&self) -> usize {
        self.at as usize
    }

    fn exact(&self) -> bool {
        self.mark & 1 == 1
    }
}

impl Ord for Entry {
    fn cmp(&self, other: &Self) -> Ordering {
        self.sum.total_cmp(&other.sum).then(self.tie_break.cmp(&other.tie_break)).then(self.at.cmp(&other.at))
    }
}

impl PartialOrd for Entry {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Entry {}

pub(super) struct Ranking {
    heaps: Vec<[BinaryHeap<Entry>; PARTS_MAX]>,
    /// The candidates from this index on were listed after the ranking last looked.
    seen: usize,
}

/// An entry from the top of a heap, with its final score.
#[derive(Debug, Clone, Copy)]
pub(super) struct Best {
    pub(super) at: usize,
    /// The need of the spreads, which is compared first.
    need: f64,
    pub(super) score: f64,
    tie_break: u64,
    heap: (usize, usize),
    entry: Entry,
}

impl Best {
    fn beats(&self, other: &Best) -> bool {
        (self.need, self.score, self.tie_break) > (other.need, other.score, other.tie_break)
    }
}

impl Ranking {
    /// Ranks the nodes that have enough capacity and counts those that do not.
    pub(super) fn new<'a>(cluster: &ClusterView<'a>, nodes: &FeasibleNodes<'a>) -> (Ranking, Exhaustion) {
        let (scorer, candidates) = (Scorer::new(cluster, nodes), nodes.candidates());
        let mut exhaustion = nodes.unlisted().exhaustion();
        // Building a heap in one pass is cheaper than pushing each entry.
        let mut lists: Vec<[Vec<Entry>; PARTS_MAX]> = Vec::new();
        for (at, candidate) in candidates.iter().enumerate() {
            if candidates.has_capacity(at) && !candidate.occupied {
                let local = scorer.at_most(at);
                of(&mut lists, candidate.attribute_group(), local)
                    .push(Entry::new(candidate, at, local, false));
            } else if !candidate.occupied {
                exhaustion.count(candidate.class(), candidate.free, candidates.ask(at), 1);
            }
        }
        for (number, block, traits) in nodes.unlisted().promising() {
            let (local, tie_break) = scorer.at_most_in(block, traits);
            let entry = Entry { sum: local.sum, tie_break, at: number as u32, mark: BLOCK };
            of(&mut lists, traits.attribute_group, local).push(entry);
        }
        let heaps = lists.into_iter().map(|lists| lists.map(BinaryHeap::from)).collect();
        (Ranking { heaps, seen: candidates.len() }, exhaustion)
    }

    /// Inserts a changed candidate with its exact score.
    pub(super) fn put<'a>(&mut self, cluster: &ClusterView<'a>, nodes: &FeasibleNodes<'a>, at: usize) {
        if at < self.seen {
            let (candidate, local) = (&nodes.candidates()[at], Scorer::new(cluster, nodes).local(at));
            of(&mut self.heaps, candidate.attribute_group(), local)
                .push(Entry::new(candidate, at, local, true));
        }
    }

    fn add_newly_listed<'a>(&mut self, cluster: &ClusterView<'a>, nodes: &FeasibleNodes<'a>) {
        let (scorer, candidates) = (Scorer::new(cluster, nodes), nodes.candidates());
        for at in std::mem::replace(&mut self.seen, candidates.len())..candidates.len() {
            if candidates.has_capacity(at) && !candidates[at].occupied {
                let (candidate, local) = (&candidates[at], scorer.at_most(at));
                of(&mut self.heaps, candidate.attribute_group(), local)
                    .push(Entry::new(candidate, at, local, false));
            }
        }
    }

    /// Reinserts an entry that was taken but not used.
    pub(super) fn put_back(&mut self, best: Best) {
        self.heaps[best.heap.0][best.heap.1].push(best.entry);
    }

    /// Removes and returns the best candidate. Nodes in `avoid` get the reschedule penalty.
    pub(super) fn take<'a>(
        &mut self,
        cluster: &ClusterView<'a>,
        nodes: &mut FeasibleNodes<'a>,
        avoid: &[NodeId],
    ) -> Option<Best> {
        self.add_newly_listed(cluster, nodes);
        let mut avoided: Vec<Best> = Vec::new();
        let plain = loop {
            let Some(best) = self.top(cluster, nodes) else {
                break None;
            };
            self.heaps[best.heap.0][best.heap.1].pop();
            if !avoid.contains(&nodes.candidates()[best.at].id) {
                break Some(best);
            }
            let local = LocalScore { sum: best.entry.sum, parts: best.heap.1 + 1 };
            let spread = nodes.attribute_groups().spread_score(best.heap.0);
            let score = local.mean_with(&[spread, RESCHEDULE_PENALTY]);
            avoided.push(Best { score, ..best });
        };
        let mut winner = plain;
        for other in avoided {
            // No spread sends an allocation back to where it has failed.
            let other = Best { need: plain.map_or(0.0, |plain| plain.need), ..other };
            match winner {
                Some(best) if !other.beats(&best) => self.put_back(other),
                _ => {
                    if let Some(best) = winner.replace(other) {
                        self.put_back(best);
                    }
                }
            }
        }
        winner
    }

    fn top<'a>(&mut self, cluster: &ClusterView<'a>, nodes: &mut FeasibleNodes<'a>) -> Option<Best> {
        let mut top: Option<Best> = None;
        for attribute_group in 0..self.heaps.len() {
            let attribute_groups = nodes.attribute_groups();
            if !attribute_groups.is_empty() && attribute_groups.excludes(attribute_group) {
                continue;
            }
            let need = attribute_groups.spread_need(attribute_group);
            if top.is_some_and(|top| top.need > need) {
                continue;
            }
            let spread = attribute_groups.spread_score(attribute_group);
            for number in 0..PARTS_MAX {
                let Some(entry) = self.exact_top(cluster, nodes, (attribute_group, number)) else { continue };
                let local = LocalScore { sum: entry.sum, parts: number + 1 };
                let score = local.mean_with(&[spread]);
                let best = Best {
                    at: entry.at(),
                    need,
                    score,
                    tie_break: entry.tie_break,
                    heap: (attribute_group, number),
                    entry,
                };
                if top.as_ref().is_none_or(|top| best.beats(top)) {
                    top = Some(best);
                }
            }
        }
        top
    }

    /// Returns a heap's top entry, after dropping outdated entries and replacing upper bounds with exact sums.
    #[inline]
    fn exact_top<'a>(
        &mut self,
        cluster: &ClusterView<'a>,
        nodes: &mut FeasibleNodes<'a>,
        (attribute_group, number): (usize, usize),
    ) -> Option<Entry> {
        loop {
            let heap = &mut self.heaps[attribute_group][number];
            let top = *heap.peek()?;
            if top.mark == BLOCK {
                heap.pop();
                let best = nodes
                    .unlisted()
                    .block(top.at())
                    .and_then(|(block, traits)| Scorer::new(cluster, nodes).best_in(block, traits));
                heap.extend(best.map(|sum| Entry { sum: sum.min(top.sum), mark: READ_BLOCK, ..top }));
            } else if top.mark == READ_BLOCK {
                heap.pop();
                nodes.list_block(top.at());
                self.add_newly_listed(cluster, nodes);
            } else if nodes.candidates()[top.at()].stamp != top.mark >> 1 {
                heap.pop();
            } else if top.exact() {
                return Some(top);
            } else {
                let sum = Scorer::new(cluster, nodes).local(top.at()).sum;
                *heap.peek_mut()? = Entry { sum, mark: top.mark | 1, ..top };
            }
        }
    }
}

/// The list or heap for an attribute group and the parts of a score.
fn of<T: Default>(all: &mut Vec<[T; PARTS_MAX]>, attribute_group: usize, local: LocalScore) -> &mut T {
    while all.len() <= attribute_group {
        all.push(Default::default());
    }
    &mut all[attribute_group][local.parts - 1]
}
