//! Puts containers beside the other tasks in the tree of cgroups, with weights on the same scale and the same limits.

use std::sync::Arc;

use bollard::models::{SystemInfoCgroupDriverEnum, SystemInfoCgroupVersionEnum};
use supervisor::cgroups::{Cgroups, cpu_weight};

use super::Docker;
use super::description::Description;
use crate::task_parent::TaskParent;

impl Docker {
    pub(crate) fn below(self, task_parent: Option<Arc<TaskParent>>) -> Self {
        Docker { task_parent, ..self }
    }

    /// `None` leaves the choice to the engine. A rootless one has only its user's part of the tree.
    pub(super) fn cgroup_parent(&self, engine: &Description) -> Option<String> {
        let is_unified = engine.info.cgroup_version == Some(SystemInfoCgroupVersionEnum::_2);
        let parent =
            self.task_parent.as_ref().filter(|_| is_unified && !engine.has_security_option("rootless"))?;
        match engine.info.cgroup_driver? {
            SystemInfoCgroupDriverEnum::SYSTEMD => parent.as_slice(),
            SystemInfoCgroupDriverEnum::CGROUPFS => parent.as_path(self.settings.is_podman),
            _ => None,
        }
    }

    /// Writes again what systemd resets whenever it applies a container's scope, as at each reload.
    pub(crate) fn correct_limits(&self) {
        let Some(parent) = &self.task_parent else { return };
        for container in self.running.all() {
            let groups = container.cgroups();
            // From runc 1.3.2 and crun 1.23 on, shares become weights along a curve: 100 give 17, and 1,024 only 100.
            // The API takes no weight.
            if container.cpu_shares > 0 && groups.0.iter().any(|group| parent.contains(group)) {
                correct(&groups, "cpu.weight", cpu_weight(container.cpu_shares));
            }
            // runc 1.1 does not tell systemd this limit. Without it, a task over its memory slows the machine down.
            if !container.may_swap {
                correct(&groups, "memory.swap.max", 0);
            }
        }
    }
}

fn correct(groups: &Cgroups, file: &str, value: u64) {
    let value = value.to_string();
    if groups.read(file).is_some_and(|found| found.trim() != value) {
        // The container may just have ended.
        let _ = groups.set(file, &value);
    }
}
