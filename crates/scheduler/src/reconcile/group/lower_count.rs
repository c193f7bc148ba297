//! Chooses the slots that a lower count removes: what works least, and among equals what leaves the best spread.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use model::injected_faults::{self, Bug};
use model::node::target;
use model::{Allocation, JobType};
use sorting::SliceOrder;

use crate::rank::spread::{self, Goal};
use crate::reconcile::rollout::Outset;
use crate::reconcile::slot::Slot;
use crate::stops::Reliance;

/// Swaps slots, so that `beyond` has those that go. An allocation that stays keeps its name, and its successor gets that
/// of its new position. Batch work and data belong to their names, so those go by name.
pub(super) fn keep_the_best<'a>(outset: &Outset<'a>, counted: &mut [Slot<'a>], beyond: &mut [Slot<'a>]) {
    let Outset { job, group, .. } = *outset;
    if beyond.is_empty() || job.kind == JobType::Batch || group.volumes.values().any(|one| one.per_alloc) {
        return;
    }
    // What a lower count has kept before the group had data has to stay.
    if outset.input.state.homes(job).go_by_index(group) && !beyond.iter().any(Slot::is_kept_beyond_count) {
        return;
    }
    let all: Vec<&Slot<'a>> = counted.iter().chain(&*beyond).collect();
    let reliance = |alloc: &Allocation| match injected_faults::is_active(Bug::LowerCountTrustsOldVerdict) {
        true => Reliance::given(alloc, alloc.runs_healthy()),
        false => Reliance::on(outset.input.state, alloc),
    };
    let worths: Vec<_> = all.iter().map(|slot| slot.worth(job, reliance)).collect();
    let mut worst_first: Vec<usize> = (0..all.len()).rev().collect();
    worst_first.order_by_key(|at| worths[*at]);
    let (mut balance, mut goes, mut left) =
        (Balance::new(outset, &all), vec![false; all.len()], beyond.len());
    for equals in worst_first.chunk_by(|one, next| worths[*one] == worths[*next]) {
        let number = left.min(equals.len());
        balance.remove(equals, number).into_iter().for_each(|at| goes[at] = true);
        left -= number;
        if left == 0 {
            break;
        }
    }
    let (of_counted, of_beyond) = goes.split_at(counted.len());
    let free = counted.iter_mut().zip(of_counted).filter(|(_, goes)| **goes);
    let staying = beyond.iter_mut().zip(of_beyond).filter(|(_, goes)| !**goes);
    free.zip(staying).for_each(|((slot, _), (better, _))| std::mem::swap(slot, better));
}

/// For each spread of a group, the number of the target that a slot's node counts for.
type Targets = Vec<usize>;

/// By how many allocations each target of the group's spreads is above what it should have.
struct Balance<'a> {
    goals: Vec<Goal<'a>>,
    of_slot: Vec<Targets>,
    excess: Vec<f64>,
}

impl<'a> Balance<'a> {
    fn new(outset: &Outset<'a>, slots: &[&Slot<'a>]) -> Self {
        let goals = spread::goals(outset.job, outset.group);
        let (mut numbers, mut excess, mut of_slot) = (BTreeMap::new(), Vec::new(), Vec::new());
        for slot in slots {
            let node = slot.newest_live().and_then(|alloc| outset.input.state.node(alloc.node_id));
            let mut targets = Targets::new();
            for (at, goal) in goals.iter().enumerate() {
                let value = node.and_then(|node| target::resolve(goal.attribute, node));
                let found = value.as_deref().and_then(|value| goal.target_of(value));
                let name = found.map(|(name, _)| name.to_owned());
                let number = *numbers.entry((at, name)).or_insert_with(|| {
                    // Slots that count for no target go before all others.
                    excess.push(found.map_or(slots.len() as f64, |(_, wanted)| -wanted));
                    excess.len() - 1
                });
                excess[number] += 1.0;
                targets.push(number);
            }
            of_slot.push(targets);
        }
        Balance { goals, of_slot, excess }
    }

    /// Takes `number` of the `candidates` away, each time one whose targets have most to spare, and else the first.
    fn remove(&mut self, candidates: &[usize], number: usize) -> Vec<usize> {
        let mut alike: BTreeMap<&Targets, Vec<usize>> = BTreeMap::new();
        for (turn, slot) in candidates.iter().enumerate().rev() {
            alike.entry(&self.of_slot[*slot]).or_default().push(turn);
        }
        let spare = |excess: &[f64], targets: &Targets| {
            let weighted = self.goals.iter().zip(targets).map(|(goal, target)| goal.share * excess[*target]);
            (weighted.sum::<f64>() * 1e6).round() as i64
        };
        let mut best = BinaryHeap::new();
        for (targets, turns) in alike {
            best.push((spare(&self.excess, targets), Reverse(turns.last().copied()), targets, turns));
        }
        let mut removed = Vec::new();
        while removed.len() < number {
            let Some((noted, _, targets, mut turns)) = best.pop() else { break };
            // A removal only lowers the figures, so one that still holds is the highest.
            if noted == spare(&self.excess, targets) {
                removed.extend(turns.pop().map(|turn| candidates[turn]));
                targets.iter().for_each(|target| self.excess[*target] -= 1.0);
            }
            if let Some(next) = turns.last().copied() {
                best.push((spare(&self.excess, targets), Reverse(Some(next)), targets, turns));
            }
        }
        removed
    }
}
