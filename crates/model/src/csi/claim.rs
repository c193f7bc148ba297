//! An allocation's claim on a volume. Claims are derived from allocations and never stored.

use super::{Access, VolumeKey};
use crate::job::{VolumeKind, VolumeRequest};
use crate::node::volume::VolumeCapability;
use crate::{Allocation, Job, TaskGroup};

/// Who else may use a volume under an access mode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sharing {
    /// No other allocation.
    Alone,
    /// Other allocations of the same node.
    OneNode,
    /// Readers anywhere.
    Readers,
    /// Readers anywhere, and one writer.
    OneWriter,
    /// Readers and writers anywhere.
    Writers,
}

impl Sharing {
    /// `None` for an unknown access mode.
    pub fn of(access_mode: &str) -> Option<Sharing> {
        Some(match access_mode {
            "single-node-reader-only" | "single-node-writer" | "single-node-single-writer" => Sharing::Alone,
            "single-node-multi-writer" => Sharing::OneNode,
            "multi-node-reader-only" => Sharing::Readers,
            "multi-node-single-writer" => Sharing::OneWriter,
            "multi-node-multi-writer" => Sharing::Writers,
            _ => return None,
        })
    }

    /// True if the volume may be attached to several nodes.
    pub fn spans_nodes(self) -> bool {
        !matches!(self, Sharing::Alone | Sharing::OneNode)
    }
}

/// One `volume` block of one allocation.
#[derive(Debug, Clone)]
pub struct Claim<'a> {
    /// The volume's id, with the allocation's index if the block has `per_alloc`.
    pub source: String,
    /// The block's label.
    pub name: &'a str,
    pub request: &'a VolumeRequest,
}

impl Claim<'_> {
    pub fn key(&self, namespace: &str) -> VolumeKey {
        VolumeKey::new(namespace, &self.source)
    }

    pub fn capability(&self) -> VolumeCapability {
        let VolumeRequest { access_mode, attachment_mode, .. } = self.request;
        VolumeCapability { access_mode: access_mode.clone(), attachment_mode: attachment_mode.clone() }
    }

    pub fn access(&self) -> Access {
        if self.request.read_only { Access::Read } else { Access::Write }
    }

    /// An unknown access mode shares nothing.
    pub fn sharing(&self) -> Sharing {
        Sharing::of(&self.request.access_mode).unwrap_or(Sharing::Alone)
    }

    /// True if two allocations can hold these claims on one volume at the same time.
    pub fn goes_with(&self, other: &Claim<'_>, same_node: bool) -> bool {
        let (own, others) = (self.request, other.request);
        own.attachment_mode == others.attachment_mode
            && match (self.sharing(), other.sharing()) {
                (Sharing::OneNode, Sharing::OneNode) => same_node,
                (one, another) if !one.spans_nodes() || !another.spans_nodes() => false,
                (Sharing::OneWriter, _) | (_, Sharing::OneWriter) => own.read_only || others.read_only,
                _ => true,
            }
    }
}

impl TaskGroup {
    /// The claims of the allocation with that index.
    pub fn csi_claims(&self, index: u64) -> impl Iterator<Item = Claim<'_>> {
        let requests = self.volumes.iter().filter(|(_, request)| request.kind == VolumeKind::Csi);
        requests.map(move |(name, request)| Claim { source: request.source_of(index), name, request })
    }

    /// True if one of its tasks is a plugin.
    pub fn runs_csi_plugin(&self) -> bool {
        self.tasks.iter().any(|task| task.csi_plugin_config.is_some())
    }
}

impl Job {
    /// True if one of its tasks is a plugin.
    pub fn runs_csi_plugin(&self) -> bool {
        self.task_groups.iter().any(TaskGroup::runs_csi_plugin)
    }
}

impl Allocation {
    /// The claim of the block with this label.
    pub fn csi_claim(&self, label: &str) -> Option<Claim<'_>> {
        let (name, request) = self.group()?.volumes.get_key_value(label)?;
        Some(Claim { source: request.source_of(self.index().unwrap_or(0)), name, request })
    }

    /// See [`TaskGroup::csi_claims`]. They hold while the allocation occupies its node.
    pub fn csi_claims(&self) -> impl Iterator<Item = Claim<'_>> {
        let group = self.group().filter(|group| !group.volumes.is_empty());
        group.into_iter().flat_map(|group| group.csi_claims(self.index().unwrap_or(0)))
    }
}
