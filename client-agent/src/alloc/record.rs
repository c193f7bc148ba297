//! The stored state of one allocation. Every async method returns only after its change is flushed, or the disk has
//! refused it.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::job::Directory;
use model::{Allocation, ClientStatus, DesiredStatus};
use tokio::sync::watch;

use crate::clock::now_ns;
use crate::node::store::rows::{AllocRow, HealthRow, RollingRow, WithdrawalRow};
use crate::task::context::TaskContext;
use crate::task::lifecycle::KillReason;

pub(super) struct AllocRecord {
    context: Arc<TaskContext>,
    row: AllocRow,
    /// The allocation as the servers last sent it, shared with task runners and HTTP handlers.
    latest: watch::Sender<Arc<Allocation>>,
    /// False until a server has spoken about the allocation in the store's present life. No task starts before.
    confirmed: watch::Sender<bool>,
}

impl AllocRecord {
    /// Writes the row without flushing. Call this before any task runs: a restarted agent must never find a task's row
    /// without its allocation's.
    pub(super) fn new(context: &Arc<TaskContext>, alloc: Allocation, restored: AllocRow) -> Self {
        let mut row = AllocRow { alloc: alloc.clone(), ..restored };
        if row.began_ns == 0 {
            row.began_ns = now_ns();
        }
        let confirmed = watch::Sender::new(row.confirmed_in == context.store.life());
        if !*confirmed.borrow() {
            // The services may have come back since.
            row.withdrawn = WithdrawalRow::default();
        }
        context.store.put_alloc(&row);
        AllocRecord {
            context: Arc::clone(context),
            row,
            latest: watch::Sender::new(Arc::new(alloc)),
            confirmed,
        }
    }

    pub(super) fn row(&self) -> &AllocRow {
        &self.row
    }

    pub(super) fn alloc(&self) -> Arc<Allocation> {
        self.latest.borrow().clone()
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<Arc<Allocation>> {
        self.latest.subscribe()
    }

    pub(super) fn is_confirmed(&self) -> bool {
        *self.confirmed.borrow()
    }

    pub(super) fn confirmation(&self) -> watch::Receiver<bool> {
        self.confirmed.subscribe()
    }

    /// Notes that the row has what the servers want.
    pub(super) fn confirm(&mut self) {
        if !self.is_confirmed() {
            self.context.store.life().clone_into(&mut self.row.confirmed_in);
            self.context.store.put_alloc(&self.row);
            self.confirmed.send_replace(true);
        }
    }

    pub(super) async fn doubt(&mut self) {
        self.row.confirmed_in.clear();
        self.confirmed.send_replace(false);
        self.save().await;
    }

    pub(super) fn stopping(&self) -> bool {
        self.row.forget || self.row.alloc.desired_status != DesiredStatus::Run
    }

    /// Why all tasks must be killed, regardless of their own states.
    pub(super) fn kill_reason(&self) -> Option<KillReason> {
        if self.stopping() {
            return Some(KillReason::Stopped);
        }
        self.row.overtime.then_some(KillReason::Overtime)
    }

    pub(super) async fn update(&mut self, mut alloc: Arc<Allocation>) {
        // The servers' copy may lack the last report.
        if let Some(found) = self.row.alloc.found_files().filter(|found| alloc.found_files() != Some(found)) {
            Arc::make_mut(&mut alloc).change_files(|files| files.found = Some(found.clone()));
        }
        let status = alloc.client_status;
        self.row.may_have_ended |=
            !self.is_confirmed() && matches!(status, ClientStatus::Complete | ClientStatus::Failed);
        let stopped = self.row.may_have_ended || self.row.alloc.desired_status != DesiredStatus::Run;
        self.row.alloc = (*alloc).clone();
        if stopped && self.row.alloc.desired_status == DesiredStatus::Run {
            // A stop is final: the tasks are already being killed.
            self.row.alloc.desired_status = DesiredStatus::Stop;
        }
        self.latest.send_replace(alloc);
        self.save().await;
    }

    pub(super) async fn stop(&mut self, no_shutdown_delay: bool) {
        self.row.alloc.desired_status = DesiredStatus::Stop;
        if no_shutdown_delay {
            self.row.alloc.desired_transition.no_shutdown_delay = Some(true);
            self.latest
                .send_modify(|alloc| Arc::make_mut(alloc).desired_transition.no_shutdown_delay = Some(true));
        }
        self.save().await;
    }

    pub(super) async fn mark_for_removal(&mut self) {
        self.row.forget = true;
        self.row.may_have_ended |= !self.is_confirmed();
        self.save().await;
    }

    pub(super) async fn mark_collected(&mut self) {
        self.row.collected = true;
        self.save().await;
    }

    pub(super) async fn mark_max_run_duration_exceeded(&mut self) {
        self.row.overtime = true;
        self.save().await;
    }

    pub(super) async fn set_found_files(&mut self, found: BTreeSet<Directory>) {
        if self.row.alloc.found_files() != Some(&found) {
            self.row.alloc.change_files(|files| files.found = Some(found));
            self.latest.send_modify(|alloc| Arc::make_mut(alloc).files.clone_from(&self.row.alloc.files));
            self.save().await;
        }
    }

    /// The next change saves it.
    pub(super) fn set_inherits_files(&mut self, inherits_files: bool) {
        self.row.inherits_files = inherits_files;
    }

    pub(super) async fn set_health(&mut self, health: HealthRow) {
        self.row.health = health;
        self.save().await;
    }

    pub(super) async fn set_rolling(&mut self, rolling: &RollingRow) {
        if self.row.rolling != *rolling {
            self.row.rolling.clone_from(rolling);
            self.save().await;
        }
    }

    pub(super) async fn set_withdrawn(&mut self, withdrawn: WithdrawalRow) {
        if self.row.withdrawn != withdrawn {
            self.row.withdrawn = withdrawn;
            self.save().await;
        }
    }

    pub(super) async fn save(&self) {
        self.context.store.put_alloc(&self.row);
        // The store keeps what it could not write, and the node reports the trouble.
        let _ = self.context.store.flush().await;
    }
}
