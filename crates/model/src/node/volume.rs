//! Dynamic host volumes, and the rules for granting host volumes to allocations.

use serde::{Deserialize, Serialize};

use super::Node;
use crate::job::{Constraint, VolumeKind, VolumeRequest, own_volumes};
use crate::shell::drover;
use crate::wire::{Dict, List, wire};
use crate::{AllocId, Allocation, NodeId, TaskGroup, codec};

/// The plugin that every node has.
pub const MKDIR: &str = "mkdir";
/// The state in which a server sends a node a volume whose data must be there already.
pub const RECLAIMED: &str = "reclaimed";
const READER: &str = "single-node-reader-only";
const WRITER: &str = "single-node-writer";
const SINGLE_WRITER: &str = "single-node-single-writer";
const MULTI_WRITER: &str = "single-node-multi-writer";
const FILE_SYSTEM: &str = "file-system";
/// Maximum size of a definition. It is small because every node registration carries all the node's volumes.
const BYTES_MAX: usize = 4 << 10;
/// Volumes of one node: all of them have to fit into one registration.
pub const VOLUMES_MAX: usize = 1_024;

wire! {
    /// A host volume that was made at run time. One without a plugin was registered: its directory is never removed.
    DynamicVolume as "HostVolume" {
        /// The size that the plugin reports, in bytes.
        "CapacityBytes" capacity_bytes: i64,
        /// Conditions that the node of a new volume must meet.
        "Constraints" constraints: List<Constraint> = empty,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time_ns: i64,
        /// The directory on the node.
        "HostPath" host_path: String,
        /// The id of the volume. A request that gives one changes that volume.
        "ID" id: String,
        /// The job whose own volume this is, which it asks for with `Create`. Nomad does not have this.
        "JobID" job_id: String = empty,
        "ModifyIndex" modify_index: u64,
        "ModifyTime" modify_time_ns: i64,
        /// The name that jobs give as the source. It is unique on its node.
        "Name" name: String,
        "Namespace" namespace: String,
        /// The node that has the volume. Without one, the servers choose a node for a new volume.
        "NodeID" node_id: String,
        /// The node pool in which the volume is made.
        "NodePool" node_pool: String,
        /// Options for the plugin. `mkdir` takes `mode`, `uid` and `gid`.
        "Parameters" parameters: Dict = empty,
        /// The plugin that makes the volume: `mkdir`, or a program on the node.
        "PluginID" plugin_id: String,
        /// The ways in which jobs may use the volume.
        "RequestedCapabilities" capabilities: List<VolumeCapability>,
        /// The largest size that the plugin should give, in bytes.
        "RequestedCapacityMaxBytes" capacity_max_bytes: i64,
        /// The smallest size that the plugin should give, in bytes.
        "RequestedCapacityMinBytes" capacity_min_bytes: i64,
        /// `ready`, or `unavailable` if its plugin failed or its directory is missing.
        "State" state: String,
    }
    /// One way in which jobs may use a volume.
    VolumeCapability {
        /// How many allocations may use it at a time, such as `single-node-single-writer`.
        "AccessMode" access_mode: String,
        /// `file-system` or `block-device`.
        "AttachmentMode" attachment_mode: String,
    }
}

/// Binds an allocation name to the host volume or the disk that has its data, so that replacements return to it.
///
/// A claim that [is for a job's own volume](VolumeClaim::is_for_own_volume) names no allocation, and outlives the job.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct VolumeClaim {
    pub namespace: String,
    pub job_id: String,
    /// A job that is purged and registered again has no claims.
    pub job_create_index: u64,
    /// `job.group[0]`.
    pub alloc_name: String,
    /// Name of the volume on the node.
    pub volume: String,
    /// The allocation that made the claim. Nil for a claim from before release 0.3.
    pub alloc_id: AllocId,
    /// 0 for a claim from before release 0.3.
    pub create_index: u64,
    /// When a job was placed with its own volume, ns since 1970. Of two such claims, the later holds. 0 for other claims.
    #[serde(skip_serializing_if = "is_zero")]
    pub own_since_ns: i64,
    /// No allocation is known to have started under this claim, so there is no data yet to stay with.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_tentative: bool,
}

fn is_zero(number: &i64) -> bool {
    *number == 0
}

impl VolumeClaim {
    /// The claim on a volume that a job brings. `None` if the name is not that of such a volume.
    pub fn of_own_volume(name: &str, since_ns: i64) -> Option<VolumeClaim> {
        let owner = own_volumes::owner_of(name)?;
        let (namespace, job_id) = (owner.namespace().to_owned(), owner.id().to_owned());
        Some(VolumeClaim {
            namespace,
            job_id,
            volume: name.to_owned(),
            own_since_ns: since_ns.max(1),
            ..Self::default()
        })
    }

