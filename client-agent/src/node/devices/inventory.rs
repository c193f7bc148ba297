//! Decides which devices the node has, and under which names. Pure.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use drivers::RuntimeEdit;
use model::node::{DeviceInstance, NodeDevice};
use sorting::Inserted;

use super::nvidia::{self, Card, Cards};
use super::spec::{Edits, Spec, SpecDevice};
use drivers::device_settings::Settings;

/// The model of a device for which nothing names one.
const NO_MODEL: &str = "generic";
const MODEL_ANNOTATION: &str = "drover/model";
const ATTRIBUTE_ANNOTATION: &str = "drover/attr.";
/// The name under which a file lists all of its devices together.
const ALL: &str = "all";

/// The node's devices by vendor, type and id.
#[derive(Debug, Default)]
pub(crate) struct Inventory(pub(super) BTreeMap<[String; 3], Device>);

#[derive(Debug, Default)]
pub(super) struct Device {
    pub(super) kind: String,
    /// Its names in the files.
    pub(super) names: Vec<String>,
    pub(super) spec_dir: Option<PathBuf>,
    /// The edits of its file, and then its own.
    pub(super) edits: (Arc<Edits>, Edits),
    model: String,
    attributes: BTreeMap<String, String>,
    healthy: bool,
}

impl Inventory {
    /// `specs` are the files with their directories, in rising priority. `exists` finds a device file of the machine.
    pub(super) fn of<'a>(
        specs: impl Iterator<Item = (&'a Path, &'a Spec)>,
        cards: &Cards,
        settings: &Settings,
        exists: impl Fn(&Path) -> bool,
    ) -> Self {
        let mut devices = listed(specs);
        if settings.nvidia.configured && !devices.iter().any(|device| device.kind == nvidia::KIND) {
            devices.extend(cards.by_uuid.values().map(without_file));
        }
        let mut inventory = Inventory::default();
        let complete = |edits: &Edits| edits.nodes.iter().all(|node| exists(&node.source));
        // What the devices of a file share is looked for once.
        let mut files = BTreeMap::new();
        for mut device in devices {
            let (shared, own) = &device.edits;
            let file = files.entry(Arc::as_ptr(shared)).or_insert_with(|| complete(shared));
            device.healthy = *file && complete(own);
            let card_id = (device.kind == nvidia::KIND).then(|| device.describe_card(cards)).flatten();
            let id = card_id.unwrap_or_else(|| device.names[0].clone());
            if !device.is_ignored(&id, settings) {
                let (vendor, class) = vendor_and_type(&device.kind);
                inventory.0.insert([vendor.to_owned(), class.to_owned(), id], device);
            }
        }
        inventory
    }

    /// One entry for each model, with the attributes on which its devices agree.
    pub(crate) fn groups(&self) -> Vec<NodeDevice> {
        let mut groups = BTreeMap::new();
        for ([vendor, kind, id], device) in &self.0 {
            let group = groups.entry((vendor, kind, &device.model)).or_insert_with(|| NodeDevice {
                vendor: vendor.clone(),
                kind: kind.clone(),
                name: if device.model.is_empty() { NO_MODEL.to_owned() } else { device.model.clone() },
                attributes: device.attributes.clone(),
                instances: Vec::new(),
            });
            group.attributes.retain(|name, value| device.attributes.get(name) == Some(value));
            group.instances.push(DeviceInstance { id: id.clone(), healthy: device.healthy });
        }
        groups.into_values().collect()
    }
}

impl Device {
    fn new(dir: &Path, spec: &Spec, of_file: &Arc<Edits>, own: &SpecDevice) -> Self {
        let mut device = Device {
            kind: spec.kind.clone(),
            names: vec![own.name.clone()],
            spec_dir: Some(dir.to_owned()),
            edits: (Arc::clone(of_file), own.container_edits.clone()),
            ..Device::default()
        };
        for (key, value) in spec.annotations.iter().chain(&own.annotations) {
            if key == MODEL_ANNOTATION {
                device.model.clone_from(value);
            } else if let Some(name) = key.strip_prefix(ATTRIBUTE_ANNOTATION) {
                device.attributes.insert(name.to_owned(), value.clone());
            }
        }
        device
    }

    /// Fills in what the annotations leave out, and returns the card's UUID if it is known.
    fn describe_card(&mut self, cards: &Cards) -> Option<String> {
        let card = cards.find(&self.names);
        if cards.installed && self.names != [ALL] && !self.names.iter().any(|name| nvidia::is_partition(name))
        {
            self.healthy &= card.is_some_and(|card| card.answers);
        }
        let Some(card) = card else { return self.names.iter().find(|name| nvidia::is_uuid(name)).cloned() };
        if self.model.is_empty() {
            self.model.clone_from(&card.model);
        }
        self.attributes =
            card.attributes.clone().into_iter().chain(std::mem::take(&mut self.attributes)).inserted();
        Some(card.uuid.clone())
    }

    fn is_ignored(&self, id: &str, settings: &Settings) -> bool {
        let is_named = |name: &str| name == id || self.names.iter().any(|known| known == name);
        let matches = |entry: &String| match entry.split_once('=') {
            Some((kind, name)) => kind == self.kind && is_named(name),
            None => *entry == self.kind,
        };
        let hidden_card =
            !settings.nvidia.enabled || settings.nvidia.ignored_ids.iter().any(|id| is_named(id));
        settings.ignored.iter().any(matches) || (self.kind == nvidia::KIND && hidden_card)
    }
}

/// The devices of the files, each once: names of one kind with the same device files and variables are one device.
fn listed<'a>(specs: impl Iterator<Item = (&'a Path, &'a Spec)>) -> Vec<Device> {
    let mut kinds: BTreeMap<&str, BTreeMap<&str, Device>> = BTreeMap::new();
    for (dir, spec) in specs {
        let of_file = Arc::new(spec.container_edits.clone());
        let devices = spec
            .devices
            .iter()
            .map(|device| (device.name.as_str(), Device::new(dir, spec, &of_file, device)));
        kinds.entry(&spec.kind).or_default().extend(devices);
    }
    let mut distinct: BTreeMap<_, Device> = BTreeMap::new();
    for (kind, mut devices) in kinds {
        if devices.len() > 1 {
            devices.remove(ALL);
        }
        for (name, device) in devices {
            let own = &device.edits.1;
            let nodes: BTreeSet<_> =
                own.nodes.iter().map(|node| (node.source.clone(), node.target.clone())).inserted();
            // Without a device file, nothing shows that two names mean the same hardware.
            let key = (kind, nodes.is_empty().then_some(name), nodes, own.env.clone());
            distinct.entry(key).and_modify(|first| first.names.push(name.to_owned())).or_insert(device);
        }
    }
    distinct.into_values().collect()
}

fn without_file(card: &Card) -> Device {
    let edits = (Arc::default(), Edits { for_runtime: vec![RuntimeEdit::NoFile], ..Edits::default() });
    Device { kind: nvidia::KIND.to_owned(), names: vec![card.uuid.clone()], edits, ..Device::default() }
}

/// `nvidia.com/gpu` is `nvidia/gpu` in job files. Any other domain stays whole, so that no two vendors collide.
fn vendor_and_type(kind: &str) -> (&str, &str) {
    let (domain, class) = kind.split_once('/').unwrap_or_default();
    (domain.strip_suffix(".com").filter(|vendor| !vendor.contains('.')).unwrap_or(domain), class)
}
