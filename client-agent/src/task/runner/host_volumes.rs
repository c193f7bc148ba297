//! Lets a task wait for a host volume whose directory is away, so that it uses up no restarts and stays with its data.

use std::sync::Arc;
use std::time::Duration;

use model::EventKind;
use model::job::VolumeRequest;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

use super::{RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::task::event;
use crate::task::role::Hook;

/// Nothing tells the agent that a directory has returned.
const LOOK_EVERY: Duration = Duration::from_secs(2);

impl TaskRunner {
    /// Returns false if the task is killed meanwhile.
    pub(super) async fn await_host_volumes(&mut self) -> Result<bool, RunnerCancelled> {
        if self.alloc.borrow().host_volumes().next().is_none() {
            return Ok(true);
        }
        let (mut changes, volumes) = (self.context.node.subscribe(), Arc::clone(&self.context.volumes));
        let (mut told, mut _complaint) = (String::new(), None);
        loop {
            let (alloc, withdrawn, mut obstacle) =
                (self.alloc.borrow().clone(), self.awaited_host_volume(), None);
            let may_ask = withdrawn.is_none() && self.role.hook != Hook::Poststop;
            if may_ask && !self.unless_killed(async { obstacle = volumes.obstacle(&alloc).await }).await? {
                return Ok(false);
            }
            let Some(why) = withdrawn.or_else(|| obstacle.clone()) else { return Ok(true) };
            if why != told {
                _complaint = obstacle.map(|sentence| volumes.complain(&sentence));
                self.note(event::told(EventKind::TaskSetup, now_ns(), &why)).await?;
                told = why;
            }
            if !self.unless_killed(async { drop(timeout(LOOK_EVERY, changes.changed()).await) }).await? {
                return Ok(false);
            }
        }
    }

    /// Notes the directories of a task that runs, which an agent before release 0.6 has not done.
    pub(super) fn note_host_volumes(&self) -> Option<AbortOnDropHandle<()>> {
        let (alloc, volumes) = (self.alloc.borrow().clone(), Arc::clone(&self.context.volumes));
        alloc.host_volumes().next()?;
        Some(runtime::task::spawn_owned("host-volumes", async move { drop(volumes.obstacle(&alloc).await) }))
    }

    /// A poststop task does not wait, because its allocation has to end. A shared volume is on other nodes too.
    pub(super) fn awaited_host_volume(&self) -> Option<String> {
        let (node, alloc) = (self.context.node.now(), self.alloc.borrow().clone());
        // A task without isolation may write to a volume that it does not mount.
        let is_guarded = alloc.group().is_some_and(|group| group.protected);
        let is_awaited = |name: &str| {
            let may_use = |request: &VolumeRequest| {
                is_guarded || request.create || !self.task().volume_mounts.is_empty()
            };
            alloc.host_volumes().any(|(own, request)| own == name && !request.shared && may_use(request))
        };
        let (name, path) = node.missing_volumes().find(|(name, _)| is_awaited(name))?;
        (self.role.hook != Hook::Poststop)
            .then(|| format!("Waiting for the directory {path} of host volume {name:?}"))
    }
}
