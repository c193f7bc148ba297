//! Finds the best candidate without scoring every node for every placement.
//!
//! There is one heap per attribute group and number of score parts. Spreads add the same to all nodes of a heap, so it
//! can be ordered by the sum of the node-local parts. A placement then moves one entry, and the best node is at the top
//! of one of the heaps. Entries start with a cheap upper bound and get their exact sum when they reach the top.

use std::cmp::Ordering;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;

use model::id::NodeId;

use super::attribute_groups::AttributeGroups;
use super::candidates::{Candidate, Candidates};
use crate::rank::RESCHEDULE_PENALTY;

/// Maximum number of node-local score parts: fit, anti-affinity, affinity, devices.
const PARTS_MAX: usize = 4;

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
    at: u32,
    /// The candidate's stamp shifted left by one. The low bit is set when `sum` is exact instead of an upper bound.
    /// Packing both keeps an entry at three words.
    mark: u32,
}

impl Entry {
    fn new(candidate: &Candidate<'_>, at: usize, local: LocalScore, exact: bool) -> Self {
        let mark = candidate.stamp << 1 | u32::from(exact);
        Entry { sum: local.sum, tie_break: candidate.tie_break, at: at as u32, mark }
    }

    fn at(&self) -> usize {
        self.at as usize
    }

    fn outdated(&self, candidates: &Candidates<'_>) -> bool {
        candidates[self.at()].stamp != self.mark >> 1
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

#[derive(Default)]
pub(super) struct Ranking {
    heaps: Vec<[BinaryHeap<Entry>; PARTS_MAX]>,
}

/// Collects entries first, because building a heap in one pass is cheaper than pushing each entry.
#[derive(Default)]
pub(super) struct RankingBuilder {
    lists: Vec<[Vec<Entry>; PARTS_MAX]>,
}

impl RankingBuilder {
    /// Adds a candidate with an upper bound of its score.
    pub(super) fn add(&mut self, candidate: &Candidate, at: usize, local: LocalScore) {
        while self.lists.len() <= candidate.attribute_group() {
            self.lists.push(Default::default());
        }
        self.lists[candidate.attribute_group()][local.parts - 1]
            .push(Entry::new(candidate, at, local, false));
    }

    pub(super) fn build(self) -> Ranking {
        Ranking { heaps: self.lists.into_iter().map(|lists| lists.map(BinaryHeap::from)).collect() }
    }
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
    /// Inserts a changed candidate with its exact score.
    pub(super) fn put(&mut self, candidates: &Candidates, at: usize, local: LocalScore) {
        let candidate = &candidates[at];
        while self.heaps.len() <= candidate.attribute_group() {
            self.heaps.push(Default::default());
        }
        self.heaps[candidate.attribute_group()][local.parts - 1].push(Entry::new(candidate, at, local, true));
    }

    /// Reinserts an entry that was taken but not used.
    pub(super) fn put_back(&mut self, best: Best) {
        self.heaps[best.heap.0][best.heap.1].push(best.entry);
    }

    /// Removes and returns the best candidate. Nodes in `avoid` get the reschedule penalty. `exact` computes a
    /// candidate's local score.
    pub(super) fn take(
        &mut self,
        candidates: &Candidates,
        attribute_groups: &AttributeGroups<'_>,
        avoid: &[NodeId],
        exact: &dyn Fn(usize) -> LocalScore,
    ) -> Option<Best> {
        let mut avoided: Vec<Best> = Vec::new();
        let plain = loop {
            let Some(best) = self.top(candidates, attribute_groups, exact) else {
                break None;
            };
            self.heaps[best.heap.0][best.heap.1].pop();
            if !avoid.contains(&candidates[best.at].id) {
                break Some(best);
            }
            let local = LocalScore { sum: best.entry.sum, parts: best.heap.1 + 1 };
            let score = local.mean_with(&[attribute_groups.spread_score(best.heap.0), RESCHEDULE_PENALTY]);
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

    fn top(
        &mut self,
        candidates: &Candidates,
        attribute_groups: &AttributeGroups<'_>,
        exact: &dyn Fn(usize) -> LocalScore,
    ) -> Option<Best> {
        let mut top: Option<Best> = None;
        for (attribute_group, heaps) in self.heaps.iter_mut().enumerate() {
            if !attribute_groups.is_empty() && attribute_groups.excludes(attribute_group) {
                continue;
            }
            let need = attribute_groups.spread_need(attribute_group);
            if top.is_some_and(|top| top.need > need) {
                continue;
            }
            let spread = attribute_groups.spread_score(attribute_group);
            for (number, heap) in heaps.iter_mut().enumerate() {
                let Some(entry) = exact_top(heap, candidates, exact) else { continue };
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
}

/// Returns the top entry, after dropping outdated entries and replacing upper bounds with exact sums.
fn exact_top(
    heap: &mut BinaryHeap<Entry>,
    candidates: &Candidates,
    exact: &dyn Fn(usize) -> LocalScore,
) -> Option<Entry> {
    loop {
        let mut top = heap.peek_mut()?;
        if top.outdated(candidates) {
            PeekMut::pop(top);
        } else if top.exact() {
            return Some(*top);
        } else {
            top.sum = exact(top.at()).sum;
            top.mark |= 1;
        }
    }
}
