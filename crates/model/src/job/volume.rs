//! Volume requests and volume mounts.

use crate::wire::{List, Ns, wire};

wire! {
    VolumeRequest {
        "AccessMode" access_mode: String,
        "AttachmentMode" attachment_mode: String,
        "MountOptions" mount_options: Option<MountOptions>,
        "Name" name: String,
        "PerAlloc" per_alloc: bool,
        "ReadOnly" read_only: bool,
        "Source" source: String,
        "Sticky" sticky: bool,
        "Type" kind: String,
    }
    /// How a CSI volume is mounted.
    MountOptions { "FSType" fs_type: String, "MountFlags" mount_flags: List<String> }
    VolumeMount {
        "Destination" destination: String,
        "PropagationMode" propagation_mode: String,
        "ReadOnly" read_only: bool,
        "SELinuxLabel" selinux_label: String,
        "Volume" volume: String,
    }
    /// A task that is a CSI plugin.
    CsiPluginConfig {
        "HealthTimeout" health_timeout: Ns,
        "ID" id: String,
        "MountDir" mount_dir: String,
        "StagePublishBaseDir" stage_publish_base_dir: String,
        "Type" kind: String,
    }
}