    pub fn is_for_own_volume(&self) -> bool {
        self.own_since_ns != 0
    }

    /// The claim's id in the API. It is derived, so that the claims of earlier releases have one too.
    pub fn id(&self, node: NodeId) -> String {
        let VolumeClaim { namespace, job_create_index, alloc_name, volume, create_index, .. } = self;
        let named = format!("{node} {job_create_index} {create_index} {namespace}\0{alloc_name}\0{volume}");
        let digest = codec::digest(named.as_bytes());
        uuid::Builder::from_random_bytes(std::array::from_fn(|at| digest[at])).into_uuid().to_string()
    }

    /// The index in the allocation's name.
    pub fn index(&self) -> u64 {
        crate::alloc::index_in(&self.alloc_name).unwrap_or(0)
    }

    /// The command that deletes the claim, in backticks.
    pub fn release_command(&self, node: NodeId) -> String {
        let short_id = format!("{:.8}", self.id(node));
        format!("`{}`", drover("volume claim delete").namespace(&self.namespace).argument(short_id))
    }

    /// The name of the task group.
    pub fn group(&self) -> &str {
        let rest = self.alloc_name.get(self.job_id.len() + 1..).unwrap_or_default();
        rest.rsplit_once('[').map_or(rest, |(group, _)| group)
    }
}

impl DynamicVolume {
    /// The definition of a volume that a job brings, without an id or a node. `None` if the name is not that of one.
    pub fn brought(name: &str, now_ns: i64) -> Option<DynamicVolume> {
        let owner = own_volumes::owner_of(name)?;
        let capability =
            VolumeCapability { access_mode: SINGLE_WRITER.into(), attachment_mode: FILE_SYSTEM.into() };
        Some(DynamicVolume {
            name: name.to_owned(),
            namespace: owner.namespace().to_owned(),
            job_id: owner.id().to_owned(),
            plugin_id: MKDIR.to_owned(),
            capabilities: vec![capability].into(),
            create_time_ns: now_ns,
            modify_time_ns: now_ns,
            ..DynamicVolume::default()
        })
    }

    /// The volume with the state and the pool that follow from its node.
    pub fn on(&self, node: &Node) -> DynamicVolume {
        let ready = !node.is_unreachable() && node.host_volumes.contains_key(&self.name);
        let state = if ready { "ready" } else { "unavailable" }.to_owned();
        DynamicVolume { state, node_pool: node.node_pool.clone(), ..self.clone() }
    }

    /// The bytes that a quota counts: the most that the volume has or asked for.
    pub fn charged_bytes(&self) -> u64 {
        self.capacity_bytes.max(self.capacity_min_bytes).max(self.capacity_max_bytes).try_into().unwrap_or(0)
    }

    /// Sets Nomad's default capability if there is none.
    pub fn fill(&mut self) {
        if self.capabilities.is_empty() {
            self.capabilities
                .push(VolumeCapability { access_mode: WRITER.into(), attachment_mode: FILE_SYSTEM.into() });
        }
    }

    /// The definition's validation errors.
    pub fn faults(&self) -> Vec<String> {
        let mut faults = Vec::new();
        if !self.id.is_empty() && uuid::Uuid::try_parse(&self.id).is_err() {
            faults.push(format!("invalid ID {:?}", self.id));
        }
        if self.name.is_empty() {
            faults.push("missing name".to_owned());
        }
        let (min, max) = (self.capacity_min_bytes, self.capacity_max_bytes);
        if max != 0 && max < min {
            faults.push(format!("capacity_max ({max}) must be larger than capacity_min ({min})"));
        }
        for VolumeCapability { access_mode, attachment_mode } in self.capabilities.iter() {
            if ![FILE_SYSTEM, "block-device"].contains(&attachment_mode.as_str()) {
                faults.push(format!("invalid attachment mode: {attachment_mode:?}"));
            } else if ![READER, WRITER, SINGLE_WRITER, MULTI_WRITER].contains(&access_mode.as_str()) {
                faults.push(format!("invalid access mode: {access_mode:?}"));
            }
        }
        if crate::codec::encode(self).len() > BYTES_MAX {
            faults.push(format!("the definition is larger than {BYTES_MAX} bytes"));
        }
        faults
    }

    /// The access modes that satisfy a request. A mode that the request omits matches any.
    fn modes<'a>(&'a self, request: &'a VolumeRequest) -> impl Iterator<Item = &'a str> {
        let fits = |asked: &str, offered: &str| asked.is_empty() || asked == offered;
        let offered = self.capabilities.iter().filter(move |offered| {
            fits(&request.access_mode, &offered.access_mode)
                && fits(&request.attachment_mode, &offered.attachment_mode)
        });
        offered
            .map(|offered| offered.access_mode.as_str())
            .filter(|mode| request.read_only || *mode != READER)
    }
}

