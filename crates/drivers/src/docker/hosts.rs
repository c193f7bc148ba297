//! Finds the `/etc/hosts` of a running container.

use std::io;
use std::path::Path;

use workdir::Dir;

use super::engine::explain;
use super::{Docker, container_name, names};
use crate::TaskConfig;
use crate::hosts_file::{HostsFile, NAME, TARGET};

impl Docker {
    /// In the default network it is the engine's file, because only that has the container's own address at its start.
    #[expect(clippy::disallowed_methods, reason = "the directory is the engine's")]
    pub(super) async fn find_hosts(&self, task: &TaskConfig) -> io::Result<Option<HostsFile>> {
        if names::shared(task, &self.options_of(task).map_err(io::Error::other)?.reader).is_some() {
            return Ok(Some(HostsFile { dir: task.dirs.open_control()? }));
        }
        let found = self.engine.inspect(&container_name(task)).await;
        let found = found.map_err(|error| io::Error::other(explain(&error)))?;
        // If the job mounts a file of its own there, the engine names that one.
        let mut targets = found.mounts.iter().flatten().filter_map(|mount| mount.destination.as_deref());
        if targets.any(|target| Path::new(target) == Path::new(TARGET)) {
            return Ok(None);
        }
        let path = Path::new(found.hosts_path.as_deref().unwrap_or_default());
        let usual = Path::new("containers").join(found.id.as_deref().unwrap_or_default()).join(NAME);
        let dir = path.parent().filter(|_| path.ends_with(usual)).ok_or(io::ErrorKind::NotFound)?;
        Ok(Some(HostsFile { dir: Dir::open_trusted(dir)? }))
    }
}
