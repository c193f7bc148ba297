//! Holds an allocation's CSI volumes: asks for them, says in task events why it waits, fails the allocation if a volume
//! is refused, and gives them back when all tasks have ended.
//!
//! The servers take a task for waiting while its last event says so. Each event is therefore chosen by comparing the
//! present with that last event, which also holds across a restart of the agent.

use std::collections::BTreeMap;
use std::future;
use std::sync::Arc;

use model::{Allocation, EventKind, TaskEvent, TaskRunState, TaskState};
use tokio::sync::watch;
use workdir::AllocDir;

use super::task_order::Order;
use super::task_set::TaskSet;
use crate::clock::now_ns;
use crate::node::csi::mounts::{Mounts, Standing};
use crate::task::event;
use crate::task::lifecycle::KillReason;

/// `None` for an allocation without CSI volumes, and once they are given back.
pub(super) struct VolumeLease(Option<Lease>);

struct Lease {
    mounts: Arc<Mounts>,
    changes: watch::Receiver<()>,
    alloc: Arc<Allocation>,
    root: AllocDir,
    standing: Standing,
    ended: bool,
    /// The time of the event that is on its way to each task, ns since 1970.
    sent: BTreeMap<String, i64>,
}

impl VolumeLease {
    pub(super) fn new(mounts: &Arc<Mounts>, alloc: &Allocation, root: &AllocDir) -> Self {
        VolumeLease(alloc.csi_claims().next().map(|_| {
            mounts.want(alloc);
            Lease {
                mounts: Arc::clone(mounts),
                changes: mounts.changes(),
                alloc: Arc::new(alloc.clone()),
                root: root.clone(),
                standing: Standing::UnderWay,
                ended: false,
                sent: BTreeMap::new(),
            }
        }))
    }

    /// True once nothing is mounted for the allocation and no event says otherwise. Only then may it report its end.
    pub(super) fn is_released(&self) -> bool {
        self.0.is_none()
    }

    /// Waits until there is something to [`Self::update`]. Cancel-safe.
    pub(super) async fn changed(&mut self) {
        let Some(lease) = &mut self.0 else { return future::pending().await };
        while lease.mounts.standing(&lease.alloc) == lease.standing {
            // The sender lives as long as `mounts`.
            let _ = lease.changes.changed().await;
        }
    }

    /// Gives the volumes back if all tasks have ended.
    pub(super) fn end_with(&mut self, tasks: &TaskSet) {
        let Some(lease) = self.0.as_mut().filter(|lease| !lease.ended && tasks.all_dead()) else { return };
        lease.ended = true;
        for role in tasks.roles() {
            // A container's pinned paths would keep the volume's file system in use.
            if let Err(error) = lease.root.task(&role.name).release_pins() {
                log_alloc!(warn, lease.alloc, task = role.name, %error, "cannot release a task's mounts");
            }
        }
        lease.mounts.let_go(lease.alloc.id);
    }

    /// `ending` is the reason to kill all tasks, if there is one.
    pub(super) fn update(&mut self, tasks: &mut TaskSet, ending: Option<KillReason>) {
        self.end_with(tasks);
        let Some(lease) = &mut self.0 else { return };
        if ending.is_some() {
            lease.mounts.expect_ends(|alloc| alloc == lease.alloc.id);
        }
        lease.standing = lease.mounts.standing(&lease.alloc);
        lease.kill_if_hopeless(tasks, ending);
        let is_explained = lease.explain(tasks);
        if lease.ended && lease.standing.is_settled() && is_explained {
            self.0 = None;
        }
    }
}

impl Lease {
    fn kill_if_hopeless(&self, tasks: &mut TaskSet, ending: Option<KillReason>) {
        let (reason, also_running) = match (&self.standing, ending) {
            // Even a poststop task must not keep an allocation that is to end waiting for a mount.
            (standing, Some(reason)) if !standing.is_settled() => (reason, false),
            (Standing::Refused(volume, trouble), None) => {
                let why = format!(
                    "failed to setup alloc: pre-run hook \"csi_hook\" failed: {}",
                    trouble.about(volume)
                );
                (KillReason::Unprepared(why), true)
            }
            _ => return,
        };
        let is_hit = |state: &TaskState| match state.state {
            TaskRunState::Running => also_running,
            other => other != TaskRunState::Dead,
        };
        let hit: Vec<_> =
            tasks.states().iter().filter(|(_, state)| is_hit(state)).map(|(task, _)| task.clone()).collect();
        hit.iter().for_each(|task| tasks.order(task, Order::Kill(reason.clone())));
    }

    /// Sends the events that are due. Returns true if every task has them already.
    fn explain(&mut self, tasks: &TaskSet) -> bool {
        let mut is_explained = true;
        for (task, state) in tasks.states() {
            let has_arrived = |sent: &i64| {
                state.events.iter().any(|event| event.time_ns == *sent)
                    || state.events.first().is_some_and(|oldest| oldest.time_ns > *sent)
            };
            if self.sent.get(task).is_some_and(|sent| !has_arrived(sent)) {
                is_explained = false;
                continue;
            }
            self.sent.remove(task);
            if let Some(event) = self.event_for(state) {
                is_explained = false;
                let time_ns = event.time_ns;
                if tasks.add_event(task, event) {
                    self.sent.insert(task.clone(), time_ns);
                }
            }
        }
        is_explained
    }

    fn event_for(&self, state: &TaskState) -> Option<TaskEvent> {
        let last = state.events.last().filter(|last| last.kind == EventKind::WaitingForVolume);
        let is_held_up = self.ended || state.state == TaskRunState::Pending;
        let waiting = |volume, trouble| {
            let event = event::waiting_for_volume(now_ns(), volume, trouble);
            last.is_none_or(|last| last.display_message != event.display_message).then_some(event)
        };
        match &self.standing {
            Standing::Waiting(volume, trouble) if is_held_up => waiting(volume, trouble),
            Standing::Unexpanded(volume, trouble) if state.state == TaskRunState::Running => {
                waiting(volume, trouble)
            }
            standing if standing.is_settled() && last.is_some() => Some(event::volume(
                now_ns(),
                if self.ended { "Volumes are unmounted" } else { "Volumes are mounted" },
            )),
            _ => None,
        }
    }
}
