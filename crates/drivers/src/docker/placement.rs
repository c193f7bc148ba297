//! Puts containers beside the other tasks in the tree of cgroups, with weights on the same scale.

use std::sync::Arc;

use bollard::models::{SystemInfoCgroupDriverEnum, SystemInfoCgroupVersionEnum};
use supervisor::cgroups::cpu_weight;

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

    /// From runc 1.3.2 and crun 1.23 on, shares become weights along a curve: 100 give 17, and 1,024 only 100.
    /// The API takes no weight, and systemd writes the runtime's again at each reload.
    pub(crate) fn correct_weights(&self) {
        let Some(parent) = &self.task_parent else { return };
        for container in self.running.all().iter().filter(|container| container.cpu_shares > 0) {
            let (groups, weight) = (container.cgroups(), cpu_weight(container.cpu_shares).to_string());
            if groups.0.iter().any(|group| parent.contains(group))
                && groups.read("cpu.weight").is_some_and(|found| found.trim() != weight)
            {
                // The container may just have ended.
                let _ = groups.set("cpu.weight", &weight);
            }
        }
    }
}
