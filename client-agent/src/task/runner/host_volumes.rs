//! Lets a task wait for a host volume whose disk is away, so that it uses up no restarts and stays with its data.

use model::EventKind;

use super::{RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::task::event;
use crate::task::role::Hook;

impl TaskRunner {
    /// Returns false if the task is killed meanwhile.
    pub(super) async fn await_host_volumes(&mut self) -> Result<bool, RunnerCancelled> {
        let mut changes = self.context.node.subscribe();
        let Some(why) = self.awaited_host_volume() else { return Ok(true) };
        self.note(event::told(EventKind::TaskSetup, now_ns(), &why)).await?;
        while self.awaited_host_volume().is_some() {
            // The sender lives as long as the context.
            if !self.unless_killed(async { drop(changes.changed().await) }).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// A poststop task does not wait, because its allocation has to end. A shared volume is on other nodes too.
    pub(super) fn awaited_host_volume(&self) -> Option<String> {
        let (node, alloc) = (self.context.node.now(), self.alloc.borrow().clone());
        let is_awaited =
            |name: &str| alloc.host_volumes().any(|(own, request)| own == name && !request.shared);
        let (name, path) = node.missing_volumes().find(|(name, _)| is_awaited(name))?;
        (self.role.hook != Hook::Poststop && !self.task().volume_mounts.is_empty())
            .then(|| format!("Waiting for the directory {path} of host volume {name:?}"))
    }
}
