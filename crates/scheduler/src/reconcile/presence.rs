//! What the servers know of an allocation whose node they may not reach: the `disconnect` block, for all job types.

use model::alloc::Leaving;
use model::injected_faults::{self, Bug};
use model::plan::{Mark, PlannedStop};
use model::{Allocation, ClientStatus, DesiredStatus, Trigger};

use super::place::{Course, NoAttempt, Wait};
use super::{GroupChanges, ReconcileInput};

const UNKNOWN: &str = "alloc is unknown since its node is disconnected";
const NOT_REPLACED: &str =
    "alloc is unknown and has replace = false: it waits for its node, or for `alloc stop`";

/// Where an allocation stands that is not known to have ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Presence {
    /// Its agent reports on it.
    Here,
    /// It may still run, and may get a stand-in meanwhile. Holds since when it is unknown, ns since 1970.
    Away(i64),
    /// It may still run, and no other allocation of its name may start.
    Awaited,
    /// It has ended, is lost, or was told to stop.
    Gone,
}

/// The presence of an allocation, with the time at which that has to be examined again, ns since 1970.
fn examine(input: &ReconcileInput<'_>, alloc: &Allocation) -> (Presence, Option<i64>) {
    let node = input.state.node(alloc.node_id);
    let leaving = alloc.desired_status != DesiredStatus::Run || alloc.desired_transition.should_migrate();
    if node.is_some_and(|node| !node.is_unreachable()) {
        // A node that has just returned reports its allocations in a moment.
        let unreported = alloc.client_status == ClientStatus::Unknown && !leaving;
        return (if unreported { Presence::Awaited } else { Presence::Here }, None);
    }
    let given_up = input.job.is_none() || alloc.stopped_by_operator();
    let never_started = !alloc.awaits.is_empty();
    let Some(group) = alloc.group().filter(|_| !given_up && !never_started && !alloc.has_done_its_work())
    else {
        return (Presence::Gone, None);
    };
    let since_ns = alloc.unknown_since_ns().unwrap_or(input.now_ns);
    let ahead = |limit_ns: i64| Some(since_ns.saturating_add(limit_ns)).filter(|at_ns| *at_ns > input.now_ns);
    let lost_at_ns = group.lost_after_ns().and_then(ahead);
    if !group.replaces_unreachable() && !injected_faults::is_active(Bug::ReplaceFalseIgnored) {
        return (Presence::Awaited, lost_at_ns);
    }
    if let Some(stopped_at_ns) = group.stop_on_client_after_ns().and_then(ahead) {
        return (Presence::Awaited, Some(stopped_at_ns));
    }
    let worth_waiting_for = node.is_some() && !leaving && alloc.client_status != ClientStatus::Pending;
    match lost_at_ns.filter(|_| worth_waiting_for) {
        Some(_) => (Presence::Away(since_ns), lost_at_ns),
        None => (Presence::Gone, None),
    }
}

/// The course of a place whose allocation may still run, and gets no stand-in.
pub(crate) fn wait_for_node(input: &ReconcileInput<'_>, alloc: &Allocation) -> Course {
    let is_back = input.state.node(alloc.node_id).is_some_and(|node| !node.is_unreachable());
    if !is_back && alloc.group().is_some_and(|group| !group.replaces_unreachable()) {
        return Course::GivenUp(NoAttempt::ReplacingOff);
    }
    Course::Waits { why: Wait::Node, until_ns: examine(input, alloc).1 }
}

/// True if an allocation that is stopped now can be given up as lost.
pub(super) fn is_lost_when_stopped(input: &ReconcileInput<'_>, alloc: &Allocation) -> bool {
    alloc.occupies() && matches!(examine(input, alloc).0, Presence::Away(_))
}

impl GroupChanges {
    /// Finds an allocation's presence, and records in the plan that it is unknown or lost.
    pub(crate) fn follow_node(&mut self, input: &ReconcileInput<'_>, alloc: &Allocation) -> Presence {
        if !alloc.occupies() {
            return Presence::Gone;
        }
        let (presence, again_ns) = examine(input, alloc);
        let mark = |status, description: &str| Mark {
            alloc_id: alloc.id,
            client_status: Some(status),
            client_description: description.to_owned(),
            ..Mark::default()
        };
        let unreachable = || input.state.node(alloc.node_id).is_none_or(|node| node.is_unreachable());
        match presence {
            Presence::Gone if alloc.terminal() => self.marks.push(mark(ClientStatus::Lost, "")),
            Presence::Gone => {
                let why = if alloc.has_done_its_work() { Leaving::Finished } else { Leaving::Lost };
                self.stops.push(PlannedStop::new(alloc, why, Some(ClientStatus::Lost)))
            }
            Presence::Away(_) | Presence::Awaited if unreachable() => {
                // The second mark, when `lost_after` has passed, also lets the node become down.
                let description = if again_ns.is_some() { UNKNOWN } else { NOT_REPLACED };
                let new = alloc.client_status != ClientStatus::Unknown;
                if new || *alloc.client_description != *description {
                    self.marks.push(mark(ClientStatus::Unknown, description));
                }
                self.updates.disconnect += u64::from(new);
            }
            _ => {}
        }
        if let Some(at_ns) = again_ns {
            self.look_again(alloc.id, at_ns, Trigger::MaxDisconnectTimeout);
        }
        if alloc.terminal() { Presence::Gone } else { presence }
    }
}
