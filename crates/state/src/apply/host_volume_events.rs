//! The events of dynamic host volumes. A node's row holds its volumes, so they follow from the change of that row.

use std::collections::BTreeMap;

use model::Node;
use model::node::DynamicVolume;
use sorting::Inserted;

use super::Tx;
use crate::event::Event;

impl Tx<'_> {
    pub(super) fn tell_of_host_volumes(&mut self, old: Option<&Node>, new: Option<&Node>) {
        let mut gone = volumes_by_id(old);
        for (id, volume) in volumes_by_id(new) {
            if gone.remove(id).as_ref() != Some(&volume) {
                self.events.push(Event::HostVolume { volume: volume.into(), deleted: false });
            }
        }
        let deletions =
            gone.into_values().map(|volume| Event::HostVolume { volume: volume.into(), deleted: true });
        self.events.extend(deletions);
    }
}

fn volumes_by_id(node: Option<&Node>) -> BTreeMap<&str, DynamicVolume> {
    let Some(node) = node else { return BTreeMap::new() };
    node.dynamic_volumes.values().map(|volume| (volume.id.as_str(), volume.on(node))).inserted()
}
