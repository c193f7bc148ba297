//! The dependencies that the agent shares with all allocation runners.

use std::path::PathBuf;
use std::sync::Arc;

use model::AllocId;
use tokio::sync::watch;

use crate::alloc_registry::AllocRegistry;
use crate::checks::ScriptTargets;
use crate::network::Networks;
use crate::outbox::Outbox;
use crate::task::context::TaskContext;

pub(crate) struct AllocContext {
    pub(crate) tasks: Arc<TaskContext>,
    /// Directory of all allocations.
    pub(crate) alloc_dir: PathBuf,
    pub(crate) networks: Networks,
    pub(crate) registry: Arc<AllocRegistry>,
    pub(crate) outbox: Arc<Outbox>,
    /// When contact with the servers was lost, ns since 1970; `None` while connected.
    pub(crate) contact: watch::Receiver<Option<i64>>,
}

impl AllocContext {
    /// Hides an allocation from API requests and metrics.
    pub(crate) fn unlist(&self, alloc: AllocId) {
        self.registry.remove(alloc);
        self.tasks.host.tallies.forget(alloc);
    }

    /// The tasks in which an allocation's script checks run.
    pub(crate) fn script_targets(&self, alloc: AllocId) -> ScriptTargets {
        ScriptTargets {
            alloc,
            registry: Arc::clone(&self.registry),
            drivers: self.tasks.drivers.clone(),
            host: Arc::clone(&self.tasks.host),
        }
    }
}
