//! One sink: what its delivery shares with the agent, and the file that has its positions.

use std::path::Path;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::Notify;
use workdir::{Loaded, StateFile};

use crate::health::Health;
use crate::progress::Progress;
use crate::sender::Target;

pub(crate) struct Sink {
    pub(crate) target: Arc<Target>,
    pub(crate) progress: Mutex<Progress>,
    pub(crate) health: Arc<Health>,
    pub(crate) woken: Notify,
    file: Mutex<StateFile>,
}

impl Sink {
    pub(crate) fn new(name: &str, target: Target, state_dir: &Path) -> Sink {
        let file = StateFile::new(state_dir, format!("log-sink-{name}.json"));
        let stored = match file.load() {
            Loaded::Found(positions) => Some(positions),
            Loaded::Missing => None,
            // Without any position, each log is shipped from its start again, so no line is lost.
            Loaded::Unreadable(damage) => {
                file.discard(&damage);
                None
            }
        };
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
        if let Err(error) = file.store(&positions) {
            let sink = &self.health.sink;
            tracing::debug!(sink, %error, "cannot store how far the logs are shipped; a restart repeats some");
        }
    }
}
