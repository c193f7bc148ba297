//! What a task waits for before each start. A kill ends each of these waits.

use std::sync::Arc;

use drivers::{TaskNetwork, network};
use model::EventKind;

use super::{Control, RunnerCancelled, TaskRunner};
use crate::clock::now_ns;
use crate::node::store::task_row::Phase;
use crate::task::role::Hook;
use crate::task::{event, kept, schedule};

impl TaskRunner {
    /// Returns false if the task is killed meanwhile, as do the other waits.
    pub(super) async fn await_conditions(&mut self) -> Result<bool, RunnerCancelled> {
        let mut confirmed = self.confirmed.clone();
        let is_due = self.unless_killed(async move { drop(confirmed.wait_for(|is| *is).await) }).await?
            && self.await_admission().await?
            && self.await_schedule().await?;
        if is_due {
            self.verify_volumes();
        }
        Ok(is_due && self.await_means().await?)
    }

    /// Waits for what the driver needs.
    pub(super) async fn await_means(&mut self) -> Result<bool, RunnerCancelled> {
        Ok(self.await_disk().await?
            && self.await_network().await?
            && self.await_volumes().await?
            && self.await_host_volumes().await?)
    }

    pub(super) async fn unless_killed(
        &mut self,
        wait: impl Future<Output = ()>,
    ) -> Result<bool, RunnerCancelled> {
        let mut wait = std::pin::pin!(wait);
        loop {
            tokio::select! {
                biased;
                control = self.control.recv() => if !self.obey_without_process(control).await? {
                    return Ok(false);
                },
                () = &mut wait => return Ok(true),
            }
        }
    }

    /// Returns false if the order ends the start that is under way.
    pub(super) async fn obey_without_process(
        &mut self,
        control: Option<Control>,
    ) -> Result<bool, RunnerCancelled> {
        match control.ok_or(RunnerCancelled)? {
            Control::Kill(reason) => {
                self.row.kill(&reason, self.kill_timeout_ns(), now_ns());
                self.save().await.map(|()| false)
            }
            Control::Note(event) => self.note(event).await.map(|()| true),
            Control::Restart { in_order: true, .. } if self.row.phase != Phase::Intended => {
                self.row.start_anew(now_ns());
                self.save().await.map(|()| false)
            }
            _ => Ok(true),
        }
    }

    async fn await_admission(&mut self) -> Result<bool, RunnerCancelled> {
        let node = Arc::clone(&self.context.node);
        if !node.now().holds_back(&self.alloc.borrow()) {
            return Ok(true);
        }
        self.note(event::told(EventKind::TaskSetup, now_ns(), &node.now().admission_advice())).await?;
        self.unless_killed(async move { node.until_admitted().await }).await
    }

    async fn await_schedule(&mut self) -> Result<bool, RunnerCancelled> {
        let task = self.task();
        if !schedule::allows(&task) {
            self.row.set_paused(true, now_ns());
            self.save().await?;
            (self.vault, self.templates) = (None, None);
            kept::forget_start(&self.dirs);
            if !self.unless_killed(schedule::until(self.alloc.clone(), &task.name, true)).await? {
                return Ok(false);
            }
        }
        if self.row.paused {
            self.row.set_paused(false, now_ns());
            self.save().await?;
        }
        Ok(true)
    }

    /// Why the disk keeps the task from starting. A poststop task tries anyway, because its allocation has to end.
    pub(super) fn disk_trouble(&self) -> Option<String> {
        let of_node = self.context.node.now().faults.cannot_write().map(str::to_owned);
        of_node
            .or_else(|| self.context.store.trouble().borrow().clone())
            .filter(|_| self.role.hook != Hook::Poststop)
    }

    async fn await_disk(&mut self) -> Result<bool, RunnerCancelled> {
        let Some(why) = self.disk_trouble() else { return Ok(true) };
        self.note(event::disk(now_ns(), &format!("{why}; the task starts when that is fixed"))).await?;
        let context = Arc::clone(&self.context);
        self.unless_killed(async move {
            context.store.until_flushed().await;
            context.node.until_sound().await;
        })
        .await
    }

    /// `alloc/network_lease.rs` makes a missing network again.
    async fn await_network(&mut self) -> Result<bool, RunnerCancelled> {
        if !network::needed(&self.alloc.borrow()) {
            return Ok(true);
        }
        let (docker, mut changes) = (self.context.drivers.docker(), self.network.clone());
        self.unless_killed(async move {
            loop {
                let current = changes.borrow_and_update().clone().unwrap_or_default();
                if let TaskNetwork::Shared(shared) = &current.task
                    && network::stands(docker.as_deref(), shared).await
                {
                    return;
                }
                if changes.changed().await.is_err() {
                    return std::future::pending().await;
                }
            }
        })
        .await
    }

    /// `alloc/volume_lease.rs` says in events why a CSI volume is not mounted.
    async fn await_volumes(&mut self) -> Result<bool, RunnerCancelled> {
        let mut changes = self.context.inputs.csi.mounts.changes();
        while !self.has_volumes() {
            // The sender lives as long as the context.
            if !self.unless_killed(async { drop(changes.changed().await) }).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    pub(super) fn has_volumes(&self) -> bool {
        self.context.inputs.csi.mounts.standing(&self.alloc.borrow()).is_settled()
    }

    /// Has a volume mounted again that has vanished since the task's last start.
    fn verify_volumes(&self) {
        let alloc = self.alloc.borrow().clone();
        if self.row.generation > 0 && alloc.csi_claims().next().is_some() {
            self.context.inputs.csi.mounts.verify(alloc.id);
        }
    }
}
