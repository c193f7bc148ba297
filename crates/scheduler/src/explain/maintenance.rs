//! Tells what an operator has planned from what has gone wrong. A planned gap is listed at once, and is a fault after an
//! hour.

use model::condition::{ConditionKind, Fault};
use model::shell::{Suggestion, drover};
use model::{Allocation, ClientStatus, Job, JobType, Node};
use state::State;

use super::condition::{node_faults, silence};
use super::{Sign, Timer, is_broken, is_restarting};
use crate::places::{Course, Places, Role, Wait};
use crate::stops::serves;

const MAINTENANCE_NS: i64 = 3_600_000_000_000;

impl Sign<'_> {
    /// The same sign of something that an operator has planned. It counts only if that takes too long.
    pub(super) fn when_overdue(self) -> Self {
        Sign { timer: Timer::Maintenance, patience_ns: MAINTENANCE_NS, ..self }
    }
}

pub(super) fn of_node(node: &Node) -> Option<Fault> {
    (node.is_unreachable() && node.is_under_maintenance()).then(|| Fault {
        kind: ConditionKind::Maintenance,
        reason: format!(
            "Client {} was drained, and is off. When it is back, run `{}`.",
            node.name,
            make_eligible(node)
        ),
    })
}

pub fn node_signs(state: &State, node: &Node) -> Vec<Sign<'static>> {
    let failures = node_faults(state, node).into_iter().filter(|fault| !fault.kind.is_warning());
    let overdue = of_node(node).map(|_| sign(silence(node)).when_overdue());
    failures.map(sign).chain(overdue).collect()
}

/// A server is named after its agent and its region, and is expected to be away while that agent's node is drained.
pub fn server_signs(state: &State, name: &str, faults: &[Fault]) -> Vec<Sign<'static>> {
    let agent = name.rsplit_once('.').map_or(name, |(agent, _)| agent);
    let is_drained = || state.nodes().any(|node| node.name == agent && node.is_under_maintenance());
    let failures = faults.iter().filter(|fault| !fault.kind.is_warning()).cloned().map(sign);
    failures
        .map(
            |sign| {
                if sign.kind == ConditionKind::Unreachable && is_drained() {
                    sign.when_overdue()
                } else {
                    sign
                }
            },
        )
        .collect()
}

fn sign(fault: Fault) -> Sign<'static> {
    Sign::new(fault.kind, fault.reason)
}

/// False if [`planned_gaps`] stays empty until the job or one of its allocations changes.
pub(super) fn may_have_gaps(state: &State, job: &Job) -> bool {
    job.kind == JobType::Service
        && (job.task_groups.iter().any(|group| group.protected)
            || state.allocs_of_job(&job.key()).any(|alloc| alloc.is_held()))
}

/// Sentences about the members that an operator has taken away, and that are not back yet.
pub(super) fn planned_gaps(state: &State, job: &Job) -> Vec<String> {
    let gap =
        |alloc: &Allocation| planned_gap(state, alloc).or_else(|| return_from_maintenance(state, alloc));
    let is_planned = |alloc: &Allocation| alloc.next_allocation.is_nil() && gap(alloc).is_some();
    if job.kind != JobType::Service || !state.allocs_of_job(&job.key()).any(|alloc| is_planned(alloc)) {
        return Vec::new();
    }
    members(state, job, &[Role::Counted]).into_iter().filter_map(|alloc| gap(alloc?)).collect()
}

/// The job stays listed until the member serves. Its start has the usual time, so this is no [`planned_gap`].
fn return_from_maintenance(state: &State, alloc: &Allocation) -> Option<String> {
    let new = Some(alloc).filter(|alloc| is_starting(alloc) && !alloc.previous_allocation.is_nil())?;
    let was_away =
        |last: &Allocation| last.client_status == ClientStatus::Lost || !last.status_changes.is_empty();
    let lost = state.alloc(new.previous_allocation).filter(|last| was_away(last))?;
    let drain = state.node(lost.node_id)?.last_drain.as_ref()?;
    (drain.started_at_ns >= lost.create_time_ns && state.is_protected(new) && !serves(state, new))
        .then(|| format!("{} is starting again after the drain of {}.", new.name, lost.node_name))
}

fn is_starting(alloc: &Allocation) -> bool {
    !alloc.terminal() && alloc.verdict().is_none() && !is_broken(alloc) && !is_restarting(alloc)
}

/// True if every member or canary that the job lacks is planned, or is new and starting. Such a one has a sign of its own.
pub(super) fn lacks_nothing_else(state: &State, job: &Job) -> bool {
    let is_fine = |alloc: &Allocation| {
        planned_gap(state, alloc).is_some() || is_starting(alloc) || serves(state, alloc)
    };
    members(state, job, &[Role::Counted, Role::Canary]).into_iter().all(|alloc| alloc.is_some_and(is_fine))
}

/// The last allocation of each place with such a role that the job should have filled.
fn members<'a>(state: &'a State, job: &Job, roles: &[Role]) -> Vec<Option<&'a Allocation>> {
    let places = Places::of(state, job);
    let owed = places.groups().flat_map(|(_, places)| places).filter(|place| {
        roles.contains(&place.role) && !matches!(place.course, Course::Waits { why: Wait::Gate, .. })
    });
    owed.map(|place| state.alloc(place.alloc_id).map(|alloc| &**alloc)).collect()
}

pub(super) fn planned_gap(state: &State, alloc: &Allocation) -> Option<String> {
    if alloc.is_held() {
        return Some(held(alloc));
    }
    let node = state.node(alloc.node_id).filter(|node| node.is_under_maintenance())?;
    let is_away = node.is_unreachable()
        || is_shutting_down(state, alloc)
        || matches!(alloc.client_status, ClientStatus::Lost | ClientStatus::Unknown | ClientStatus::Pending);
    (is_away && alloc.client_status != ClientStatus::Failed && state.is_protected(alloc)).then(|| {
        format!(
            "{} is protected, and waits for {}, which was drained. `{}` ends that.",
            alloc.name,
            node.name,
            make_eligible(node)
        )
    })
}

/// True if its drained machine is being turned off. The node may count as connected for longer than a sign's patience.
pub(super) fn is_shutting_down(state: &State, alloc: &Allocation) -> bool {
    &*alloc.client_description == model::alloc::SHUTTING_DOWN
        && state.node(alloc.node_id).is_some_and(|node| node.is_under_maintenance() && !node.is_unreachable())
}

pub(super) fn held(alloc: &Allocation) -> String {
    format!(
        "An operator holds {} stopped on {}. `{}` starts it again.",
        alloc.name,
        alloc.node_name,
        drover("alloc release").namespace(&alloc.namespace).argument(alloc.id.short())
    )
}

fn make_eligible(node: &Node) -> Suggestion {
    drover("node eligibility -enable").argument(&node.name)
}
