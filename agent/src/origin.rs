//! Tells whether a release before 0.4.0 has made an agent's data. Its cluster takes no Consul by itself.

use std::path::{Path, PathBuf};

use config::Config;

/// An agent that begins without data writes its version here, in the directory of each of its roles.
const MARK: &str = "made-by";

/// True if a server or a client agent of Drover has state in the agent's directories.
pub(super) fn has_state(config: &Config) -> bool {
    let log = config.server_dir().join("raft/wal");
    // The second file is Nomad's.
    log.exists() && !log.join("wal-meta.db").exists() || config.client_state_dir().join("state").is_dir()
}

pub(super) fn is_from_earlier_release(config: &Config) -> bool {
    has_state(config) && !marks(config).any(|mark| mark.exists())
}

/// Marks the directories of an agent that has no state yet. On an error, gives the file that it could not write.
pub(super) fn mark_if_new(config: &Config) -> Result<(), (PathBuf, std::io::Error)> {
    if has_state(config) {
        return Ok(());
    }
    let version = concat!(env!("CARGO_PKG_VERSION"), "\n");
    // Without its mark after a power cut, the agent would count as one of an earlier release.
    let write = |mark: &Path| workdir::StateFile::at(mark).store_bytes(version.as_bytes());
    marks(config).try_for_each(|mark| write(&mark).map_err(|error| (mark, error)))
}

fn marks(config: &Config) -> impl Iterator<Item = PathBuf> {
    let roles =
        [(config.server.enabled, config.server_dir()), (config.client.enabled, config.client_state_dir())];
    roles.into_iter().filter(|(is_enabled, _)| *is_enabled).map(|(_, dir)| dir.join(MARK))
}
