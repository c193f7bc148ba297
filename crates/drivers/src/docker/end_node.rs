//! Ends all containers of a node whose agent has stopped.

use model::AllocId;

use super::Docker;
use super::description::Socket;
use super::engine::explain;

/// Grace period when all containers of the node are stopped.
const END_TIMEOUT_SECONDS: i32 = 2;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EndNodeError {
    /// The engine may never have been installed. Its containers can also run on without it.
    #[error("nothing listens at {socket}, which `systemctl start {unit}` opens")]
    EngineIsOff { socket: String, unit: &'static str },
    #[error("{0}")]
    Failed(String),
}

impl Docker {
    /// Stops and removes every container of this node or of these allocations, after a short grace period.
    pub async fn end_node(&self, allocs: &[AllocId]) -> Result<(), EndNodeError> {
        if Socket::at(&self.settings.socket) == Socket::Abandoned {
            let unit = if self.settings.is_podman { "podman.socket" } else { "docker" };
            return Err(EndNodeError::EngineIsOff { socket: self.settings.socket.clone(), unit });
        }
        let failed = |error| EndNodeError::Failed(self.settings.worded(explain(&error)));
        self.end_found(&self.node_id.to_string(), "").await.map_err(failed)?;
        for alloc in allocs {
            self.end_found("", &alloc.to_string()).await.map_err(failed)?;
        }
        Ok(())
    }

    async fn end_found(&self, node: &str, alloc: &str) -> Result<(), bollard::errors::Error> {
        let found = self.engine.containers(node, alloc).await?;
        let ended = found.iter().map(|container| async {
            self.engine.stop(&container.id, END_TIMEOUT_SECONDS).await?;
            self.engine.remove(&container.id).await
        });
        futures::future::try_join_all(ended).await?;
        for volume in self.engine.volumes(node, alloc).await? {
            self.engine.remove_volume(&volume.id).await?;
        }
        Ok(())
    }
}
