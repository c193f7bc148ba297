//! The dependencies that the agent shares with all allocation runners.

use std::path::PathBuf;
use std::sync::Arc;

use drivers::network::Networks;
use model::AllocId;
use tokio::sync::watch;

use crate::alloc::checks::ScriptTargets;
use crate::alloc::outbox::Outbox;
use crate::alloc::registry::AllocRegistry;
use crate::peers::consul::registrations::Registrations;
use crate::task::context::TaskContext;

pub(crate) struct AllocContext {
    pub(crate) tasks: Arc<TaskContext>,
    /// Directory of all allocations.
    pub(crate) alloc_dir: PathBuf,
    /// The id of the group that may read the tasks' logs.
    pub(crate) task_log_group: Option<u32>,
    pub(crate) networks: Networks,
    pub(crate) guard: crate::alloc::guard::Requests,
    /// `None` if jobs may have the ports of the machine's daemons.
    pub(crate) daemon_ports: Option<crate::alloc::daemon_ports::DaemonPorts>,
    pub(crate) consul: Arc<Registrations>,
    pub(crate) registry: Arc<AllocRegistry>,
    pub(crate) outbox: Arc<Outbox>,
    /// `None` on a node without log sinks.
    pub(crate) shipper: Option<Arc<shipping::Shipper>>,
    /// When contact with the servers was lost, ns since 1970; `None` while connected.
    pub(crate) contact: watch::Receiver<Option<i64>>,
}

impl AllocContext {
    /// Hides an allocation from API requests and metrics.
    pub(crate) fn unlist(&self, alloc: AllocId) {
        self.registry.remove(alloc);
        self.tasks.tallies.forget(alloc);
    }

    /// The tasks in which an allocation's script checks run.
    pub(crate) fn script_targets(&self, alloc: AllocId) -> ScriptTargets {
        ScriptTargets {
            alloc,
            registry: Arc::clone(&self.registry),
            drivers: self.tasks.drivers.clone(),
            inputs: Arc::clone(&self.tasks.inputs),
        }
    }
}
