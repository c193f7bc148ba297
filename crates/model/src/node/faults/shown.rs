//! How a node's faults are shown, sent and stored: as attributes, and a full disk as the text `trouble`.
//!
//! Agents of every release read and keep this form, also for a fault that they do not know. So a new fault needs no
//! feature level, and replicas of two releases store the same bytes. No other file knows these names.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sorting::Inserted;

use super::NodeFaults;
use crate::Node;
use crate::condition::{ConditionKind, SubjectType};
use crate::node::firmware::AWAITS_ADMISSION;

// An attribute without `unique.` is part of the node's class, so its change wakes the blocked evaluations.
const BROKEN_NETWORKS: &str = "drover.broken_networks";
const REFUSED_DRIVERS: &str = "drover.refused_drivers";
const CLOCK_SKEW: &str = "unique.drover.clock_skew_seconds";
const FAILING_SINK: &str = "unique.drover.failing_log_sink";
const UNREADABLE_VOLUMES: &str = "unique.drover.unreadable_volumes";
/// The volume's name follows this.
const MISSING_VOLUME: &str = "unique.drover.missing_volume.";
/// The name of any other kind of condition follows this, with `_` for each blank.
const REASON: &str = "unique.drover.fault.";

impl NodeFaults {
    fn attributes(&self) -> BTreeMap<String, String> {
        let mut attributes = BTreeMap::new();
        for (kind, reason) in &self.reasons {
            let key = match kind {
                ConditionKind::CannotWrite => continue,
                ConditionKind::LogsStuck => FAILING_SINK.to_owned(),
                _ => format!("{REASON}{}", kind.as_str().replace(' ', "_")),
            };
            attributes.insert(key, reason.clone());
        }
        for (name, path) in &self.missing_volumes {
            attributes.insert(format!("{MISSING_VOLUME}{name}"), path.clone());
        }
        let others = [
            (CLOCK_SKEW, (self.clock_skew_seconds != 0).then(|| self.clock_skew_seconds.to_string())),
            (BROKEN_NETWORKS, joined(&self.broken_networks)),
            (UNREADABLE_VOLUMES, joined(&self.unreadable_volumes)),
            (REFUSED_DRIVERS, joined(&self.refused_drivers)),
            (AWAITS_ADMISSION, self.awaits_admission.then(|| "true".to_owned())),
        ];
        attributes.extend(others.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?))));
        attributes
    }

    /// Returns false for an attribute that is no fault of this release.
    fn take_attribute(&mut self, key: &str, value: &str) -> bool {
        let kind = || ConditionKind::named(SubjectType::Node, &key.strip_prefix(REASON)?.replace('_', " "));
        match key {
            CLOCK_SKEW if let Ok(seconds) = value.parse() => self.clock_skew_seconds = seconds,
            BROKEN_NETWORKS => self.broken_networks = split(value),
            UNREADABLE_VOLUMES => self.unreadable_volumes = split(value),
            REFUSED_DRIVERS => self.refused_drivers = split(value),
            AWAITS_ADMISSION => self.awaits_admission = true,
            FAILING_SINK => self.set(ConditionKind::LogsStuck, Some(value.to_owned())),
            _ if let Some(name) = key.strip_prefix(MISSING_VOLUME) => {
                self.missing_volumes.insert(name.to_owned(), value.to_owned());
            }
            _ if let Some(kind) = kind() => self.set(kind, Some(value.to_owned())),
            _ => return false,
        }
        true
    }

    pub(in crate::node) fn has_no_trouble(&self) -> bool {
        self.cannot_write().is_none()
    }

    pub(in crate::node) fn write_trouble<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.cannot_write().unwrap_or_default())
    }

    pub(in crate::node) fn read_trouble<'de, D: Deserializer<'de>>(from: D) -> Result<NodeFaults, D::Error> {
        let (trouble, mut faults) = (String::deserialize(from)?, NodeFaults::default());
        faults.set(ConditionKind::CannotWrite, Some(trouble).filter(|trouble| !trouble.is_empty()));
        Ok(faults)
    }
}

fn joined(names: &BTreeSet<String>) -> Option<String> {
    (!names.is_empty()).then(|| Vec::from_iter(names.iter().map(String::as_str)).join(","))
}

fn split(names: &str) -> BTreeSet<String> {
    names.split(',').map(str::to_owned).inserted()
}

impl Node {
    /// The attributes with those that show faults.
    pub fn shown_attributes(&self) -> Cow<'_, BTreeMap<String, String>> {
        if self.faults.is_empty() {
            return Cow::Borrowed(&self.attributes);
        }
        let mut attributes = self.attributes.clone();
        attributes.extend(self.faults.attributes());
        Cow::Owned(attributes)
    }

    /// One of [`Node::shown_attributes`], for a job that names it.
    pub fn shown_attribute(&self, key: &str) -> Option<Cow<'_, str>> {
        self.attributes
            .get(key)
            .map(Cow::from)
            .or_else(|| self.faults.attributes().remove(key).map(Cow::from))
    }

    /// The API's `StatusDescription`.
    pub fn shown_description(&self) -> String {
        [&self.status_description, self.faults.cannot_write().unwrap_or_default()].concat()
    }
}

// With `remote = "Self"`, serde derives `Node::serialize` and `Node::deserialize` as plain functions.
impl Serialize for Node {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.shown_attributes() {
            Cow::Borrowed(_) => Node::serialize(self, serializer),
            Cow::Owned(attributes) => Node::serialize(&Node { attributes, ..self.clone() }, serializer),
        }
    }
}

impl<'de> Deserialize<'de> for Node {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Node, D::Error> {
        let mut node = Node::deserialize(from)?;
        node.attributes.retain(|key, value| !node.faults.take_attribute(key, value));
        Ok(node)
    }
}
