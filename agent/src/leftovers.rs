//! Cleans up the tasks and the temporary directory that a killed `agent -dev` left behind.
//!
//! A running agent holds a lock file in its directory. Directories without that file, and those of other users, are
//! never touched.

use client_agent::DockerSettings;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Name prefix of the temporary directories.
pub(super) const PREFIX: &str = "drover-dev-";
const LOCK: &str = "dev.lock";

/// Marks a directory as in use until the result is dropped or this process ends.
pub(super) fn hold(dir: &Path) -> io::Result<File> {
    // Lock the file before renaming it, so that no other agent sees it unlocked.
    let file = tempfile::NamedTempFile::new_in(dir)?;
    file.as_file().lock()?;
    Ok(file.persist(dir.join(LOCK))?)
}

/// Stops the tasks and removes the directories of dead development agents.
pub(super) async fn clear(engines: Vec<DockerSettings>) {
    for entry in fs::read_dir(std::env::temp_dir()).into_iter().flatten().flatten() {
        let Some(_lock) = abandoned(&entry) else { continue };
        let dir = entry.path();
        let ended = client_agent::end_tasks(&dir.join("client"), &dir.join("alloc"), engines.clone()).await;
        if let Err(error) = ended {
            tracing::warn!(path = %dir.display(), %error, "tasks of a killed development agent may still run");
        }
        if !client_agent::detach_below(&dir) {
            tracing::warn!(path = %dir.display(), "the temporary directory stays, because something is mounted in it");
            continue;
        }
        match tokio::fs::remove_dir_all(&dir).await {
            Ok(()) => tracing::info!(path = %dir.display(), "cleaned up after a killed development agent"),
            Err(error) => {
                tracing::warn!(path = %dir.display(), %error, "cannot remove the temporary directory")
            }
        }
    }
}

/// Takes the lock of a directory whose agent is dead.
fn abandoned(entry: &fs::DirEntry) -> Option<File> {
    let own = |found: fs::Metadata| found.is_dir() && found.uid() == nix::unistd::geteuid().as_raw();
    if !entry.file_name().to_str()?.starts_with(PREFIX) || !entry.metadata().is_ok_and(own) {
        return None;
    }
    File::open(entry.path().join(LOCK)).ok().filter(|lock| lock.try_lock().is_ok())
}
