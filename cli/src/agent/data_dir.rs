//! The agent's data directories. Without `data_dir`, development mode uses a temporary one and removes it on exit.

use super::error::AgentError;
use super::leftovers;
use runtime::Config;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// Owner only, because the directories hold keys and task logs.
const MODE: u32 = 0o700;

pub(super) struct DataDir {
    pub(super) server: PathBuf,
    pub(super) client: PathBuf,
    pub(super) alloc: PathBuf,
    temporary: Option<TempDir>,
    /// See `leftovers.rs`.
    _in_use: Option<std::fs::File>,
}

impl DataDir {
    /// Creates missing directories.
    pub(super) fn open(config: &Config) -> Result<DataDir, AgentError> {
        if config.dev_mode && config.data_dir.is_empty() {
            let made = tempfile::Builder::new().prefix(leftovers::PREFIX).tempdir();
            let temporary =
                made.map_err(|source| AgentError::DataDir { path: std::env::temp_dir(), source })?;
            let below = |name: &str, set: &str| {
                if set.is_empty() { temporary.path().join(name) } else { PathBuf::from(set) }
            };
            // A later agent can find the tasks only if both their state and their files are in this directory.
            let all_here = config.client.state_dir.is_empty() && config.client.alloc_dir.is_empty();
            return Ok(DataDir {
                server: below("server", &config.server.data_dir),
                client: below("client", &config.client.state_dir),
                alloc: below("alloc", &config.client.alloc_dir),
                _in_use: all_here.then(|| leftovers::hold(temporary.path()).ok()).flatten(),
                temporary: Some(temporary),
            });
        }
        let dir = DataDir {
            server: config.server_dir(),
            client: config.client_state_dir(),
            alloc: config.alloc_dir(),
            temporary: None,
            _in_use: None,
        };
        if !config.data_dir.is_empty() {
            make(Path::new(&config.data_dir))?;
        }
        if config.server.enabled {
            make(&dir.server)?;
        }
        if config.client.enabled {
            make(&dir.client)?;
            make(&dir.alloc)?;
        }
        Ok(dir)
    }

    /// Whether the data must outlive the agent.
    pub(super) fn durable(&self) -> bool {
        self.temporary.is_none()
    }

    /// Removes the temporary directory, if any.
    pub(super) fn close(self) {
        if let Some(temporary) = self.temporary {
            let path = temporary.path().to_owned();
            client_agent::detach_below(&path);
            // A thread that is still ending may add a file during the first attempt.
            if let Err(error) = temporary.close().or_else(|_| std::fs::remove_dir_all(&path)) {
                tracing::warn!(path = %path.display(), %error, "cannot remove the temporary directory");
            }
        }
    }
}

fn make(path: &Path) -> Result<(), AgentError> {
    std::fs::DirBuilder::new()
        .recursive(true)
        .mode(MODE)
        .create(path)
        .map_err(|source| AgentError::DataDir { path: path.to_owned(), source })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn dev_mode_removes_its_directory() {
        let dir = DataDir::open(&Config::dev()).unwrap();
        assert!(!dir.durable() && dir.server.parent().unwrap().is_dir());
        let parent = dir.server.parent().unwrap().to_owned();
        dir.close();
        assert!(!parent.exists());
    }

    #[test]
    fn directories_are_private_to_their_owner() {
        let base = tempfile::tempdir().unwrap();
        let mut config =
            Config { data_dir: base.path().join("d").to_string_lossy().into_owned(), ..Config::default() };
        config.server.enabled = true;
        let dir = DataDir::open(&config).unwrap();
        assert!(dir.durable() && dir.server.is_dir() && !dir.client.exists());
        let mode = std::fs::metadata(&dir.server).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o700);
        config.data_dir = "/proc/nowhere".to_owned();
        let refused = DataDir::open(&config).err().unwrap().to_string();
        assert!(
            refused.starts_with("Error starting agent: cannot use the data directory /proc/nowhere: "),
            "{refused}"
        );
    }
}
