//! Decides every stop that could wait: those of updates, reverts, drains, rebalancing and rolling restarts.
//! See `docs/internals/stops.md`.
//!
//! A mover says which allocations it would like to stop. It counts nothing itself.

mod budget;
mod due;
mod members;
mod move_health;

use model::{Allocation, ClientStatus};
use sorting::SliceOrder;
use state::State;

pub use budget::{Awaited, Restraint, StopWait};
pub(crate) use budget::{Budget, Choice};
pub use due::{NextStops, next_stops};
pub use members::stays;
pub(crate) use members::{Roll, is_excused, name_of};
pub use move_health::health_for_move;

use crate::explain::Defect;

/// Who stops allocations one after another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mover {
    /// A revert is an update too.
    Update,
    /// A drain or a rebalancing.
    Move,
    /// A template with `change_mode = "rolling"`.
    Restart,
}

impl Mover {
    const ALL: [Mover; 3] = [Mover::Update, Mover::Move, Mover::Restart];
}

/// True if the allocation's tasks run and pass the checks that count, by its node's last report. Whether they could
/// start again does not matter, and neither does an earlier verdict.
pub fn serves(state: &State, alloc: &Allocation) -> bool {
    alloc.client_status == ClientStatus::Running && Defect::of(state, alloc).is_none()
}

/// How much a group relies on an allocation. Every stop takes the lowest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reliance {
    /// It does not serve.
    Idle,
    /// It runs, and has neither passed its checks nor got a verdict yet.
    Starting,
    /// It serves, although it was found unhealthy.
    Doubtful,
    Unjudged,
    Proven,
}

impl Reliance {
    pub fn on(state: &State, alloc: &Allocation) -> Reliance {
        Reliance::given(alloc, serves(state, alloc))
    }

    pub(crate) fn given(alloc: &Allocation, serves: bool) -> Reliance {
        match (serves, alloc.verdict()) {
            (true, Some(true)) => Reliance::Proven,
            (true, None) => Reliance::Unjudged,
            (true, Some(false)) => Reliance::Doubtful,
            (false, None) if alloc.client_status == ClientStatus::Running => Reliance::Starting,
            (false, _) => Reliance::Idle,
        }
    }

    pub fn serves(self) -> bool {
        self > Reliance::Starting
    }
}

/// An allocation that a mover would like to stop.
#[derive(Clone, Copy)]
pub(crate) struct Candidate<'a> {
    pub(crate) alloc: &'a Allocation,
    pub(crate) reliance: Reliance,
    /// It runs on until its replacement is healthy.
    pub(crate) surges: bool,
    /// It may not be the last of its group that serves, whatever the limits allow.
    pub(crate) needs_another: bool,
    /// An operator has let its drain ignore `protected`.
    pub(crate) is_unprotected: bool,
}

impl<'a> Candidate<'a> {
    pub(crate) fn new(alloc: &'a Allocation, reliance: Reliance) -> Self {
        Candidate { alloc, reliance, surges: false, needs_another: false, is_unprotected: false }
    }

    pub(crate) fn of(state: &State, alloc: &'a Allocation) -> Self {
        Candidate::new(alloc, Reliance::on(state, alloc))
    }
}

/// Puts those first that their group relies on least. Equals keep their order.
pub(crate) fn put_in_order(candidates: &mut [Candidate<'_>]) {
    candidates.order_by_key(|candidate| candidate.reliance);
}
