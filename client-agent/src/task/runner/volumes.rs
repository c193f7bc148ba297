//! Keeps a task from starting while a CSI volume of its allocation is not mounted. `alloc/volume_lease.rs` says why.

use super::{Control, RunnerCancelled, TaskRunner};

impl TaskRunner {
    /// Returns false if the task is killed meanwhile.
    pub(super) async fn await_volumes(&mut self) -> Result<bool, RunnerCancelled> {
        let mut changes = self.context.inputs.csi.mounts.changes();
        while !self.has_volumes() {
            tokio::select! {
                changed = changes.changed() => changed.map_err(|_| RunnerCancelled)?,
                control = self.control.recv() => match control.ok_or(RunnerCancelled)? {
                    Control::Kill(reason) => return self.killed_early(&reason).await.map(|()| false),
                    Control::Note(event) => self.note(event).await?,
                    Control::Start | Control::Signal(_) | Control::Restart { .. } | Control::RestartInTurn { .. } => {}
                },
            }
        }
        Ok(true)
    }

    pub(super) fn has_volumes(&self) -> bool {
        self.context.inputs.csi.mounts.standing(&self.alloc.borrow()).is_settled()
    }

    /// Has a volume mounted again that has vanished since the task's last start.
    pub(super) fn verify_volumes(&self) {
        let alloc = self.alloc.borrow().clone();
        if self.row.generation > 0 && alloc.csi_claims().next().is_some() {
            self.context.inputs.csi.mounts.verify(alloc.id);
        }
    }
}
