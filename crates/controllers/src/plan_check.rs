//! Drops placements that no longer fit the newest snapshot before a plan is proposed.
//!
//! This is only an optimization that keeps useless plans out of the log. `state::apply` checks every node again.

use std::collections::{BTreeMap, BTreeSet};

use model::id::NodeId;
use model::{AllocatedResources, Evaluation, Plan, PlanResult};
use sorting::Inserted;
use state::{Command, Outcome, Refusal, State};

/// The command to propose for a scheduler decision.
#[derive(Debug)]
pub struct Step {
    pub command: Command,
    /// Number of nodes trimmed from the plan. If there are any, the evaluation must run again.
    pub trimmed: usize,
}

/// Builds the command that applies the plan and writes `evals`. `None` if nothing usable remains, in which case the
/// evaluation must run again on a newer snapshot.
pub fn step(state: &State, tenure: u64, mut plan: Plan, mut evals: Vec<Evaluation>) -> Option<Step> {
    if plan.is_empty() {
        return Some(Step { command: Command::UpdateEvals { tenure, evals }, trimmed: 0 });
    }
    let trimmed = trim(state, &mut plan).len();
    if trimmed > 0 && (plan.is_empty() || plan.all_at_once) {
        return None;
    }
    // Apply the rest, but leave the evaluation pending.
    evals.retain(|eval| trimmed == 0 || plan.is_for_preempted(eval));
    Some(Step { command: Command::ApplyPlan { tenure, plan: Box::new(plan), evals }, trimmed })
}

/// Whether the outcome of a [`Step`] completes the evaluation.
///
/// # Errors
/// The state machine refused the command.
pub fn done(outcome: Outcome, trimmed: usize) -> Result<bool, Refusal> {
    match outcome {
        // A stale plan also needs another run: the job, the evaluation or the quota's usage has changed.
        Outcome::Plan(PlanResult { trimmed: late, stale, .. }) => {
            Ok(trimmed == 0 && late.is_empty() && !stale)
        }
        Outcome::Refused(refusal) => Err(refusal),
        _ => Ok(true),
    }
}

/// Removes placements that cannot be applied and returns their nodes.
pub fn trim(state: &State, plan: &mut Plan) -> Vec<NodeId> {
    if state.job_version(&plan.job, plan.job_create_index, plan.job_version).is_none() {
        let nodes: BTreeSet<_> = plan.placements.drain(..).map(|placement| placement.node_id).inserted();
        return nodes.into_iter().collect();
    }
    let preempted = plan.placements.iter().flat_map(|placement| &placement.preempted);
    let stopped: BTreeSet<_> =
        plan.stops.iter().map(|stop| &stop.alloc_id).chain(preempted).copied().inserted();
    let mut by_node: BTreeMap<NodeId, Vec<AllocatedResources>> = BTreeMap::new();
    for (placement, resources) in plan.placements.iter().zip(state.resources_of(plan)) {
        if let Some(resources) = resources {
            by_node.entry(placement.node_id).or_default().push(resources);
        }
    }
    let takes = |node_id: NodeId, new: &[AllocatedResources]| {
        let Some(node) = state.node(node_id).filter(|node| node.ready()) else {
            return false;
        };
        state.node_takes(node, &stopped, new.iter()).is_ok()
    };
    let refused: BTreeSet<NodeId> = by_node
        .iter()
        .filter(|(node_id, new)| !takes(**node_id, new))
        .map(|(node_id, _)| *node_id)
        .inserted();
    plan.placements.retain(|placement| !refused.contains(&placement.node_id));
    refused.into_iter().collect()
}
