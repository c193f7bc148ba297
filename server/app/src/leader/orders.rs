//! Proposes the leader's commands, and logs those that an operator wants to know of.

use std::collections::BTreeMap;
use std::time::Duration;

use api::attention::Attention;
use controllers::leader::Order;
use model::NodeStatus;
use state::{Command, JobOperation, Operation, Outcome, Refusal, State};

use crate::metrics::timers;
use crate::{App, CommandError};

/// How long a majority may take to confirm this leader before it writes a node's status.
const CONFIRM_LIMIT: Duration = Duration::from_millis(1_500);
/// The most changes of conditions that are logged for one command.
const CONDITIONS_LOGGED: usize = 20;
const BUSY_PAUSE: Duration = Duration::from_millis(100);

pub(super) async fn carry_out(app: &App, order: Order) {
    if order.needs_confirmation() {
        let confirmed =
            tokio::time::timeout(app.raft.stretched(CONFIRM_LIMIT), app.raft.read_barrier()).await;
        if !matches!(confirmed, Ok(Ok(_))) {
            return;
        }
    }
    let marks_down = matches!(order.command, Command::SetNodeStatus { status: NodeStatus::Down, .. });
    let _timing = marks_down.then(|| timers::NODE_DOWN.start());
    commit(app, order.command).await;
}

/// Tries again only while the queue is full. After any other failure, a controller asks again or a new leader does.
pub(super) async fn commit(app: &App, command: Command) {
    loop {
        match app.propose(command.clone()).await {
            Ok(committed) => return log(&app.state(), &command, &committed.outcome),
            Err(CommandError::NotLeader) => return,
            Err(CommandError::Busy) => tokio::time::sleep(BUSY_PAUSE).await,
            Err(error) => return tracing::warn!(%error, "failed to commit a controller's command"),
        }
    }
}

fn log(state: &State, command: &Command, outcome: &Outcome) {
    let name = |node| state.node(node).map(|node| node.name.as_str()).unwrap_or_default();
    match (command, outcome) {
        (Command::OperateJob { operation: JobOperation::LaunchPeriodic { job, .. } }, outcome) => {
            match outcome {
                Outcome::Refused(Refusal::Forbidden { faults }) => {
                    tracing::warn!(job = %job.id(), "a periodic job launches no child: {}", faults.join("; "));
                }
                _ => tracing::debug!(job = %job.id(), ?outcome, "a periodic job was due"),
            }
        }
        (_, Outcome::Refused(_)) => {}
        (Command::SetNodeStatus { node_id, status: NodeStatus::Ready, event, .. }, _) => {
            tracing::info!(node = %node_id, name = name(*node_id), status = "ready", "{}", event.message);
        }
        (Command::SetNodeStatus { node_id, status, event, .. }, _) => {
            tracing::warn!(node = %node_id, name = name(*node_id), status = status.as_str(), "{}", event.message);
        }
        (Command::Operate { operation: Operation::SetConditions { changes, .. } }, _) => {
            for (subject, condition) in changes.iter().take(CONDITIONS_LOGGED) {
                let Attention { subject, namespace, id, kind, well_since, .. } =
                    Attention::of(subject, &condition.clone().unwrap_or_default());
                if condition.as_ref().is_none_or(|conditions| !conditions.needs_attention()) {
                    tracing::info!(subject, namespace, id, "needs no attention any more");
                } else if well_since.is_none() {
                    // The reason quotes the job, which a reader of the log may have no right to.
                    tracing::info!(subject, namespace, id, kind, "needs attention");
                }
            }
        }
        (Command::Operate { operation: Operation::EndWaitForNodes { .. } }, _) => {
            let silent_nodes = state.nodes().filter(|node| node.owes_inventory).count();
            tracing::info!(
                silent_nodes,
                "the wait for the nodes after the restore is over, and scheduling goes on"
            );
        }
        (Command::Operate { operation: Operation::AdvanceMoves { steps, .. } }, _)
            if !steps.cancel.is_empty() =>
        {
            tracing::info!(allocs = steps.cancel.len(), "moves are given up, and their allocations stay");
        }
        (Command::Operate { operation: Operation::AdvanceDrains { allocs, nodes, .. } }, _) => {
            let mut moves = BTreeMap::new();
            for alloc in allocs.iter().filter_map(|id| state.alloc(*id)) {
                *moves.entry(alloc.node_id).or_insert(0_usize) += 1;
            }
            for (node, allocs) in moves {
                tracing::info!(%node, name = name(node), allocs, "a drain moves allocations off a node");
            }
            for &node in nodes {
                tracing::info!(%node, name = name(node), "a node's drain is complete");
            }
        }
        _ => {}
    }
}
