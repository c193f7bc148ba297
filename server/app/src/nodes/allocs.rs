//! Allocation writes: status updates from client agents, and stops.

use bytes::Bytes;
use model::alloc::DesiredTransition;
use model::id::{AllocId, EvalId, JobKey, NodeId};
use model::{EvalStatus, Evaluation, TaskGroup, Trigger};
use proto::v1::UpdateAllocsRequest;
use state::{Command, Outcome};
use transport::Lane;

use crate::requests::error::ApiError;
use crate::requests::write_reply::from_reply;
use crate::{CommandError, Nodes};

pub struct StopResult {
    pub index: u64,
    /// The evaluation that stops and replaces the allocation.
    pub eval_id: EvalId,
}

fn delays_shutdown(group: &TaskGroup) -> bool {
    group.shutdown_delay_ns.is_some_and(|delay| delay > 0)
        || group.tasks.iter().any(|task| task.shutdown_delay_ns > 0)
}

impl Nodes<'_> {
    /// Writes an agent's encoded updates through the leader, which alone decodes them. Retries are safe, because `apply`
    /// skips known updates.
    pub async fn update_allocs(
        self,
        node_id: NodeId,
        secret_hash: &str,
        updates: Vec<Bytes>,
    ) -> Result<u64, CommandError> {
        if self.app.leads() {
            return self.update_allocs_here(node_id, secret_hash, &updates).await;
        }
        let Some(mut leader) = self.leader_client(Lane::Requests) else {
            return Err(CommandError::NotLeader);
        };
        let message = UpdateAllocsRequest {
            node_id: node_id.to_string(),
            secret_hash: secret_hash.to_owned(),
            updates,
        };
        match leader.update_allocs(message).await {
            Ok(reply) => from_reply(reply.into_inner()),
            Err(status) => Err(CommandError::Unknown(status.message().to_owned())),
        }
    }

    /// Stops an allocation so that the scheduler replaces it.
    pub async fn stop_alloc(
        self,
        id: AllocId,
        no_shutdown_delay: bool,
        reschedule: bool,
    ) -> Result<StopResult, ApiError> {
        let state = self.app.state();
        let unknown = || ApiError::NotFound("allocation not found".into());
        let alloc = state.alloc(id).ok_or_else(unknown)?;
        let transition = DesiredTransition {
            migrate: Some(true),
            reschedule: Some(reschedule),
            no_shutdown_delay: Some(no_shutdown_delay),
            ..DesiredTransition::default()
        };
        let eval = Evaluation {
            id: EvalId(self.app.mint.uuid()),
            namespace: alloc.namespace.clone(),
            priority: alloc.job.priority,
            kind: alloc.job.kind.clone(),
            triggered_by: Trigger::AllocStop,
            job_id: alloc.job_id.clone(),
            job_modify_index: alloc.job.modify_index,
            deployment_id: alloc.deployment_id,
            status: EvalStatus::Pending,
            ..Evaluation::default()
        };
        let eval_id = eval.id;
        let command = Command::TransitionAllocs { transitions: vec![(id, transition)], evals: vec![eval] };
        let committed = self.app.propose(command).await?;
        match committed.outcome {
            Outcome::Refused(refusal) => Err(refusal.into()),
            _ => Ok(StopResult { index: committed.index, eval_id }),
        }
    }

    /// Marks a job's allocations to skip their `shutdown_delay` when they are stopped.
    pub async fn skip_shutdown_delays(self, job: &JobKey) -> Result<(), ApiError> {
        let state = self.app.state();
        let skip = DesiredTransition { no_shutdown_delay: Some(true), ..DesiredTransition::default() };
        let transitions: Vec<_> = state
            .allocs_of_job(job)
            // One that is stopped already may be in the middle of its delay.
            .filter(|alloc| !alloc.client_status.terminal() && alloc.group().is_some_and(delays_shutdown))
            .map(|alloc| (alloc.id, skip))
            .collect();
        if !transitions.is_empty() {
            self.app.propose(Command::TransitionAllocs { transitions, evals: Vec::new() }).await?;
        }
        Ok(())
    }

    /// Writes an agent's updates on this server, which must be the leader.
    pub async fn update_allocs_here(
        self,
        node_id: NodeId,
        secret_hash: &str,
        updates: &[Bytes],
    ) -> Result<u64, CommandError> {
        let known = self.app.state().node(node_id).is_some_and(|node| node.secret_hash == secret_hash);
        if !known {
            return Err(CommandError::Refused("node secret does not match".to_owned()));
        }
        let updates: Result<_, _> = updates.iter().map(|update| model::codec::decode(update)).collect();
        let mut updates: Vec<model::AllocUpdate> =
            updates.map_err(|error| CommandError::Refused(error.to_string()))?;
        let now_ns = self.app.clock.now_ns();
        updates.iter_mut().for_each(|update| update.limit_times(now_ns));
        let committed =
            self.app.propose(Command::UpdateAllocs { node_id, updates, seed: self.app.seed() }).await?;
        match committed.outcome {
            Outcome::Refused(refusal) => Err(CommandError::Refused(refusal.to_string())),
            _ => Ok(committed.index),
        }
    }
}
