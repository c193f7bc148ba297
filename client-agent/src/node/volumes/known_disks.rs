//! Remembers how each volume's directory was when it worked, across restarts of the agent.
//!
//! A mount point also exists without its disk, and only a directory that once was writable is read-only by a fault.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use workdir::{Loaded, StateFile};

use crate::node::disk_probe::Finding;

pub(in crate::node) const FILE: &str = "volume-disks.json";

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Known {
    is_mount_point: bool,
    is_writable: bool,
}

pub(super) struct KnownDisks {
    file: StateFile,
    /// The file was damaged, so any directory may have been a mount point.
    has_forgotten: bool,
    known: BTreeMap<PathBuf, Known>,
    saved: BTreeMap<PathBuf, Known>,
    saving: Option<tokio::task::JoinHandle<()>>,
}

impl KnownDisks {
    pub(super) fn load(state_dir: &Path) -> Self {
        let file = StateFile::new(state_dir, FILE).tracked();
        let (known, has_forgotten): (BTreeMap<PathBuf, Known>, _) = match file.load() {
            Loaded::Found(known) => (known, file.is_noted()),
            Loaded::Missing => (BTreeMap::new(), file.is_noted()),
            Loaded::Unreadable(damage) => {
                file.note_damage(&damage);
                (BTreeMap::new(), true)
            }
        };
        KnownDisks { file, has_forgotten, saved: known.clone(), known, saving: None }
    }

    /// An operator has confirmed that all disks are mounted.
    pub(super) fn repair(&mut self) -> std::io::Result<()> {
        if self.has_forgotten {
            self.file.store(&self.known)?;
            self.has_forgotten = false;
        }
        Ok(())
    }

    /// An operator has confirmed the directory as it is.
    pub(super) fn trust(&mut self, dir: &Path) {
        self.known.remove(dir);
    }

    /// Notes a finding, and says what the directory has lost. The text follows "the directory".
    pub(super) fn loss(&mut self, dir: &Path, found: &Finding) -> Option<&'static str> {
        let known = self.known.entry(dir.to_owned()).or_default();
        // Files in the bare directory mean that the operator has moved the data there.
        if found.is_mount_point || found.device.is_some() && !found.is_empty {
            known.is_mount_point = found.is_mount_point;
        }
        if known.is_mount_point && !found.is_mount_point && found.is_empty {
            return Some("is empty and no longer a mount point; mount its disk, or put a file there");
        }
        if self.has_forgotten && !found.is_mount_point && found.is_empty {
            return Some("is empty, and may be a mount point without its disk; see `drover node repair`");
        }
        known.is_writable |= found.was_writable;
        (known.is_writable && found.is_read_only).then_some("is read-only")
    }

    /// Forgets what is no volume any more. It writes in the background, because the agent's disk may hang.
    pub(super) fn save(&mut self, is_volume: impl Fn(&PathBuf) -> bool) {
        self.known.retain(|dir, _| is_volume(dir));
        if self.known == self.saved || self.saving.as_ref().is_some_and(|work| !work.is_finished()) {
            return;
        }
        self.saved.clone_from(&self.known);
        let (file, known) = (self.file.clone(), self.known.clone());
        self.saving = Some(runtime::task::spawn_blocking(move || {
            if let Err(error) = file.store(&known) {
                tracing::warn!(%error, "cannot note the state of the host volumes' disks");
            }
        }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_next_agent_knows_that_a_read_only_directory_was_writable() {
        let state = tempfile::tempdir().unwrap();
        let mut first = KnownDisks::load(state.path());
        assert_eq!(first.loss(Path::new("/db"), &Finding { was_writable: true, ..Finding::default() }), None);
        first.save(|_| true);
        first.saving.unwrap().await.unwrap();
        let mut next = KnownDisks::load(state.path());
        let read_only = Finding { is_read_only: true, ..Finding::default() };
        assert_eq!(next.loss(Path::new("/db"), &read_only), Some("is read-only"));
        assert_eq!(next.loss(Path::new("/archive"), &read_only), None);
    }
}
