//! Keeps a task from starting while its allocation's network is missing. `alloc/network_lease.rs` makes it again.

use drivers::{TaskNetwork, network};

use super::{Control, RunnerCancelled, TaskRunner};

impl TaskRunner {
    /// Waits until the task can join its network. Returns false if the task is killed meanwhile.
    pub(super) async fn await_network(&mut self) -> Result<bool, RunnerCancelled> {
        if !network::needed(&self.alloc.borrow()) {
            return Ok(true);
        }
        let docker = self.context.drivers.docker();
        loop {
            let current = self.network.borrow_and_update().clone().unwrap_or_default();
            if let TaskNetwork::Shared(shared) = &current.task
                && network::stands(docker.as_deref(), shared).await
            {
                return Ok(true);
            }
            tokio::select! {
                changed = self.network.changed() => changed.map_err(|_| RunnerCancelled)?,
                control = self.control.recv() => match control.ok_or(RunnerCancelled)? {
                    Control::Kill(reason) => return self.killed_early(&reason).await.map(|()| false),
                    Control::Note(event) => self.note(event).await?,
                    Control::Start | Control::Signal(_) | Control::Restart { .. } | Control::RestartInTurn { .. } => {}
                },
            }
        }
    }
}
