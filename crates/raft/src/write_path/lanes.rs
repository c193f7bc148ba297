//! The commands that wait for the log, in one bounded lane for each urgency. See `docs/internals/overload.md`.

use std::collections::VecDeque;
use std::ops::Add;

use state::Urgency;

/// The most that an entry takes, except for a single larger command. The weight bounds the time of its apply, and so
/// how long an urgent command waits.
const ENTRY: Load = Load { commands: 256, bytes: 1 << 20, weight: 4_096 };
/// What the lane whose turn it is may take before the others.
const SHARE: Load = Load { commands: 16, bytes: 64 << 10, weight: 256 };
/// Bytes that may wait in one lane.
const LANE_BYTES: usize = 64 << 20;

/// The size of one command or of several.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Load {
    pub(crate) commands: usize,
    pub(crate) bytes: usize,
    /// See [`state::Command::weight`].
    pub(crate) weight: usize,
}

impl Load {
    fn fits(self, limit: Load) -> bool {
        self.commands <= limit.commands && self.bytes <= limit.bytes && self.weight <= limit.weight
    }
}

impl Add for Load {
    type Output = Load;

    fn add(self, other: Load) -> Load {
        Load {
            commands: self.commands + other.commands,
            bytes: self.bytes + other.bytes,
            weight: self.weight + other.weight,
        }
    }
}

struct Lane<T> {
    waiting: VecDeque<(Load, T)>,
    bytes: usize,
}

impl<T> Lane<T> {
    fn pop_if(&mut self, wanted: impl FnOnce(Load, &T) -> bool) -> Option<(Load, T)> {
        self.waiting.front().filter(|(load, item)| wanted(*load, item))?;
        self.waiting.pop_front().inspect(|(load, _)| self.bytes -= load.bytes)
    }
}

pub(crate) struct Lanes<T> {
    lanes: [Lane<T>; Urgency::ALL.len()],
    /// Commands that may wait in one lane.
    room: usize,
    /// The lane that went first in the last entry.
    turn: usize,
}

impl<T> Lanes<T> {
    pub(crate) fn new(room: usize) -> Self {
        Lanes { lanes: Urgency::ALL.map(|_| Lane { waiting: VecDeque::new(), bytes: 0 }), room, turn: 0 }
    }

    /// Returns false, and drops `item`, if its lane is full.
    pub(crate) fn push(&mut self, urgency: Urgency, load: Load, item: T) -> bool {
        let lane = &mut self.lanes[urgency as usize];
        let fits = lane.waiting.len() < self.room && lane.bytes + load.bytes <= LANE_BYTES;
        if fits {
            lane.bytes += load.bytes;
            lane.waiting.push_back((load, item));
        }
        fits
    }

    pub(crate) fn len(&self) -> usize {
        self.lanes.iter().map(|lane| lane.waiting.len()).sum()
    }

    /// True if all that waits is `patient`, and an entry would have room for more.
    pub(crate) fn may_linger(&self, patient: impl Fn(&T) -> bool) -> bool {
        let mut sum = Load { commands: 1, ..Load::default() };
        self.lanes.iter().flat_map(|lane| &lane.waiting).all(|(load, item)| {
            sum = sum + *load;
            sum.fits(ENTRY) && patient(item)
        })
    }

    /// Removes the first command of a lane if it is `unwanted`.
    pub(crate) fn pop_if(&mut self, urgency: Urgency, unwanted: impl FnOnce(&T) -> bool) -> Option<T> {
        self.lanes[urgency as usize].pop_if(|_, item| unwanted(item)).map(|(_, item)| item)
    }

    /// Takes the commands of the next entry, the most urgent first. The lanes take turns at a small share before
    /// that, so that a job can still be stopped while plans fill every entry.
    pub(crate) fn take_entry(&mut self) -> Vec<T> {
        let count = self.lanes.len();
        let mut after_turn = (1..=count).map(|step| (self.turn + step) % count);
        self.turn = after_turn.find(|lane| !self.lanes[*lane].waiting.is_empty()).unwrap_or(self.turn);
        let (mut entry, mut sum) = (Vec::new(), Load::default());
        for (lane, limit) in std::iter::once((self.turn, SHARE)).chain((0..count).map(|lane| (lane, ENTRY))) {
            while let Some((load, item)) =
                self.lanes[lane].pop_if(|load, _| entry.is_empty() || (sum + load).fits(limit))
            {
                sum = sum + load;
                entry.push(item);
            }
        }
        entry
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fill(lanes: &mut Lanes<Urgency>, urgency: Urgency, count: usize, weight: usize) -> usize {
        let load = Load { commands: 1, bytes: 100, weight };
        (0..count).filter(|_| lanes.push(urgency, load, urgency)).count()
    }

    #[test]
    fn a_full_lane_refuses_only_its_own_kind_and_the_urgent_ones_overtake_it() {
        let mut lanes = Lanes::new(1_000);
        assert_eq!(fill(&mut lanes, Urgency::NewWork, 2_000, 1), 1_000);
        for urgency in [Urgency::Plans, Urgency::Reports, Urgency::Liveness] {
            assert_eq!(fill(&mut lanes, urgency, 120, 1), 120);
        }
        let entry = lanes.take_entry();
        let taken = Urgency::ALL.map(|urgency| entry.iter().filter(|taken| **taken == urgency).count());
        assert_eq!(taken, [120, 120, 16, 0, 0]);
    }

    #[test]
    fn no_lane_waits_for_more_than_one_round() {
        let mut lanes = Lanes::new(1_000);
        for urgency in Urgency::ALL {
            fill(&mut lanes, urgency, 100, 2 * ENTRY.weight);
        }
        let mut round: Vec<_> = Urgency::ALL.iter().flat_map(|_| lanes.take_entry()).collect();
        round.sort_unstable();
        assert_eq!(round, Urgency::ALL);
    }
}
