//! Removes a machine, unless that would break the quorum or abandon protected data.

use api::machines::MachineRemoval;
use futures::future::join_all;
use model::{Allocation, Node, NodeId};
use raft::Member;
use state::State;

use crate::Machines;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;

/// A busy server misses single probes, so it counts as failed only after this many.
const PROBES: usize = 5;

/// A removal that may go ahead once the machine is drained.
struct Checked {
    summary: MachineRemoval,
    /// The machine's server in raft, and a voter that could lead in its place.
    server: Option<(u64, u64)>,
}

impl Machines<'_> {
    /// Changes nothing. With `force`, the machine's data is no obstacle.
    ///
    /// # Errors
    /// Says why the machine could not be removed even after a drain.
    pub async fn preview_removal(
        self,
        caller: &Caller,
        id: NodeId,
        force: bool,
    ) -> Result<MachineRemoval, ApiError> {
        Ok(self.check_removal(caller, id, force).await?.summary)
    }

    /// With `force`, neither the machine's data nor its allocations are an obstacle.
    ///
    /// # Errors
    /// As [`Machines::preview_removal`], and if the machine has not been drained.
    pub async fn remove(self, caller: &Caller, id: NodeId, force: bool) -> Result<MachineRemoval, ApiError> {
        let _alone = self.app.removing_machine.lock().await;
        let Checked { summary, server } = self.check_removal(caller, id, force).await?;
        if summary.can_drain && summary.live_allocations > 0 && !force {
            return Err(ApiError::BadRequest(
                "the machine still runs allocations; drain its node first".to_owned(),
            ));
        }
        // Raft comes first, because that change may need the machine's vote, and so its connections.
        match server {
            Some((member, successor)) if member == self.app.raft.server_id() => {
                self.app.raft.transfer_leadership(successor).await?;
                return Err(ApiError::NotLeader);
            }
            Some((member, _)) => self.app.raft.remove_member(member).await?,
            None => {}
        }
        let state = self.app.state();
        let release = state.node(id).filter(|_| force).and_then(|node| state.release_of_files_on(node, None));
        self.operate(state.removal_of(id, self.app.seed(), false)).await?;
        self.app.operate_each(release).await?;
        tracing::warn!(machine = %id, "a machine was removed");
        Ok(summary)
    }

    async fn check_removal(self, caller: &Caller, id: NodeId, force: bool) -> Result<Checked, ApiError> {
        self.ca()?;
        let state = self.app.state();
        let machine = state.machine(id).ok_or_else(|| ApiError::NotFound("machine not found".to_owned()))?;
        super::tokens::require_for(caller, machine.role)?;
        let server = match self.servers(&state).into_iter().find(|(_, owner)| owner.id == id) {
            Some((member, _)) => Some((member.id, self.check_quorum_without(&member).await?)),
            None => None,
        };
        let node = state.node(id);
        if let Some(data) = node.filter(|_| !force).and_then(|node| protected_data(&state, node)) {
            return Err(ApiError::BadRequest(format!("{data}; to give the data up, add -force")));
        }
        let summary = MachineRemoval {
            can_drain: node.is_some_and(|node| !node.is_unreachable()),
            live_allocations: state.allocs_of_node(id).filter(|alloc| !alloc.client_status.terminal()).count()
                as u64,
            servers_left: self.app.raft.members().len().saturating_sub(server.iter().len()) as u64,
        };
        Ok(Checked { summary, server })
    }

    async fn can_vote(self, voter: &Member) -> bool {
        for _ in 0..PROBES {
            if let Ok(condition) = crate::servers::health::ask(self.app, voter).await {
                return !condition.disk_full;
            }
        }
        false
    }

    /// Asks the other voters now, because the last probe may have missed a failure. Returns one that answers.
    async fn check_quorum_without(self, leaving: &Member) -> Result<u64, ApiError> {
        let mut voters = self.app.raft.members();
        voters.retain(|member| member.voter && member.id != leaving.id);
        let is_able = join_all(voters.iter().map(|voter| self.can_vote(voter))).await;
        let (able, failed): (Vec<_>, Vec<_>) = voters.iter().zip(is_able).partition(|(_, is_able)| *is_able);
        match able.first() {
            Some((voter, _)) if able.len() > failed.len() => Ok(voter.id),
            _ if voters.is_empty() => Err(ApiError::BadRequest(
                "it is the only server that votes; join others until the cluster has three".to_owned(),
            )),
            _ => Err(ApiError::BadRequest(format!(
                "the other servers would have no quorum; first repair or remove {}",
                Vec::from_iter(failed.iter().map(|(voter, _)| voter.name.as_str())).join(", ")
            ))),
        }
    }
}

/// Says which data would be abandoned, and how to keep it. It names no job, which the caller may not be allowed to read.
fn protected_data(state: &State, node: &Node) -> Option<String> {
    if let Some(directory) = state.awaited_data(node) {
        let is_dynamic = node.dynamic_volumes.contains_key(directory.name());
        let then_delete = if is_dynamic { " and delete it with `drover volume delete`" } else { "" };
        return Some(format!(
            "a job needs its {directory}; move the data, then release it with `drover volume claim \
             delete`{then_delete}, or run `drover node reclaim` if the machine was reinstalled"
        ));
    }

    if let Some(volume) = node.dynamic_volumes.values().next() {
        return Some(format!(
            "the cluster would forget its host volume {:?}; move the data and run `drover volume delete`, or run `drover \
             node reclaim` if the machine was reinstalled",
            volume.name
        ));
    }
    let has_local_data = |alloc: &Allocation| {
        let data = alloc.group().map(model::TaskGroup::data).unwrap_or_default();
        // A host volume counts while it has a claim, which the operator may have released.
        data.iter().any(|data| {
            data.stays_behind() && !matches!(data.store, model::job::data::Store::HostVolume { .. })
        })
    };
    let alloc = state
        .allocs_of_node(node.id)
        .find(|alloc| !alloc.terminal() && state.is_protected(alloc) && has_local_data(alloc))?;
    Some(format!(
        "the protected allocation {} keeps data on it; move that job and its data first",
        alloc.id.short()
    ))
}
