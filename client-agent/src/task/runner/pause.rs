//! Holds a task back while its schedule does not allow it to run.

use super::{Control, RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::task::{kept, schedule};

impl TaskRunner {
    /// Returns false if the task is killed before its time has come.
    pub(super) async fn wait_for_schedule(&mut self) -> Result<bool, RunnerCancelled> {
        let task = self.task();
        if !schedule::allows(&task) {
            self.row.set_paused(true, now_ns());
            self.save().await?;
            (self.vault, self.templates) = (None, None);
            kept::forget_start(&self.dirs);
            loop {
                tokio::select! {
                    () = schedule::until(self.alloc.clone(), &task.name, true) => break,
                    control = self.control.recv() => match control.ok_or(RunnerCancelled)? {
                        Control::Kill(reason) => return self.killed_early(&reason).await.map(|()| false),
                        Control::Note(event) => self.note(event).await?,
                        Control::Start | Control::Signal(_) | Control::Restart { .. } | Control::RestartInTurn { .. } => {}
                    },
                }
            }
        }
        if self.row.paused {
            self.row.set_paused(false, now_ns());
            self.save().await?;
        }
        Ok(true)
    }
}
