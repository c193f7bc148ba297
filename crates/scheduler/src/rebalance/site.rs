//! Counts a group's allocations by what its spreads and `distinct_*` constraints see in their nodes.

use std::collections::BTreeMap;

use model::Node;

/// What an allocation counts for that a spread does not want at all. No difference between counts is as large.
const UNWANTED: f64 = 1e9;

/// A node, as one group sees it.
pub(super) struct Site<'a> {
    pub(super) node: &'a Node,
    /// The constraint that rules the node out, apart from the `distinct_*` ones.
    pub(super) against: Option<String>,
    pub(super) affinity: f64,
    /// The node's bucket in each spread.
    pub(super) spreads: Vec<Option<usize>>,
    /// The node's bucket in each limit.
    pub(super) limits: Vec<Option<usize>>,
}

/// The counts of one spread or one `distinct_*` constraint. A node without the attribute is in no bucket.
pub(super) struct Buckets {
    /// The rule, for people.
    pub(super) name: String,
    numbers: BTreeMap<String, usize>,
    /// For each bucket, the allocations that it has beyond those that it should or may have.
    excess: Vec<f64>,
}

impl Buckets {
    pub(super) fn new(name: String) -> Self {
        Buckets { name, numbers: BTreeMap::new(), excess: Vec::new() }
    }

    /// The number of a value's bucket, which should or may have `wanted` allocations.
    pub(super) fn number(&mut self, value: &str, wanted: f64) -> usize {
        *self.numbers.entry(value.to_owned()).or_insert_with(|| {
            self.excess.push(-wanted);
            self.excess.len() - 1
        })
    }

    pub(super) fn add(&mut self, bucket: Option<usize>, count: f64) {
        if let Some(bucket) = bucket {
            self.excess[bucket] += count;
        }
    }

    pub(super) fn excess(&self, bucket: Option<usize>) -> f64 {
        bucket.map_or(UNWANTED, |bucket| self.excess[bucket])
    }

    /// Half of what a move takes from the sum of the squared excesses. Only a positive gain betters a spread, so no
    /// sequence of moves returns to its start.
    pub(super) fn gain(&self, from: Option<usize>, to: Option<usize>) -> f64 {
        if from == to { 0.0 } else { self.excess(from) - self.excess(to) - 1.0 }
    }
}
