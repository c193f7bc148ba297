//! What becomes of each place of a group. The scheduler makes its plan from this, and all else reads it.

use model::id::AllocId;
use model::{Allocation, Trigger};

use super::{GroupChanges, PlacementRequest};

/// One name of a group, such as `web.app[2]`, which one allocation after another fills. A system job has it on each node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Place {
    /// The index in the name of its next allocation.
    pub index: u64,
    pub role: Role,
    /// The allocation that stands for it, or did last. Nil if there is none.
    pub alloc_id: AllocId,
    pub course: Course,
    /// The update has taken this place, and has no healthy allocation in it yet.
    pub is_unproven: bool,
    /// This evaluation has found no node for it.
    pub(crate) lacks_room: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// The count asks for it.
    Counted,
    /// It exists beside the count until the promotion.
    Canary,
    /// It is beyond the count, and stays while the version may still be given up.
    Surplus,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Course {
    /// Its allocation stays. That may still be starting, and an update may replace it later.
    Serves,
    /// It gets a new allocation as soon as a node has room.
    Starts(Box<PlacementRequest>),
    /// `until_ns` is the time at which the wait ends at the latest, ns since 1970.
    Waits { why: Wait, until_ns: Option<i64> },
    /// It gets no allocation unless an operator acts.
    GivenUp(NoAttempt),
    /// Its batch work has had its last attempt.
    Done,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wait {
    /// It has had no allocation, and the group's [`state::Gate`] lets none start.
    Gate,
    /// The `reschedule` block delays the next attempt.
    Delay,
    /// That block delays a stand-in for an allocation whose node is away.
    StandIn,
    /// Its allocation's node may return.
    Node,
    /// An operator holds it empty.
    Held,
}

/// Why no attempt follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NoAttempt {
    JobStopped,
    /// The allocation stands for no place.
    NotNeeded,
    DeploymentFailed,
    SystemJob,
    ReschedulingOff,
    AttemptsUsed,
    ReplacingOff,
}

impl Course {
    pub(crate) fn starts(request: PlacementRequest) -> Course {
        Course::Starts(Box::new(request))
    }
}

impl Place {
    pub(crate) fn new(index: u64, role: Role, alloc: Option<&Allocation>, course: Course) -> Place {
        let alloc_id = alloc.map_or(AllocId::NIL, |alloc| alloc.id);
        Place { index, role, alloc_id, course, is_unproven: false, lacks_room: false }
    }

    /// True if an update replaces its allocation as soon as a node has room.
    pub fn is_updated_now(&self) -> bool {
        let stop = self.request().and_then(|request| request.instead_of.as_ref());
        stop.is_some_and(|stop| stop.why == Some(model::alloc::Leaving::Update))
    }

    /// The allocation that it asks for.
    pub fn request(&self) -> Option<&PlacementRequest> {
        match &self.course {
            Course::Starts(request) => Some(request),
            _ => None,
        }
    }
}

impl GroupChanges {
    /// Adds a place, and asks for an evaluation at the end of its delay.
    pub(crate) fn add(&mut self, place: Place) {
        match place.course {
            Course::Waits { why: Wait::Delay, until_ns: Some(at_ns) } => {
                self.look_again(place.alloc_id, at_ns, Trigger::AllocFailure);
            }
            Course::Waits { why: Wait::StandIn, until_ns: Some(at_ns) } => {
                self.look_again(place.alloc_id, at_ns, Trigger::MaxDisconnectTimeout);
            }
            _ => {}
        }
        self.places.push(place);
    }

    /// The allocations to make, in the order in which they get the room that there is.
    pub(crate) fn wanted(&self) -> impl Iterator<Item = &PlacementRequest> {
        self.places.iter().filter_map(Place::request)
    }
}
