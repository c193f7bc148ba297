//! Volumes and plugins of the Container Storage Interface. See `docs/internals/csi.md`.

mod attachment;
pub mod call;
mod claim;
mod clash;
pub mod grant;
mod plugin;
mod update;
mod volume;

pub use attachment::{Access, Attachment, Trouble};
pub use claim::{Claim, Sharing};
pub use plugin::{ControllerInfo, NodeInfo, PluginInfo, Topology};
pub use update::Replaced;
pub use volume::{Secrets, TopologyRequest, Volume, VolumeKey};

/// What answers show in place of mount flags.
pub const REDACTED: &str = "[REDACTED]";

/// The detail of a [`crate::EventKind::WaitingForVolume`] that has the volume's id. The event's message is the text of a
/// [`Trouble`].
pub const VOLUME_DETAIL: &str = "volume";

/// What is said about a volume that is marked for deletion.
pub const BEING_DELETED: &str = "is being deleted, and its data may be gone. If that was interrupted, repeat `volume \
    delete`, or forget the volume with `volume deregister`";
