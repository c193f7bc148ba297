//! The kinds of blocks in a policy, with the levels and capabilities that each takes.

use crate::Capability::{self, *};

/// What a block of a policy is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    Namespace,
    NodePool,
    HostVolume,
    Node,
    Agent,
    Operator,
    Quota,
    Plugin,
    Sentinel,
    /// A `path` in the `variables` of a namespace.
    Variable,
}

const NAMESPACE_READ: &[Capability] = &[
    ListJobs,
    ParseJob,
    ReadJob,
    CsiListVolume,
    CsiReadVolume,
    ReadJobScaling,
    ListScalingPolicies,
    ReadScalingPolicy,
    HostVolumeRead,
];
/// What `write` adds to `read`.
const NAMESPACE_WRITE: &[Capability] = &[
    ScaleJob,
    SubmitJob,
    DispatchJob,
    ReadLogs,
    ReadFs,
    AllocExec,
    AllocLifecycle,
    CsiMountVolume,
    CsiWriteVolume,
    SubmitRecommendation,
    HostVolumeCreate,
];

impl Scope {
    /// The blocks that a policy itself may have.
    pub const TOP_LEVEL: [Scope; 9] = [
        Scope::Namespace,
        Scope::NodePool,
        Scope::HostVolume,
        Scope::Node,
        Scope::Agent,
        Scope::Operator,
        Scope::Quota,
        Scope::Plugin,
        Scope::Sentinel,
    ];

    /// The block's key in a policy.
    pub fn key(self) -> &'static str {
        match self {
            Scope::Namespace => "namespace",
            Scope::NodePool => "node_pool",
            Scope::HostVolume => "host_volume",
            Scope::Node => "node",
            Scope::Agent => "agent",
            Scope::Operator => "operator",
            Scope::Quota => "quota",
            Scope::Plugin => "plugin",
            Scope::Sentinel => "sentinel",
            Scope::Variable => "path",
        }
    }

    /// What the block's `capabilities` may list; empty if it takes only a level.
    pub fn capabilities(self) -> &'static [Capability] {
        match self {
            Scope::Namespace => &Capability::ALL[..Read as usize],
            Scope::NodePool => &[Deny, Read, Write, Delete],
            Scope::HostVolume => &[Deny, MountReadonly, MountReadwrite],
            Scope::Operator => &[Deny, SnapshotSave, LicenseRead, KeyringRead, KeyringRotate, KeyringDelete],
            Scope::Variable => &[Deny, List, Read, Write, Destroy],
            Scope::Sentinel => &[Deny, SentinelRead, SentinelSubmit, SentinelDelete],
            Scope::Node | Scope::Agent | Scope::Quota | Scope::Plugin => &[],
        }
    }

    /// True if the block names what it is about, as in `namespace "default"`.
    pub fn is_labelled(self) -> bool {
        matches!(self, Scope::Namespace | Scope::NodePool | Scope::HostVolume | Scope::Variable)
    }

    /// What `policy = level` stands for; `None` if the block has no such level.
    pub(crate) fn level(self, level: &str) -> Option<Vec<Capability>> {
        Some(match (self, level) {
            (_, "deny") => vec![Deny],
            (_, "") if !self.capabilities().is_empty() => vec![],
            (Scope::Namespace, "read") => NAMESPACE_READ.to_vec(),
            (Scope::Namespace, "write") => [NAMESPACE_READ, NAMESPACE_WRITE].concat(),
            (Scope::Namespace, "scale") => vec![
                ListScalingPolicies,
                ReadScalingPolicy,
                ReadJobScaling,
                ScaleJob,
                ReadJob,
                SubmitRecommendation,
            ],
            (Scope::NodePool, "write") => vec![Delete, Read, Write],
            (Scope::HostVolume, "read") => vec![MountReadonly],
            (Scope::HostVolume, "write") => vec![MountReadonly, MountReadwrite],
            (Scope::Operator, "read") => vec![Read, LicenseRead, KeyringRead],
            (Scope::Operator, "write") => {
                vec![Read, Write, SnapshotSave, LicenseRead, KeyringRotate, KeyringRead, KeyringDelete]
            }
            (Scope::Sentinel, "read") => vec![SentinelRead],
            (Scope::Sentinel, "write") => vec![SentinelRead, SentinelSubmit, SentinelDelete],
            (Scope::Plugin, "list") => vec![List],
            (Scope::Plugin, "read") => vec![List, Read],
            (Scope::Plugin, "scale") => return None,
            // Nomad accepts these levels and grants no reads for them.
            (Scope::Plugin, "write") | (_, "scale") => vec![],
            (_, "read") => vec![Read],
            (_, "write") => vec![Read, Write],
            _ => return None,
        })
    }

    /// Appends the capabilities that follow from those given.
    pub(crate) fn add_implied(self, granted: &mut Vec<Capability>) {
        for capability in granted.clone() {
            granted.extend_from_slice(match capability {
                HostVolumeWrite => &[HostVolumeRegister, HostVolumeCreate, HostVolumeDelete, HostVolumeRead],
                HostVolumeRegister => &[HostVolumeCreate, HostVolumeRead],
                HostVolumeCreate => &[HostVolumeRead],
                _ => &[],
            });
        }
        if self == Scope::Variable && granted.contains(&Read) && !granted.contains(&List) {
            granted.push(List);
        }
    }
}
