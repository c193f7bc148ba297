//! When most nodes fall silent together, the fault is more likely the leader's or the network's than theirs. Marking
//! them all down would stop their tasks when they return, so the leader marks a few at a time.

use std::collections::BTreeSet;

use model::id::NodeId;

use super::Heartbeats;

/// Fewer silent nodes than this are no sign of anything: in a small cluster, one lost machine may be the majority.
const LEAST_NODES: usize = 10;
/// The pause before each step.
const STEP_MS: u64 = 10_000;
/// A step marks one of this many nodes of the cluster, rounded up.
const ONE_IN: usize = 100;

#[derive(Debug)]
pub(super) struct MassSilence {
    /// The nodes that its steps have marked down.
    marked: BTreeSet<NodeId>,
    next_step_ms: u64,
}

impl Heartbeats {
    /// True while more than half of the nodes are silent, and only a few at a time are marked down.
    pub fn doubts_itself(&self) -> bool {
        self.mass_silence.is_some()
    }

    /// Names the nodes that went down shortly before this tenure. The earlier leader may have been in the middle of a
    /// mass silence, and without them the rest would look like a minority.
    pub fn inherit(&mut self, down_lately: BTreeSet<NodeId>, now_ms: u64) {
        self.inherited = (down_lately, now_ms + 2 * self.times.failover_ms.max(self.times.silence_ms()));
    }

    /// Returns those of the `overdue` nodes that may be marked down now.
    pub(super) fn limit_mass_silence(
        &mut self,
        overdue: Vec<NodeId>,
        now_ms: u64,
        given_up: impl Fn(NodeId) -> bool,
    ) -> Vec<NodeId> {
        if overdue.is_empty() && self.mass_silence.is_none() {
            return overdue;
        }
        let half_ms = self.times.silence_ms().min(self.times.failover_ms) / 2;
        let waiting = self.heard.values().filter(|heard| **heard + half_ms <= now_ms).count();
        if now_ms > self.inherited.1 {
            self.inherited.0.clear();
        }
        // Marked nodes still count. Otherwise the steps would end the doubt, and the rest would be marked at once.
        let marked = self.mass_silence.as_ref().map_or(&self.inherited.0, |silence| &silence.marked);
        let marked = marked.intersection(&self.down).count();
        let (silent, all) = (waiting + marked, self.heard.len() + marked);
        if waiting == 0 || silent < LEAST_NODES || 2 * silent <= all {
            if self.mass_silence.take().is_none() {
                return overdue;
            }
            // The nodes are returning, and the last of them need time too.
            self.postpone(now_ms);
            return Vec::new();
        }
        let first =
            || MassSilence { marked: std::mem::take(&mut self.inherited.0), next_step_ms: now_ms + STEP_MS };
        let silence = self.mass_silence.get_or_insert_with(first);
        let (mut step, doubted): (Vec<_>, Vec<_>) = overdue.into_iter().partition(|node| given_up(*node));
        if now_ms >= silence.next_step_ms {
            silence.next_step_ms = now_ms + STEP_MS;
            step.extend(doubted.into_iter().take(all.div_ceil(ONE_IN)));
        }
        silence.marked.extend(&step);
        step
    }
}
