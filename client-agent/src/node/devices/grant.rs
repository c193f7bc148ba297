//! Turns the instances that an allocation names into what a task needs in order to use them. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use drivers::DeviceEdits;
use model::resources::AllocatedDevice;

use super::inventory::Inventory;
use super::nvidia;

impl Inventory {
    /// The edits for a task's devices. Their variables go into `env`, where they replace those of the job.
    pub(crate) fn grant(
        &self,
        assigned: &[AllocatedDevice],
        env: &mut BTreeMap<String, String>,
    ) -> DeviceEdits {
        let mut granted = DeviceEdits { only_nvidia: true, ..DeviceEdits::default() };
        // The devices of one file share its edits, and an engine refuses a second mount at the same path.
        let (mut nodes, mut mounts) = (BTreeMap::new(), BTreeMap::new());
        let (mut gids, mut for_runtime, mut files) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for (group, id) in
            assigned.iter().flat_map(|group| group.device_ids.iter().map(move |id| (group, id)))
        {
            let Some(device) = self.0.get(&[group.vendor.clone(), group.kind.clone(), id.clone()]) else {
                granted.absent = Some(format!("{}/{}/{} {id}", group.vendor, group.kind, group.name));
                continue;
            };
            let name = device.names.iter().find(|name| *name == id).unwrap_or(&device.names[0]);
            granted.names.push(format!("{}={name}", device.kind));
            granted.spec_dirs.extend(device.spec_dir.clone());
            granted.only_nvidia &= device.kind == nvidia::KIND;
            let (shared, own) = &device.edits;
            for edits in files.insert(Arc::as_ptr(shared)).then_some(&**shared).into_iter().chain([own]) {
                env.extend(edits.env.clone());
                nodes.extend(edits.nodes.iter().map(|node| (&node.target, node)));
                mounts.extend(edits.mounts.iter().map(|mount| (&mount.target, mount)));
                gids.extend(&edits.gids);
                for_runtime.extend(&edits.for_runtime);
            }
        }
        env.extend(visible_cards(assigned));
        DeviceEdits {
            nodes: nodes.into_values().cloned().collect(),
            mounts: mounts.into_values().cloned().collect(),
            gids: gids.into_iter().collect(),
            for_runtime: for_runtime.into_iter().cloned().collect(),
            ..granted
        }
    }
}

/// The variable in which Nomad's plugin names a task's cards, and which NVIDIA's runtime reads.
pub(crate) fn visible_cards(assigned: &[AllocatedDevice]) -> Option<(String, String)> {
    let cards = assigned.iter().filter(|group| group.vendor == "nvidia" && group.kind == "gpu");
    let ids: Vec<&str> = cards.flat_map(|group| &group.device_ids).map(String::as_str).collect();
    (!ids.is_empty()).then(|| ("NVIDIA_VISIBLE_DEVICES".to_owned(), ids.join(",")))
}
