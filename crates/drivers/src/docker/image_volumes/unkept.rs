//! Looks into the volumes of a running container that go with its allocation.
//!
//! The engine lists the files, because an agent that is not root, or that is in a container itself, cannot open them.

use std::io::{self, Read};

use bollard::query_parameters::DownloadFromContainerOptions;
use futures::TryStreamExt;
use model::AllocId;
use tokio_util::io::{StreamReader, SyncIoBridge};

use super::{Cover, cover_of, declared, volume_prefix};
use crate::docker::engine::{Engine, with_retry};

/// A look passes at most so much of the files that came with the image. The engine locks the container meanwhile.
const SEARCH_BYTES_MAX: u64 = 256 << 20;

/// The declared paths at which the job mounts nothing that the task can write.
pub(in crate::docker) async fn paths(engine: &Engine, container: &str, alloc: AllocId) -> Vec<String> {
    let Ok(found) = with_retry(|| engine.inspect(container)).await else { return Vec::new() };
    let (Some(config), Some(host)) = (&found.config, &found.host_config) else { return Vec::new() };
    let unkept =
        declared(config.volumes.iter().flatten()).into_iter().filter(|path| match cover_of(host, path) {
            Cover::Exact(Some(mount)) => mount.source.to_string_lossy().starts_with(&volume_prefix(alloc)),
            Cover::Exact(None) | Cover::Above(_) => false,
            Cover::Nothing => true,
        });
    unkept.map(|path| path.display().to_string()).collect()
}

/// True if a regular file below `path` has changed since this time, ns since 1970. The image's own files keep their times.
pub(in crate::docker) async fn has_new_file(
    engine: &Engine,
    container: &str,
    path: &str,
    since_ns: i64,
) -> io::Result<bool> {
    let client = engine.long_poll_client().map_err(io::Error::other)?;
    let whole = DownloadFromContainerOptions { path: path.to_owned() };
    let parts = client.download_from_container(container, Some(whole)).map_err(io::Error::other);
    let archive = SyncIoBridge::new(StreamReader::new(Box::pin(parts))).take(SEARCH_BYTES_MAX);
    let since_s = since_ns.unsigned_abs() / 1_000_000_000;
    let search = move || {
        for entry in tar::Archive::new(archive).entries()? {
            let entry = entry?;
            if entry.header().entry_type().is_file() && entry.header().mtime()? >= since_s {
                return Ok(true);
            }
        }
        Ok(false)
    };
    runtime::task::spawn_blocking(search).await.map_err(io::Error::other)?
}
