//! The record that a volume may be attached to a node.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Claim, Sharing};
use crate::node::volume::VolumeCapability;

/// Maximum length of an error that is stored or put into an event, in characters.
const ERROR_MAX: usize = 1024;

/// What may be done with a volume. A greater value includes the lesser.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Default)]
pub enum Access {
    #[default]
    None,
    Read,
    Write,
}

/// Written before the controller is asked to attach, and removed after it has detached.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Attachment {
    /// The storage provider's id for the node. It is kept because the node may be gone when it is needed.
    pub external_node_id: String,
    pub capability: VolumeCapability,
    /// The most that the controller may have been asked for.
    pub asked: Access,
    /// The controller is told to attach it for reading only. That never changes, because a controller may refuse a
    /// second call with other arguments.
    pub read_only: bool,
    /// What the controller has confirmed.
    pub granted: Access,
    /// The controller's answer, which the node's calls need.
    pub publish_context: BTreeMap<String, String>,
    /// False if the plugin had no controller when this was written, so that no call is owed.
    pub needs_controller: bool,
    /// No allocation may mount the volume through this attachment any more.
    pub releasing: bool,
    /// Why the last step failed.
    pub trouble: Option<Trouble>,
    /// The index at which the controller refused for good, or 0. Allocations from before it fail.
    pub refused_index: u64,
    /// Tells this attachment from earlier and later ones of the same volume and node.
    pub create_index: u64,
}

impl Attachment {
    pub fn sharing(&self) -> Sharing {
        Sharing::of(&self.capability.access_mode).unwrap_or(Sharing::Alone)
    }

    /// True if the claim can be mounted through this attachment, once enough is granted.
    pub fn suits(&self, claim: &Claim<'_>) -> bool {
        let shared = self.sharing().spans_nodes()
            && claim.sharing().spans_nodes()
            && (claim.request.read_only || self.sharing() == Sharing::Writers);
        self.capability.attachment_mode == claim.request.attachment_mode
            && (claim.request.read_only || !self.read_only)
            && (shared || self.capability.access_mode == claim.request.access_mode)
    }
}

/// Why a volume waits.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default, thiserror::Error)]
#[serde(default)]
#[error("{step}: {error}")]
pub struct Trouble {
    /// The call, such as `NodeStageVolume`, or in words what is waited for.
    pub step: String,
    /// The plugin's words with the name of its status code, or the reason that it could not be asked.
    pub error: String,
    /// The specification says that repeating the same call cannot help.
    pub permanent: bool,
    /// The plugin answered `NOT_FOUND`.
    pub not_found: bool,
    /// The plugin answered `FAILED_PRECONDITION`, so it has done nothing.
    pub too_early: bool,
}

impl Trouble {
    /// Trouble that may pass. A long error is cut.
    pub fn new(step: &str, error: impl std::fmt::Display) -> Self {
        let error = error.to_string().chars().take(ERROR_MAX).collect();
        Trouble { step: step.to_owned(), error, ..Trouble::default() }
    }

    /// The sentence for events and pages.
    pub fn about(&self, volume: &str) -> String {
        format!("Volume {volume:?}: {self}")
    }
}
