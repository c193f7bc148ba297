//! Reports the files of the state directory whose damage their readers have noted, until an operator repairs them.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use model::condition::ConditionKind;
use workdir::{CsiDirs, StateFile};

use super::live::LiveNode;
use super::volumes::{Volumes, known_directories, known_disks, records};
use super::{firmware, marks};

/// Some files are first read after the agent's start.
const LOOK_EVERY: Duration = Duration::from_secs(10);

pub(crate) struct DamagedFiles {
    dirs: [PathBuf; 3],
    node: Arc<LiveNode>,
    /// Held from a look to its report, so that an older look cannot undo a repair.
    looking: tokio::sync::Mutex<()>,
}

impl DamagedFiles {
    pub(crate) fn new(state_dir: &Path, node: Arc<LiveNode>) -> DamagedFiles {
        let dirs = [state_dir.to_owned(), state_dir.join(records::DIR), CsiDirs::of(state_dir).records()];
        DamagedFiles { dirs, node, looking: tokio::sync::Mutex::default() }
    }

    pub(crate) async fn watch(&self) {
        loop {
            tokio::time::sleep(LOOK_EVERY).await;
            self.report().await;
        }
    }

    pub(crate) async fn report(&self) {
        let _looking = self.looking.lock().await;
        // A directory that cannot be listed ends no fault, and the probe of the disk reports it.
        if let Ok(files) = self.noted().await {
            let sentences = files.iter().map(|file| self.describe(&file.path()));
            self.node.set_faults(ConditionKind::FileDamaged, sentences.collect());
        }
    }

    /// Goes on from what the agent sees now. Returns the repaired files, which are not those that need an admission.
    pub(crate) async fn repair(&self, volumes: &Volumes) -> Result<Vec<PathBuf>, String> {
        let mut files =
            self.noted().await.map_err(|error| format!("cannot list the agent's files: {error}"))?;
        files.retain(|file| !needs_admission(&file.path()));
        volumes.repair().await?;
        for file in &files {
            file.clear_damage().map_err(|error| format!("{}: {error}", file.path().display()))?;
            tracing::info!(path = %file.path().display(), "an operator has repaired a file");
        }
        self.report().await;
        Ok(files.iter().map(StateFile::path).collect())
    }

    async fn noted(&self) -> std::io::Result<Vec<StateFile>> {
        let dirs = self.dirs.clone();
        let list = move || dirs.iter().map(|dir| StateFile::noted_in(dir)).collect::<Result<Vec<_>, _>>();
        Ok(runtime::task::spawn_blocking(list).await??.concat())
    }

    fn describe(&self, path: &Path) -> String {
        let (condition, command) = if needs_admission(path) {
            ("Once you are sure that this machine is no clone, run", "admit")
        } else if path.ends_with(known_disks::FILE) || path.ends_with(known_directories::FILE) {
            ("Once the disks of all host volumes are mounted, run", "repair")
        } else {
            ("Check the disk, and run", "repair")
        };
        let command = model::shell::drover("node").with(command).argument(self.node.id().short());
        format!("The file {} is damaged or lost. {condition} `{command}`", path.display())
    }
}

fn needs_admission(path: &Path) -> bool {
    path.ends_with(firmware::FILE) || path.ends_with(marks::FILE)
}
