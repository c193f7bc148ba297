//! Warns of volumes that keep no data: one that is written as in Compose, and one that no task mounts.

use std::collections::BTreeSet;

use driver_options::docker::Options;
use driver_options::docker::values::Volume;
use model::TaskGroup;
use model::job::mistake::{Effect, Owner};
use sorting::Inserted;

use crate::{Review, TaskReview, UPLOAD};

/// A job that names one of these knows that it is the allocation's.
pub(crate) const OWN: [&str; 6] = ["..", "alloc", "local", "private", "secrets", "tmp"];

impl TaskReview<'_, '_> {
    pub(crate) fn bare_volumes(&mut self, options: &Options) {
        let (task, volumes) = (self.task, options.volumes().unwrap_or_default());
        if volumes.is_empty() || options.reader.is_set("volume_driver") {
            return;
        }
        let of_artifacts = task.artifacts.iter().filter_map(|artifact| artifact.relative_dest.as_ref());
        let filled: BTreeSet<_> = task
            .templates
            .iter()
            .map(|template| &template.dest_path)
            .chain(of_artifacts)
            .map(|path| first_part(path))
            .inserted();
        for Volume { source, target, .. } in &volumes {
            let first = first_part(source);
            // An artifact that is unpacked into the task's own directory may fill any path.
            let is_meant = source.starts_with(['/', '$'])
                || OWN.contains(&first)
                || filled.contains(first)
                || filled.contains("");
            if !is_meant {
                let other = if source.contains(['.', '~']) {
                    format!("Nothing is uploaded; {UPLOAD}")
                } else {
                    "For data that may be lost, write a path below local/".to_owned()
                };
                self.review.add_effect(Effect::VolumeNotKept, self.owner(), &["config", "volumes"], || {
                    format!(
                        "the volume {source:?} is a new, empty directory of each allocation, so the data in \
                         {target} is lost at the next update. To keep it, give the group a volume block \
                         with type = \"host\", and the task a volume_mount. {other}"
                    )
                });
            }
        }
    }
}

pub(crate) fn sources(group: &TaskGroup, review: &mut Review<'_>) {
    for (name, volume) in group.volumes.iter().filter(|(_, volume)| volume.source.starts_with(['/', '.'])) {
        review.add(
            Owner { group: &group.name, task: None },
            false,
            &[&format!("volume:{name}"), "source"],
            || {
                format!(
                    "source is the name of a node's volume, and not a path such as {:?}; `drover volume \
                     create` makes one",
                    volume.source
                )
            },
        );
    }
}

/// A task without isolation needs no mount, and may have a `volume` block only to choose its node.
pub(crate) fn unmounted(group: &TaskGroup, review: &mut Review<'_>) {
    if group.volumes.is_empty()
        || !group
            .tasks
            .iter()
            .all(|task| driver_options::mounts_volumes(&task.driver) || task.proxy_for().is_some())
    {
        return;
    }
    let mounted: BTreeSet<_> =
        group.tasks.iter().flat_map(|task| &task.volume_mounts).map(|mount| mount.volume.as_str()).inserted();
    let is_known = mounted.iter().all(|name| !name.contains("${"));
    for (name, _) in group
        .volumes
        .iter()
        .filter(|(name, volume)| is_known && !volume.read_only && !mounted.contains(name.as_str()))
    {
        review.add(Owner { group: &group.name, task: None }, false, &[&format!("volume:{name}")], || {
            format!("no task mounts the volume {name:?}, so nothing is written to it. Give a task a volume_mount block")
        });
    }
}

pub(crate) fn first_part(path: &str) -> &str {
    path.split('/').find(|part| !matches!(*part, "" | ".")).unwrap_or_default()
}
