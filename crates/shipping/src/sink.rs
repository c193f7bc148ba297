//! One sink: what its delivery shares with the agent, and the file that has its positions.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::health::Health;
use crate::progress::Progress;
use crate::sender::Target;

pub(crate) struct Sink {
    pub(crate) target: Arc<Target>,
    pub(crate) progress: Mutex<Progress>,
    pub(crate) health: Arc<Health>,
    pub(crate) woken: Notify,
    file: Mutex<PathBuf>,
}

impl Sink {
    pub(crate) fn new(name: &str, target: Target, state_dir: &Path) -> Sink {
        let file = state_dir.join(format!("log-sink-{name}.json"));
        let stored = std::fs::read(&file).ok().and_then(|text| {
            serde_json::from_slice(&text)
                .inspect_err(
                    |error| tracing::warn!(?file, %error, "the logs are shipped from their start again"),
                )
                .ok()
        });
        let health = Arc::new(Health::new(name));
        Sink {
            target: Arc::new(target),
            progress: Mutex::new(Progress::new(stored, Arc::clone(&health))),
            health,
            woken: Notify::new(),
            file: Mutex::new(file),
        }
    }

    /// Blocks until the confirmed positions are on the disk.
    pub(crate) fn store(&self) {
        let file = self.file.lock();
        let Some(positions) = self.progress.lock().take_for_storing() else { return };
        let write = || workdir::durable_file::write(&file, &serde_json::to_vec(&positions)?, 0o600);
        if let Err(error) = write() {
            let sink = &self.health.sink;
            tracing::debug!(sink, %error, "cannot store how far the logs are shipped; a restart repeats some");
        }
    }
}
