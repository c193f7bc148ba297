//! The one answer that all readers give: what the state shows at this moment, or else what the leader has stored.

use model::condition::{Condition, ConditionKind, Subject, skew_in_words};
use model::{Job, Node, NodeStatus};
use state::State;

use super::defect::{lost_address, unseen_task};
use super::wording::quoted;
use super::{Health, reason};

/// Why a job needs attention, if it does.
pub fn job_condition(state: &State, job: &Job) -> Option<Condition> {
    let key = job.key();
    let evident = match Health::evident(state, job, state.job_summary(&key)?) {
        Health::Needs(kind) => Some((kind, reason::of_evident(state, job, kind))),
        health if health.is_at_rest() => return None,
        _ => None,
    };
    with_stored(state, &Subject::Job(key), evident)
}

/// Why a node needs attention, if it does.
pub fn node_condition(state: &State, node: &Node) -> Option<Condition> {
    with_stored(state, &Subject::Node(node.id), node_fault(state, node))
}

/// Joins what is `evident` now, with its reason, and the subject's stored condition.
pub fn with_stored(
    state: &State,
    subject: &Subject,
    evident: Option<(ConditionKind, String)>,
) -> Option<Condition> {
    let stored = state.condition(subject);
    match evident {
        Some((kind, reason)) if !stored.is_some_and(|stored| is_worse(stored, kind)) => Some(Condition {
            kind,
            reason,
            since_ns: stored.map_or(0, |stored| stored.since_ns),
            ..Condition::default()
        }),
        _ => stored.cloned(),
    }
}

pub(super) fn is_worse(stored: &Condition, evident: ConditionKind) -> bool {
    stored.well_since_ns == 0 && stored.kind < evident
}

/// The worst that is wrong with a node now, and the reason.
pub fn node_fault(state: &State, node: &Node) -> Option<(ConditionKind, String)> {
    let (name, skew) = (&node.name, node.clock_skew_seconds());
    let mut live = state.allocs_of_node(node.id).filter(|alloc| !alloc.terminal());
    Some(if let Some(copy) = node.copies.last() {
        let silence =
            if node.is_unreachable() { " The client itself has stopped sending heartbeats." } else { "" };
        (ConditionKind::Copied, node.copy_advice(&copy.address) + silence)
    } else if node.is_unreachable() {
        let kind =
            if node.status == NodeStatus::Down { ConditionKind::Down } else { ConditionKind::Disconnected };
        (kind, format!("Client {name} has stopped sending heartbeats."))
    } else if !node.trouble.is_empty() {
        (ConditionKind::CannotWrite, format!("Client {name} starts no tasks. {}.", quoted(&node.trouble)))
    } else if let Some(task) = state
        .allocs_of_node(node.id)
        .filter(|alloc| alloc.occupies())
        .find_map(|alloc| unseen_task(state, alloc))
    {
        (
            ConditionKind::Unknown,
            format!(
                "Client {name} has tasks of the driver {}, which is off or does not answer.",
                task.driver
            ),
        )
    } else if let Some(address) = live.find_map(|alloc| lost_address(state, alloc)) {
        let reason =
            format!("Client {name} no longer has the address {address}, which allocations still use.");
        (ConditionKind::AddressChanged, reason)
    } else if skew != 0 {
        (
            ConditionKind::ClockOff,
            format!("The clock of client {name} is {} its server's.", skew_in_words(skew)),
        )
    } else if let Some(why) = node.attributes.get(model::condition::FAILING_SINK) {
        (ConditionKind::LogsStuck, format!("Client {name} cannot send its tasks' output to {}.", quoted(why)))
    } else if node.drain.is_some() {
        (ConditionKind::Draining, format!("The allocations of client {name} are moving to others."))
    } else if !node.ready() {
        (
            ConditionKind::Ineligible,
            format!("Client {name} takes no new allocations. Those that it has keep running."),
        )
    } else {
        return None;
    })
}
