//! A registered volume.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Claim, Sharing, Topology};
use crate::job::MountOptions;
use crate::node::volume::VolumeCapability;
use crate::wire::{List, wire};

/// Maximum size of a definition, in bytes.
const BYTES_MAX: usize = 64 << 10;
/// Maximum length of an id, in bytes. It becomes the name of a directory.
const ID_MAX: usize = 200;

/// Names a volume.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct VolumeKey {
    pub namespace: String,
    pub id: String,
}

impl VolumeKey {
    pub fn new(namespace: &str, id: &str) -> Self {
        VolumeKey { namespace: namespace.to_owned(), id: id.to_owned() }
    }
}

/// Values that only the plugin may see. `Debug` shows their names alone.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(transparent)]
pub struct Secrets(pub BTreeMap<String, String>);

impl fmt::Debug for Secrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

wire! {
    /// Where a new volume should be.
    TopologyRequest as "CSITopologyRequest" {
        /// The places that the plugin tries first.
        "Preferred" preferred: List<Topology>,
        /// The volume must be reachable from at least one of these.
        "Required" required: List<Topology>,
    }
}

/// A volume of a storage provider, as the servers store it. Sizes are in bytes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Volume {
    pub namespace: String,
    /// What jobs give as `source`.
    pub id: String,
    /// The name under which the plugin creates it.
    pub name: String,
    pub plugin_id: String,
    /// The storage provider's id, which all calls use.
    pub external_id: String,
    pub capabilities: Vec<VolumeCapability>,
    /// The flags may hold passwords, and are never shown.
    pub mount_options: MountOptions,
    pub secrets: Secrets,
    pub parameters: BTreeMap<String, String>,
    /// Passed to every call that attaches or mounts.
    pub context: BTreeMap<String, String>,
    pub capacity: i64,
    pub capacity_min: i64,
    pub capacity_max: i64,
    /// The controller has expanded the volume, and asked that its nodes do so too.
    pub expand_on_nodes: bool,
    pub requested_topologies: Option<TopologyRequest>,
    /// A node must be in one of these. Empty if every node reaches the volume.
    pub topologies: Vec<Topology>,
    pub snapshot_id: String,
    pub clone_id: String,
    /// Whether its controller attaches volumes; `None` if it was registered without one. It is kept for the times
    /// when no controller runs.
    pub attaches: Option<bool>,
    /// A user has asked for its deletion, so nothing may attach it.
    pub deleting: bool,
    pub create_index: u64,
    pub modify_index: u64,
    pub create_time_ns: i64,
    pub modify_time_ns: i64,
}

impl Volume {
    pub fn key(&self) -> VolumeKey {
        VolumeKey::new(&self.namespace, &self.id)
    }

    /// True if one of its capabilities is the one that the claim asks for.
    pub fn allows(&self, claim: &Claim<'_>) -> bool {
        self.capabilities.contains(&claim.capability())
    }

    /// True if readers never wait: every capability spans nodes, and all have one attachment mode.
    pub fn is_shared(&self) -> bool {
        self.capabilities.iter().all(|offered| {
            offered.attachment_mode == self.capabilities[0].attachment_mode
                && Sharing::of(&offered.access_mode).is_some_and(Sharing::spans_nodes)
        })
    }

    /// True if writers never wait either.
    pub fn is_free_for_all(&self) -> bool {
        let one_writer =
            |offered: &VolumeCapability| Sharing::of(&offered.access_mode) == Some(Sharing::OneWriter);
        self.is_shared() && !self.capabilities.iter().any(one_writer)
    }

    /// The claim's capability, or among many nodes the one that allows the most writers. A node stages a volume only
    /// once, and any other claim may come later.
    pub fn capability_to_attach(&self, claim: &Claim<'_>) -> VolumeCapability {
        let offered = |sharing| {
            self.capabilities.iter().find(|offered| {
                offered.attachment_mode == claim.request.attachment_mode
                    && Sharing::of(&offered.access_mode) == Some(sharing)
            })
        };
        let widest = offered(Sharing::Writers).or_else(|| offered(Sharing::OneWriter));
        widest.filter(|_| claim.sharing().spans_nodes()).cloned().unwrap_or_else(|| claim.capability())
    }

    /// Its mount options, with each field that the claim sets in their place.
    pub fn options_for(&self, claim: &Claim<'_>) -> MountOptions {
        self.mount_options.overridden_by(claim.request.mount_options.as_ref())
    }

    /// True if a node in this place can reach it.
    pub fn reachable_from(&self, place: Option<&Topology>) -> bool {
        self.topologies.is_empty()
            || place.is_some_and(|place| self.topologies.iter().any(|topology| topology.contains(place)))
    }

    /// The definition's validation errors.
    pub fn faults(&self) -> Vec<String> {
        let mut faults = Vec::new();
        let mut check = |holds: bool, fault: &str| faults.extend((!holds).then(|| fault.to_owned()));
        check(!self.id.is_empty(), "missing volume ID");
        check(self.id.len() <= ID_MAX, &format!("the volume id is longer than {ID_MAX} bytes"));
        check(
            !self.id.contains(|letter: char| letter == '/' || letter.is_control())
                && !matches!(self.id.as_str(), "." | ".."),
            "the volume id must not be \".\" or \"..\", or contain \"/\" or a control character",
        );
        check(!self.plugin_id.is_empty(), "missing plugin ID");
        check(
            self.snapshot_id.is_empty() || self.clone_id.is_empty(),
            "only one of snapshot_id and clone_id is allowed",
        );
        check(!self.capabilities.is_empty(), "must include at least one capability block");
        for VolumeCapability { access_mode, attachment_mode } in &self.capabilities {
            check(Sharing::of(access_mode).is_some(), &format!("unknown access mode: {access_mode:?}"));
            let known = matches!(attachment_mode.as_str(), "file-system" | "block-device");
            check(known, &format!("unknown attachment mode: {attachment_mode:?}"));
        }
        let (min, max) = (self.capacity_min, self.capacity_max);
        check(min >= 0 && max >= 0, "a capacity must not be negative");
        check(max <= 0 || min <= max, &format!("capacity_max ({max}) is less than capacity_min ({min})"));
        let requested = self.requested_topologies.iter();
        let mut places = requested.flat_map(|request| request.required.iter().chain(&request.preferred));
        check(places.all(|place| !place.segments.is_empty()), "a topology is missing its segments");
        let size = crate::codec::encode(self).len();
        check(size <= BYTES_MAX, &format!("the definition is larger than {BYTES_MAX} bytes"));
        faults
    }
}
