//! What allocations work with: all that the agent hands to each of them.

use std::path::PathBuf;
use std::sync::Arc;

use model::AllocId;
use tokio::sync::watch;

use crate::checks::Tasks;
use crate::directory::Directory;
use crate::network::Networks;
use crate::outbox::Outbox;
use crate::task::means::TaskMeans;

/// Handed to every allocation.
pub(crate) struct AllocMeans {
    /// Handed on to its tasks.
    pub(crate) tasks: Arc<TaskMeans>,
    /// Directory of all allocations.
    pub(crate) alloc_dir: PathBuf,
    /// Makes their networks.
    pub(crate) networks: Networks,
    /// Where the allocation is listed for requests.
    pub(crate) directory: Arc<Directory>,
    /// Where its status goes.
    pub(crate) outbox: Arc<Outbox>,
    /// Since when no server has been in contact, ns since 1970; `None` while one is.
    pub(crate) contact: watch::Receiver<Option<i64>>,
}

impl AllocMeans {
    /// Takes an allocation out of what requests and metrics see.
    pub(crate) fn unlist(&self, alloc: AllocId) {
        self.directory.remove(alloc);
        self.tasks.host.tallies.forget(alloc);
    }

    /// The tasks of one allocation, for checks that run commands beside them.
    pub(crate) fn beside(&self, alloc: AllocId) -> Tasks {
        Tasks {
            alloc,
            directory: Arc::clone(&self.directory),
            drivers: self.tasks.drivers.clone(),
            host: Arc::clone(&self.tasks.host),
        }
    }
}
