//! What the servers do between a restore and the end of the nodes' reports. See `docs/internals/restore.md`.

use std::time::Duration;

use model::NodeId;
use model::takeover::{Inventory, Takeover};
use proto::v1::{InventoryRequest, RootKeyIds};
use state::{Command, Operation, Outcome, Table};
use transport::Lane;

use crate::requests::error::ApiError;
use crate::requests::write_reply::from_reply;
use crate::{Backups, CommandError};

/// How often a read of services looks whether the nodes have reported.
const LOOK_EVERY: Duration = Duration::from_millis(50);

impl Backups<'_> {
    /// Writes a part of a node's inventory through the leader.
    pub async fn take_inventory(
        self,
        node: NodeId,
        restored_index: u64,
        part: Inventory,
    ) -> Result<u64, CommandError> {
        if self.app.leads() {
            return self.take_inventory_here(node, restored_index, part).await;
        }
        let mut leader = self.app.nodes().leader_client(Lane::Requests).ok_or(CommandError::NotLeader)?;
        let request = InventoryRequest {
            node_id: node.text(),
            restored_index,
            part: model::codec::encode(&part).into(),
        };
        let reply = leader.take_inventory(request).await;
        from_reply(reply.map_err(|status| CommandError::Unknown(status.message().to_owned()))?.into_inner())
    }

    /// Writes it on this server, which must be the leader.
    pub async fn take_inventory_here(
        self,
        node_id: NodeId,
        restored_index: u64,
        part: Inventory,
    ) -> Result<u64, CommandError> {
        let ids: Vec<_> = part.allocs.iter().map(|found| found.alloc.id).collect();
        let operation = Operation::TakeInventory { node_id, restored_index, part: Box::new(part) };
        let committed = self.app.propose(Command::Operate { operation }).await?;
        if let Outcome::Refused(refusal) = committed.outcome {
            return Err(CommandError::Refused(refusal.to_string()));
        }
        let state = self.app.state();
        for own in state
            .takeover()
            .iter()
            .flat_map(|takeover| &takeover.stopped_list)
            .filter(|alloc| ids.contains(&alloc.id))
        {
            let (namespace, job, node) = (&own.namespace, &own.job_id, &own.node_name);
            tracing::warn!(alloc = %own.id, namespace, job, node, "the restored backup has no place for an allocation; it will be stopped");
        }
        Ok(committed.index)
    }

    /// An agent renews the identities that none of these keys has signed. `None` if no backup was ever restored.
    pub fn root_keys_after_restore(self) -> Option<RootKeyIds> {
        let state = self.app.state();
        (state.restored_index() > 0)
            .then(|| RootKeyIds { ids: state.trusted_root_keys().map(|key| key.id.clone()).collect() })
    }

    /// # Errors
    /// The server waits for a restore. A proxy keeps its routes after an error, and drops them after an empty list.
    pub fn require_known_services(self) -> Result<(), ApiError> {
        // A key that was left in the configuration must not hide the services of a working cluster.
        let is_new =
            |state: &state::State| state.restored_index() == 0 && state.table_index(Table::Services) == 0;
        if self.app.options.await_restore && is_new(&self.app.state()) {
            let text =
                "the services are unknown until a backup is restored, because server.await_restore is set";
            return Err(ApiError::Internal(text.to_owned()));
        }
        Ok(())
    }

    /// Waits for the nodes in the first seconds after a restore. The backup's services are where they were at its time,
    /// and a proxy that read them would send requests to nothing.
    pub async fn until_services_are_current(self) {
        let are_outdated = || {
            let state = self.app.state();
            let is_recent = |takeover: &Takeover| {
                self.app.clock.now_ns().abs_diff(takeover.began_ns) < Takeover::RECONNECT_NS.unsigned_abs()
            };
            state.takeover().is_some_and(is_recent) && state.awaited_nodes().next().is_some()
        };
        while are_outdated() {
            Box::pin(tokio::time::sleep(LOOK_EVERY)).await;
        }
    }
}
