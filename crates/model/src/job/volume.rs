//! Volume requests and volume mounts.

use crate::job::{PropagationMode, VolumeKind};
use crate::wire::{List, Ns, wire};

wire! {
    /// A volume that a group needs. The group runs only on nodes that have it.
    VolumeRequest as "GroupVolume" {
        /// How many allocations may use the volume at a time, such as `single-node-single-writer`.
        "AccessMode" access_mode: String,
        /// `file-system` or `block-device`.
        "AttachmentMode" attachment_mode: String,
        /// If true, this host volume is only a cache, so a replacement may start on an empty one. Nomad does not have this.
        "Cache" cache: bool = empty,
        /// If true, the job has a host volume of its own, which is made on the node where the group first runs. The servers
        /// put the namespace and the job before its source. Nomad does not have this.
        "Create" create: bool = empty,
        /// For a CSI volume: replaces the volume's own options, field by field.
        "MountOptions" mount_options: Option<MountOptions>,
        /// The name by which the tasks mount the volume.
        "Name" name: String,
        /// If true, allocation 2 gets the volume `SOURCE[2]`, and so on.
        "PerAlloc" per_alloc: bool,
        /// If true, no task can write to the volume.
        "ReadOnly" read_only: bool,
        /// If true, this host volume has the same files on every node, as a network file system does. A group may then
        /// move without looking at them. Nomad does not have this.
        "Shared" shared: bool = empty,
        /// The name of the host volume on the node, or the id of the CSI volume.
        "Source" source: String,
        /// If true, the successors of an allocation get the same dynamic volume.
        "Sticky" sticky: bool,
        /// `host` or `csi`.
        "Type" kind: VolumeKind,
    }
    /// How a CSI volume is mounted.
    MountOptions {
        /// The type of the file system.
        "FSType" fs_type: String,
        /// The flags of the mount.
        "MountFlags" mount_flags: List<String>,
    }
    /// Where a task sees a volume of its group.
    VolumeMount {
        /// The path in the task.
        "Destination" destination: String,
        /// Whether later mounts below the volume are shared: `private`, `host-to-task` or `bidirectional`. The
        /// drivers `exec` and `java` refuse the last, except for CSI plugins.
        "PropagationMode" propagation_mode: PropagationMode,
        /// If true, the task cannot write to the volume.
        "ReadOnly" read_only: bool,
        /// Has no effect.
        "SELinuxLabel" selinux_label: String,
        /// The name of the volume in the group.
        "Volume" volume: String,
    }
    /// Marks a task as a CSI plugin.
    CsiPluginConfig {
        /// How long the plugin may take to become healthy.
        "HealthTimeout" health_timeout: Ns,
        /// The id of the plugin.
        "ID" id: String,
        /// The directory of the plugin's socket.
        "MountDir" mount_dir: String,
        /// The directory below which the plugin mounts volumes.
        "StagePublishBaseDir" stage_publish_base_dir: String,
        /// `node`, `controller` or `monolith`.
        "Type" kind: String,
    }
}
