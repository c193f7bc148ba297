//! The volumes of a group as mounts of one task.

use model::Allocation;
use model::csi::VolumeKey;
use model::job::{Task, VolumeKind, VolumeMount};
use supervisor::Mount;

use super::interpolate::Variables;
use crate::node::csi::mounts::Mounts;

/// The volumes that a task sees; the error names what is missing.
pub(crate) fn mounts(
    alloc: &Allocation,
    task: &Task,
    variables: &Variables<'_>,
    published: &Mounts,
) -> Result<Vec<Mount>, String> {
    let group = alloc.group().ok_or("the job does not hold the task's group")?;
    let mount = |asked: &VolumeMount| {
        let asked = variables.volume_mount(asked);
        let name = &asked.volume;
        let request = group.volumes.get(name).ok_or_else(|| format!("the group has no volume {name:?}"))?;
        let id = request.source_of(alloc.index().unwrap_or(0));
        let (source, only_readable) = match &request.kind {
            VolumeKind::Unset | VolumeKind::Host => {
                let volume = variables.node.host_volumes.get(&id);
                let volume = volume.ok_or_else(|| format!("this node has no host volume {id:?}"))?;
                (volume.path.clone().into(), volume.read_only)
            }
            VolumeKind::Csi => {
                let path =
                    published.path(&VolumeKey::new(&alloc.namespace, &id), alloc.id, request.read_only);
                (path.ok_or_else(|| format!("the volume {id:?} is not mounted"))?, false)
            }
            other => return Err(format!("volume {name:?}: volumes of type {other:?} are not supported")),
        };
        Ok(Mount {
            source,
            from_plugin: request.kind == VolumeKind::Csi,
            target: asked.destination.clone(),
            read_only: asked.read_only || request.read_only || only_readable,
            propagation: asked.propagation_mode.to_string(),
        })
    };
    task.volume_mounts.iter().map(mount).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::task::interpolate::Budget;
    use model::Node;
    use model::job::VolumeRequest;
    use model::node::HostVolume;
    use std::sync::Arc;

    #[test]
    fn mount_is_read_only_if_any_level_says_so() {
        let mut group = model::TaskGroup { name: "g".into(), ..Default::default() };
        let request = VolumeRequest { source: "data".into(), per_alloc: true, ..Default::default() };
        group.volumes.insert("v".into(), request);
        let job = model::Job { task_groups: vec![group].into(), ..Default::default() };
        let alloc = Allocation {
            name: "j.g[2]".into(),
            task_group: "g".into(),
            job: Arc::new(job),
            ..Allocation::default()
        };
        let asked = VolumeMount { volume: "v".into(), destination: "/data".into(), ..Default::default() };
        let task = Task { volume_mounts: vec![asked].into(), ..Task::default() };
        let (mut node, budget) = (Node::default(), Budget::default());
        let csi = crate::task::config::ConfigInputs::of(Node::default()).csi;
        let missing =
            mounts(&alloc, &task, &Variables::of_node(&node, "global", &budget), &csi.mounts).unwrap_err();
        assert_eq!(missing, "this node has no host volume \"data[2]\"");
        let volume = HostVolume { name: "data[2]".into(), path: "/srv".into(), read_only: true };
        node.host_volumes.insert("data[2]".into(), volume);
        let found =
            mounts(&alloc, &task, &Variables::of_node(&node, "global", &budget), &csi.mounts).unwrap();
        assert!(found[0].read_only && found[0].source.ends_with("srv") && found[0].target == "/data");
    }
}
