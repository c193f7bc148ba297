//! The one answer that all readers give: what the state shows at this moment, and what the leader has stored.

use model::condition::{ConditionKind, Conditions, Fault, Subject};
use model::node::Eligibility;
use model::shell::drover;
use model::{Job, Node, NodeStatus};
use state::State;

use super::defect::{lost_address, unseen_task};
use super::wording::quoted;
use super::{Health, history, maintenance, reason};

const SENTENCES_MAX: usize = 10;

/// Why a job needs attention, if it does.
pub fn job_condition(state: &State, job: &Job) -> Option<Conditions> {
    Health::evident(state, job, state.job_summary(&job.key())?)
        .conditions(state, job, |kind| reason::of_evident(state, job, kind))
}

impl Health {
    /// Joins this evident health and the job's stored conditions.
    pub(super) fn conditions(
        self,
        state: &State,
        job: &Job,
        reason: impl Fn(ConditionKind) -> String,
    ) -> Option<Conditions> {
        if self.is_at_rest() || history::is_superseded(state, job) {
            return None;
        }
        let evident = self.kinds(state, job).into_iter().map(|kind| Fault { kind, reason: reason(kind) });
        Conditions::present(state.condition(&Subject::Job(job.key())), evident)
    }
}

/// Why a node needs attention, if it does.
pub fn node_condition(state: &State, node: &Node) -> Option<Conditions> {
    Conditions::present(state.condition(&Subject::Node(node.id)), node_faults(state, node))
}

/// All that is wrong with a node now, with its warnings.
pub fn node_faults(state: &State, node: &Node) -> Vec<Fault> {
    let name = &node.name;
    // What a silent node has reported may be long over.
    let mut faults = if node.is_unreachable() {
        vec![maintenance::of_node(node).unwrap_or_else(|| silence(node))]
    } else {
        while_connected(state, node)
    };
    let mut add = |kind, reason| faults.push(Fault { kind, reason });
    if let Some(copy) = node.copies.last() {
        add(ConditionKind::Copied, node.copy_advice(&copy.address));
    } else if node.awaits_admission() && !node.is_unreachable() {
        add(ConditionKind::Copied, node.admission_advice());
    }
    if node.drain.is_some() {
        add(ConditionKind::Draining, format!("The allocations of client {name} are moving to others."));
    } else if node.eligibility == Eligibility::Ineligible && maintenance::of_node(node).is_none()
        || node.status == NodeStatus::Initializing
        || node.is_awaited()
    {
        let reason = format!("Client {name} takes no new allocations. Those that it has keep running.");
        add(ConditionKind::Ineligible, reason);
    }
    faults
}

pub(super) fn silence(node: &Node) -> Fault {
    let kind =
        if node.status == NodeStatus::Down { ConditionKind::Down } else { ConditionKind::Disconnected };
    let name = &node.name;
    let mut reason = format!("Client {name} has stopped sending heartbeats.");
    if !node.dynamic_volumes.is_empty() || !node.volume_claims.is_empty() {
        let reclaim = drover("node reclaim").argument(name);
        reason += &format!(" If you have reinstalled it, `{reclaim}` gives it back its host volumes.");
    }
    Fault { kind, reason }
}

/// What a node has said of itself, which includes all its warnings.
pub fn reported_faults(node: &Node) -> Vec<Fault> {
    let name = &node.name;
    let mut faults = node.faults.list();
    for fault in &mut faults {
        // One limit for the whole text would cut off the later remedies.
        let text = Vec::from_iter(fault.reason.splitn(SENTENCES_MAX, ". ").map(quoted)).join(". ");
        fault.reason = match fault.kind {
            ConditionKind::CannotWrite => format!("Client {name} starts no tasks. {text}."),
            ConditionKind::ClockOff => format!("The clock of client {name} is {text} its server's."),
            ConditionKind::LogsStuck => format!("Client {name} cannot send its tasks' output to {text}."),
            _ => format!("Client {name}: {text}."),
        };
    }
    faults
}

fn while_connected(state: &State, node: &Node) -> Vec<Fault> {
    let name = &node.name;
    let mut faults = reported_faults(node);
    let occupying: Vec<_> = state.allocs_of_node(node.id).filter(|alloc| alloc.occupies()).collect();
    faults.extend(occupying.iter().find_map(|alloc| unseen_task(node, alloc)).map(|task| Fault {
        kind: ConditionKind::Unknown,
        reason: format!(
            "Client {name} has tasks of the driver {}, which is off or does not answer.",
            task.driver
        ),
    }));
    let mut live = occupying.iter().filter(|alloc| !alloc.terminal());
    faults.extend(live.find_map(|alloc| lost_address(node, alloc)).map(|address| Fault {
        kind: ConditionKind::AddressChanged,
        reason: format!("Client {name} no longer has the address {address}, which allocations still use."),
    }));
    faults
}
