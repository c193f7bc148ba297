//! Finds out whether the engine sees the mounts with which `pinned_mounts` keeps a task from swapping a source.

use std::collections::HashMap;
use std::path::Path;
use std::time::Duration;

use bollard::errors::Error;
use bollard::models::{ContainerCreateBody, HostConfig, Mount, MountType};
use bollard::query_parameters::CreateContainerOptions;
use tokio::net::UnixStream;
use workdir::PinProbe;

use super::engine::{explain, status};
use super::{Docker, labels};

const TIMEOUT: Duration = Duration::from_secs(20);

/// Why a task could swap the source of a container's mount for a link.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MountExposure {
    #[error("the agent may not mount (run it as root, or give its container SYS_ADMIN)")]
    CannotMount,
    #[error(
        "the container engine does not see the agent's mounts (share the data directory with the machine, as rshared)"
    )]
    UnseenByEngine,
    /// Another probe may have a result.
    #[error("the agent cannot tell whether the container engine sees its mounts ({0})")]
    Unknown(String),
}

impl Docker {
    pub(super) async fn probe_mounts(&self, alloc_dir: &Path) -> Result<(), MountExposure> {
        let dir = alloc_dir.to_owned();
        let mounted = runtime::task::spawn_blocking(move || PinProbe::mount(&dir)).await;
        let mounted = mounted.unwrap_or_else(|error| Err(error.into()));
        let probe = mounted.map_err(|error| MountExposure::Unknown(error.to_string()))?;
        let probe = probe.ok_or(MountExposure::CannotMount)?;
        if self.engine_pid().await.is_some_and(|pid| probe.is_seen_by(pid)) {
            return Ok(());
        }
        // An agent in a container cannot look into the engine's process, so the engine has to show what it sees.
        let unknown = |error| MountExposure::Unknown(self.settings.worded(explain(&error)));
        let asked = async {
            match self.can_bind(probe.path()).await {
                // The refusal may have another cause, such as a full disk.
                Err(error) if status(&error).is_some() => {
                    self.can_bind(Path::new("/dev/null")).await.map_err(unknown)?;
                    Err(MountExposure::UnseenByEngine)
                }
                bound => bound.map_err(unknown),
            }
        };
        tokio::time::timeout(TIMEOUT, asked)
            .await
            .unwrap_or_else(|_| Err(unknown(Error::RequestTimeoutError)))
    }

    /// `None` if the engine runs outside of the agent's namespace of processes.
    #[expect(clippy::disallowed_methods, reason = "the operator has named the engine's socket")]
    async fn engine_pid(&self) -> Option<i32> {
        let socket = UnixStream::connect(&self.settings.socket).await.ok()?;
        socket.peer_cred().ok()?.pid().filter(|pid| *pid > 0)
    }

    /// Creates a container that never starts, and removes it. An engine refuses to create one without its mount's source.
    async fn can_bind(&self, source: &Path) -> Result<(), Error> {
        let name = format!("drover_mount_probe_{}", self.node_id);
        let mount = Mount {
            typ: Some(MountType::BIND),
            source: Some(source.display().to_string()),
            target: Some("/probe".to_owned()),
            read_only: Some(true),
            ..Mount::default()
        };
        let body = ContainerCreateBody {
            image: Some(self.pause_image().await?),
            labels: Some(HashMap::from([(labels::ROLE.to_owned(), "probe".to_owned())])),
            host_config: Some(HostConfig {
                mounts: Some(vec![mount]),
                network_mode: Some("none".to_owned()),
                ..HostConfig::default()
            }),
            ..ContainerCreateBody::default()
        };
        // A killed agent may have left one.
        self.engine.remove(&name).await?;
        let options = CreateContainerOptions { name: Some(name.clone()), ..Default::default() };
        self.engine.client()?.create_container(Some(options), body).await?;
        self.engine.remove(&name).await
    }
}
