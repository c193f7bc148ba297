//! A task's place in the lifecycle of its group.

use model::job::{LifecycleHook, Task};

/// When a task runs relative to the main tasks, the earliest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Hook {
    Prestart,
    Main,
    Poststart,
    Poststop,
}

/// The properties of a task that determine when it starts and stops.
#[derive(Debug, Clone)]
pub(crate) struct TaskRole {
    pub(crate) name: String,
    pub(crate) hook: Hook,
    pub(crate) sidecar: bool,
    pub(crate) leader: bool,
    /// A proxy of the mesh, which runs from before the group's first task until after its last.
    pub(crate) proxy: bool,
}

impl TaskRole {
    pub(crate) fn of(task: &Task) -> Self {
        TaskRole {
            name: task.name.clone(),
            hook: match task.lifecycle.as_ref().map(|lifecycle| &lifecycle.hook) {
                Some(LifecycleHook::Prestart) => Hook::Prestart,
                Some(LifecycleHook::Poststart) => Hook::Poststart,
                Some(LifecycleHook::Poststop) => Hook::Poststop,
                _ => Hook::Main,
            },
            sidecar: task.lifecycle.as_ref().is_some_and(|lifecycle| lifecycle.sidecar),
            leader: task.leader,
            proxy: task.sidecar_for().is_some(),
        }
    }

    /// Tasks end in tiers, the lowest first: the leader, then ordinary tasks, then sidecars, which the others may need
    /// until they exit, and then proxies.
    pub(crate) fn tier(&self) -> u8 {
        match self {
            TaskRole { proxy: true, .. } => 3,
            TaskRole { leader: true, .. } => 0,
            TaskRole { sidecar: false, .. } => 1,
            TaskRole { sidecar: true, .. } => 2,
        }
    }

    /// True for a lifecycle task that runs to completion instead of as a sidecar.
    pub(crate) fn ephemeral(&self) -> bool {
        self.hook != Hook::Main && !self.sidecar
    }
}
