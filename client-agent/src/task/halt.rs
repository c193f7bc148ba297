//! Tells all runners at once that the machine shuts down, and tells the agent when their processes have ended.
//!
//! A message to each runner would not do: a task that exits because another one has stopped could do so before its own
//! message arrives, and that exit would count as a failure.

use model::Allocation;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tokio_util::task::task_tracker::TaskTrackerToken;

/// The two stages in which a node's allocations halt.
#[derive(Default)]
pub(crate) struct Halts {
    pub(crate) workloads: Halt,
    /// The allocations with a CSI plugin, whose process may serve the others' volumes.
    pub(crate) plugins: Halt,
}

impl Halts {
    pub(crate) fn of(&self, alloc: &Allocation) -> Halt {
        let mut tasks = alloc.group().into_iter().flat_map(|group| &group.tasks);
        if tasks.any(|task| task.csi_plugin_config.is_some()) { &self.plugins } else { &self.workloads }
            .clone()
    }
}

/// A stop of tasks that does not end their allocations. It lasts until the agent ends.
#[derive(Clone, Default)]
pub(crate) struct Halt {
    begun: CancellationToken,
    processes: TaskTracker,
}

impl Halt {
    /// Begins the halt, and waits until no task has a process.
    pub(crate) async fn carry_out(&self) {
        self.begun.cancel();
        self.processes.close();
        self.processes.wait().await;
    }

    pub(crate) fn has_begun(&self) -> bool {
        self.begun.is_cancelled()
    }

    /// Waits for the halt to begin. Cancel-safe.
    pub(crate) async fn begun(&self) {
        self.begun.cancelled().await;
    }

    /// Has the halt wait until the result is dropped.
    pub(crate) fn count_process(&self) -> TaskTrackerToken {
        self.processes.token()
    }
}
