//! Remembers which volumes have a disk mounted right on their directory. Such a directory also exists without its disk.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use workdir::durable_file;

use crate::node::disk_probe::Finding;

pub(super) struct MountPoints {
    file: PathBuf,
    known: BTreeSet<PathBuf>,
    saved: BTreeSet<PathBuf>,
    saving: Option<tokio::task::JoinHandle<()>>,
}

impl MountPoints {
    pub(super) fn load(state_dir: &Path) -> Self {
        let file = state_dir.join("mount-points.json");
        let known = std::fs::read(&file).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let known: BTreeSet<PathBuf> = known.unwrap_or_default();
        MountPoints { file, saved: known.clone(), known, saving: None }
    }

    /// Files in the bare directory mean that the operator has moved the data there.
    pub(super) fn lacks_its_disk(&mut self, dir: &Path, found: &Finding) -> bool {
        if found.is_mount_point {
            self.known.insert(dir.to_owned());
            return false;
        }
        if found.device.is_some() && !found.is_empty {
            self.known.remove(dir);
        }
        found.is_empty && self.known.contains(dir)
    }

    /// Forgets what is no volume any more. It writes in the background, because the agent's disk may hang.
    pub(super) fn save(&mut self, is_volume: impl Fn(&PathBuf) -> bool) {
        self.known.retain(is_volume);
        if self.known == self.saved || self.saving.as_ref().is_some_and(|work| !work.is_finished()) {
            return;
        }
        self.saved.clone_from(&self.known);
        let (file, bytes) = (self.file.clone(), serde_json::to_vec(&self.known).unwrap_or_default());
        self.saving = Some(runtime::task::spawn_blocking(move || {
            if let Err(error) = durable_file::write(&file, &bytes, 0o600) {
                tracing::warn!(%error, "cannot note which host volumes are mount points");
            }
        }));
    }
}
