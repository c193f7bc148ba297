//! Dispatches an `Operation` to its implementation.

mod acl;
mod csi_volumes;
mod deployment_actions;
mod drain;
mod evals;
mod machines;
mod members;
mod membership;
mod mesh;
mod moves;
mod namespaces_and_pools;
mod quota;
mod regions;
mod sentinel;
mod settings;
mod turns;
mod variable;

use super::Tx;
use crate::command::operation::Operation;
use crate::outcome::answer::Answer;
use crate::outcome::{Outcome, Refusal};

impl Tx<'_> {
    pub(super) fn operate(&mut self, operation: &Operation) -> Outcome {
        if let Some(Err(refused)) = operation.tenure().map(|tenure| self.holds_tenure(tenure)) {
            return refused;
        }
        self.try_operate(operation).map_or_else(Outcome::Refused, Outcome::Operated)
    }

    fn try_operate(&mut self, operation: &Operation) -> Result<Answer, Refusal> {
        match operation {
            Operation::PutNamespace { namespace } => self.put_namespace(namespace),
            Operation::DeleteNamespace { name } => self.delete_namespace(name),
            Operation::PutQuota { quota } => Ok(self.put_quota(quota)),
            Operation::DeleteQuota { name } => self.delete_quota(name),
            Operation::PutNodePool { pool } => self.put_node_pool(pool),
            Operation::DeleteNodePool { name } => self.delete_node_pool(name),
            Operation::SetSchedulerConfiguration { config, cas } => self.set_scheduler(config, *cas),
            Operation::SetAutopilotConfiguration { config, cas } => self.set_autopilot(config, *cas),
            Operation::DrainNode { node_id, drain, mark_eligible, meta, accessor_id, seed } => {
                let asked = drain::DrainRequest {
                    drain: drain.as_ref(),
                    mark_eligible: *mark_eligible,
                    meta,
                    accessor_id,
                };
                self.drain_node(*node_id, &asked, *seed)
            }
            Operation::EvaluateNode { node_id, seed } => self.evaluate_node_now(*node_id, *seed),
            Operation::PurgeNode { node_id, seed } => self.purge_node(*node_id, *seed),
            Operation::NoteCopy { node_id, copy } => self.note_copy(*node_id, copy),
            Operation::SettleCopies { node_id, admit } => self.settle_copies(*node_id, *admit),
            Operation::ReclaimNode { node_id, former, seed } => self.reclaim_node(*node_id, *former, *seed),
            Operation::DeleteEvals { ids } => self.delete_evals(ids),
            Operation::ChangeDeployment { id, action, eval_id } => {
                self.change_deployment(*id, action, *eval_id)
            }
            Operation::PutVariable { variable, cas, acquire } => self.put_variable(variable, *cas, *acquire),
            Operation::DeleteVariable { namespace, path, cas } => self.delete_variable(namespace, path, *cas),
            Operation::ReleaseLock { namespace, path, id } => self.release_lock(namespace, path, *id),
            Operation::ExpireLock { namespace, path, id, .. } => self.expire_lock(namespace, path, *id),
            Operation::ReconcileSummaries => {
                self.recount_summaries();
                Ok(DONE)
            }
            Operation::DeleteService { namespace, service, id } => {
                self.delete_service(namespace, service, id).map(|()| DONE)
            }
            Operation::ChangeAcl { change } => self.change_acl(change),
            Operation::ChangeMembership { change } => self.change_membership(change),
            Operation::RemoveRootKey { id } => self.remove_root_key(id),
            Operation::PutAuthority { authority } => self.put_authority(authority),
            Operation::ChangeIntentions { remove, put } => self.change_intentions(remove, put),
            Operation::PutSentinelPolicy { policy } => Ok(self.put_sentinel_policy(policy)),
            Operation::DeleteSentinelPolicy { name } => Ok(self.delete_sentinel_policy(name)),
            Operation::PutRegion { region } => Ok(self.put_region(region)),
            Operation::FollowCluster { cluster_id } => Ok(self.follow_cluster(cluster_id)),
            Operation::SetConditions { changes, .. } => {
                changes
                    .iter()
                    .for_each(|(subject, condition)| self.set_condition(subject, condition.as_ref()));
                Ok(DONE)
            }
            Operation::TakeConsul => Ok(self.take_consul()),
            Operation::TakeTurn { id, step, eval_id, .. } => self.take_turn(*id, *step, *eval_id),
            Operation::ChangeVolume { change } => self.change_volume(change),
            Operation::ChangeAttachments { changes, .. } => {
                changes.iter().for_each(|change| self.change_attachment(change));
                Ok(DONE)
            }
            Operation::AskMoves { moves } => {
                self.ask_moves(moves);
                Ok(DONE)
            }
            Operation::HoldAlloc { id, is_held, eval_id } => {
                self.hold_alloc(*id, *is_held, *eval_id).map(|()| DONE)
            }
            Operation::ExcuseMembers { job, job_modify_index, excused } => {
                self.excuse_members(job, *job_modify_index, excused).map(|()| DONE)
            }
            Operation::AdvanceMoves { steps, seen_index, .. } => {
                self.advance_moves(steps, *seen_index);
                Ok(DONE)
            }
            Operation::AdvanceDrains { allocs, nodes, seed, seen_index, .. } => {
                self.advance_drains(allocs, nodes, *seed, *seen_index);
                Ok(DONE)
            }
            Operation::TakeInventory { node_id, restored_index, part } => {
                self.take_inventory(*node_id, *restored_index, part).map(|()| DONE)
            }
            Operation::DeleteVolumeClaim { node_id, id, seed } => {
                self.delete_volume_claim(*node_id, id, *seed)
            }
            Operation::GiveUpFiles { files } => {
                self.give_up_files(files);
                Ok(DONE)
            }
            Operation::EndDoubt { job } => {
                self.end_doubt(job.as_ref());
                Ok(DONE)
            }
            Operation::EndWaitForNodes { .. } => Ok(self.end_wait_for_nodes()),
            Operation::CompareAttachments { plugin_id, attached, .. } => {
                Ok(self.compare_attachments(plugin_id, attached))
            }
        }
    }
}

const DONE: Answer = Answer::Done;