/// The attribute of nodes that have a plugin.
pub fn plugin_attribute(plugin: &str) -> String {
    format!("plugins.host_volume.{plugin}.version")
}

impl TaskGroup {
    /// The host volumes of the allocation with that index, each with its name on the node.
    pub fn host_volumes(&self, index: u64) -> impl Iterator<Item = (String, &VolumeRequest)> {
        let requests = self.volumes.values().filter(|request| request.kind == VolumeKind::Host);
        requests.map(move |request| (request.source_of(index), request))
    }
}

impl VolumeRequest {
    /// Name of the volume for the allocation with that index.
    pub fn source_of(&self, index: u64) -> String {
        if self.per_alloc { format!("{}[{index}]", self.source) } else { self.source.clone() }
    }
}

impl Allocation {
    /// See [`TaskGroup::host_volumes`].
    pub fn host_volumes(&self) -> impl Iterator<Item = (String, &VolumeRequest)> {
        self.group().into_iter().flat_map(|group| group.host_volumes(self.index().unwrap_or(0)))
    }

    /// True if the allocation requests this host volume.
    pub fn mounts(&self, volume: &str) -> bool {
        self.host_volumes().any(|(name, _)| name == volume)
    }
}

impl Node {
    /// True if the node can grant the named volume to this request from a job in `namespace`.
    pub fn offers_volume(&self, namespace: &str, name: &str, request: &VolumeRequest) -> bool {
        let (offered, dynamic) = (self.host_volumes.get(name), self.dynamic_volumes.get(name));
        if request.create {
            return match dynamic {
                Some(volume) => !volume.job_id.is_empty() && offered.is_some(),
                None => offered.is_none() && self.can_make_volume(),
            };
        }
        let allowed = |volume: &DynamicVolume| {
            volume.namespace == namespace
                && volume.job_id.is_empty()
                && volume.modes(request).next().is_some()
        };
        offered.is_some_and(|volume| request.read_only || !volume.read_only) && dynamic.is_none_or(allowed)
    }

    /// A node with an unreadable record may have the volume already.
    fn can_make_volume(&self) -> bool {
        self.dynamic_volumes.len() < VOLUMES_MAX && self.faults.unreadable_volumes.is_empty()
    }

    /// Claims the jobs' own volumes that the servers hear of for the first time, as they do after a restore. `before` is
    /// the node as they knew it.
    pub fn claim_found_volumes(&mut self, before: Option<&Node>) {
        for volume in self.dynamic_volumes.values().filter(|volume| !volume.job_id.is_empty()) {
            let is_known = before.is_some_and(|before| before.dynamic_volumes.contains_key(&volume.name))
                || self.volume_claims.iter().any(|claim| claim.volume == volume.name);
            if !is_known {
                self.volume_claims.extend(VolumeClaim::of_own_volume(&volume.name, volume.create_time_ns));
            }
        }
    }

    /// True if `sticky` binds this request to the named volume. As in Nomad, it does nothing for a static one.
    pub fn keeps_sticky(&self, name: &str, request: &VolumeRequest) -> bool {
        request.sticky && self.dynamic_volumes.contains_key(name)
    }

    /// The claims that pass to `next`, which takes this node's place. Those on a deleted dynamic volume end. A static
    /// volume may be missing from the configuration by mistake, so its claims stay.
    pub fn claims_kept_by(&self, next: &Node) -> Vec<VolumeClaim> {
        let is_deleted =
            |name| self.dynamic_volumes.contains_key(name) && !next.dynamic_volumes.contains_key(name);
        self.volume_claims.iter().filter(|claim| !is_deleted(&claim.volume)).cloned().collect()
    }

    /// Finds a volume that both `wanted` and `held` write to, where either requires a single writer.
    pub fn contested_volume<'a>(
        &self,
        wanted: &[(String, &VolumeRequest)],
        mut held: impl Iterator<Item = (String, &'a VolumeRequest)>,
    ) -> Option<String> {
        let alone = |name: &str, request: &VolumeRequest| {
            // The node may not have made it yet.
            if request.create && !request.read_only {
                return Some(true);
            }
            let volume = self.dynamic_volumes.get(name).filter(|_| !request.read_only)?;
            Some(volume.modes(request).all(|mode| mode == SINGLE_WRITER))
        };
        // For each volume that is to be written, whether a writer has to be its only one.
        let mut written = std::collections::BTreeMap::<&str, bool>::new();
        for (name, is_alone) in
            wanted.iter().filter_map(|(name, request)| Some((name, alone(name, request)?)))
        {
            *written.entry(name.as_str()).or_default() |= is_alone;
        }
        if written.is_empty() {
            return None;
        }
        held.find_map(|(name, other)| {
            let is_wanted_alone = *written.get(name.as_str())?;
            (alone(&name, other)? || is_wanted_alone).then_some(name)
        })
    }
}
