//! Gives an empty directory at an image's `VOLUME` its first files, as the engine does for a new volume.
//!
//! The engine copies from one container to another, because it keeps the owners and follows no link out of them.

use std::io;
use std::path::Path;

use bollard::errors::Error;
use bollard::query_parameters::{DownloadFromContainerOptions, UploadToContainerOptions};
use futures::TryStreamExt;

use super::KeptPath;
use super::hidden::{self, Holder};
use crate::TaskConfig;
use crate::docker::Docker;
use crate::docker::engine::{Engine, explain};

#[derive(Debug, thiserror::Error)]
pub(in crate::docker) enum FillError {
    #[error("cannot fill the image's VOLUME: {}", explain(.0))]
    Engine(#[from] Error),
    #[error(
        "the task's files in {path} were in a volume of the engine, which the container {holder} holds, and the job's \
         mount has other files there or cannot take them. Empty that directory to go on with the former. To go on with \
         the latter, run `docker rm {holder}` on the node"
    )]
    TwoSets { path: String, holder: String },
}

impl Docker {
    /// The task's `container` has been created from `image`, and has not been started.
    pub(in crate::docker) async fn fill_volumes(
        &self,
        task: &TaskConfig,
        image: &str,
        container: &str,
        kept: &[KeptPath],
    ) -> Result<(), FillError> {
        for KeptPath { path, is_empty, is_inner } in kept {
            let mut is_empty = *is_empty;
            let inherited = match is_empty {
                true => hidden::hold_for_successor(&self.engine, task, image, path).await?,
                false => None,
            };
            for holder in hidden::holders(&self.engine, task, path).await? {
                self.take_over(holder, container, path, is_empty).await?;
                is_empty = false;
            }
            if let Some(volume) = inherited {
                // A container that the plugin keeps still has it. Then it goes with its allocation.
                let _ = self.engine.remove_volume(&volume).await;
            }
            if is_empty && *is_inner {
                let probe = self.create_probe(task, image).await?;
                let copied = copy(&self.engine, &probe, container, path).await;
                self.engine.remove(&probe).await?;
                copied?;
            }
        }
        Ok(())
    }

    async fn take_over(
        &self,
        holder: Holder,
        container: &str,
        path: &Path,
        is_empty: bool,
    ) -> Result<(), FillError> {
        if !is_empty && !holder.copy_has_begun() {
            return Err(FillError::TwoSets { path: path.display().to_string(), holder: holder.0 });
        }
        let holder = holder.begin_copy(&self.engine).await?;
        copy(&self.engine, &holder.0, container, path).await?;
        // The volume itself stays, until an operator prunes the engine's volumes.
        Ok(self.engine.remove(&holder.0).await?)
    }
}

/// Copies a directory to the same path of another container.
async fn copy(engine: &Engine, from: &str, to: &str, path: &Path) -> Result<(), Error> {
    let client = engine.long_poll_client()?;
    let whole = DownloadFromContainerOptions { path: path.display().to_string() };
    let archive = client.download_from_container(from, Some(whole)).map_err(io::Error::other);
    let into = UploadToContainerOptions {
        path: path.parent().unwrap_or(path).display().to_string(),
        // Podman would give all files to the container's user.
        copy_uidgid: Some("false".to_owned()),
        ..UploadToContainerOptions::default()
    };
    client.upload_to_container(to, Some(into), bollard::body_try_stream(archive)).await
}
