//! Removes leftover containers and the volumes of their images, retrying if the engine is unreachable.

use std::time::Duration;

use bollard::errors::Error;
use model::NodeId;

use super::engine::{Engine, Listed, explain};

/// Pause between retries.
const RETURN_PAUSE: Duration = Duration::from_secs(5);

/// The containers of one node, or of one allocation.
#[derive(Clone)]
pub(super) struct Removal {
    engine: Engine,
    node: String,
    alloc: String,
}

impl Removal {
    pub(super) fn of(engine: &Engine, node: NodeId) -> Self {
        Removal { engine: engine.clone(), node: node.to_string(), alloc: String::new() }
    }

    /// An agent that has lost its state has a new id, so its old containers have the label of another node.
    pub(super) fn of_alloc(engine: &Engine, alloc: model::AllocId) -> Self {
        Removal { engine: engine.clone(), node: String::new(), alloc: alloc.to_string() }
    }

    /// Removes the chosen containers and volumes. Fails if the engine is unreachable.
    pub(super) async fn now(&self, chosen: impl Fn(&Listed) -> bool) -> Result<(), Error> {
        let found = self.engine.containers(&self.node, &self.alloc).await?;
        for container in found.into_iter().filter(&chosen) {
            if let Err(error) = self.engine.remove(&container.id).await {
                let error = explain(&error);
                tracing::warn!(alloc = %container.alloc, container = container.id, error, "cannot remove a container");
            }
        }
        for volume in self.engine.volumes(&self.node, &self.alloc).await?.into_iter().filter(chosen) {
            if let Err(error) = self.engine.remove_volume(&volume.id).await {
                tracing::warn!(alloc = %volume.alloc, volume = volume.id, error = explain(&error), "cannot remove a volume");
            }
        }
        Ok(())
    }

    /// Removes the chosen containers in the background once the engine is reachable.
    pub(super) fn later(self, chosen: impl Fn(&Listed) -> bool + Send + Sync + 'static) {
        runtime::task::spawn(async move {
            let Err(error) = self.now(&chosen).await else { return };
            tracing::debug!(
                error = explain(&error),
                "containers will be removed once the Docker engine answers"
            );
            loop {
                tokio::time::sleep(RETURN_PAUSE).await;
                if self.now(&chosen).await.is_ok() {
                    return;
                }
            }
        });
    }
}
