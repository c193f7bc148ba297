//! Types of the API for CSI volumes and plugins.

mod plugin;
mod snapshot;
mod volume;

pub use plugin::{Plugin, PluginJob, PluginStub};
pub use snapshot::{ExternalVolume, ExternalVolumes, Snapshot, Snapshots};
pub use volume::{Volume, VolumeStub, VolumeWait, VolumesRequest, VolumesWritten};

/// Adds secrets to a request without a body: `key=value,key=value`.
pub const SECRETS_HEADER: &str = "x-nomad-csi-secrets";
