//! Which data of a group outlives an allocation, and where it lives. Everything that moves, replaces or restores a group
//! asks [`TaskGroup::data`].

mod driver_config;

use std::collections::BTreeMap;
use std::fmt;

use super::{TaskGroup, VolumeKind, VolumeRequest};

/// One volume, path or disk of a group.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Data<'a> {
    pub store: Store<'a>,
    /// False only for a `volume` block that is read-only, or that the tasks mount only to read.
    pub is_written: bool,
}

/// Where data lives. Paths and names are as the job has them, so they may contain variables.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Store<'a> {
    HostVolume {
        label: &'a str,
        request: &'a VolumeRequest,
    },
    CsiVolume {
        label: &'a str,
        request: &'a VolumeRequest,
    },
    /// A container's bind mount, or the image of a virtual machine.
    HostPath {
        path: &'a str,
    },
    /// A volume of Docker. It `is_remote` if a volume plugin or a network file system provides it.
    NamedVolume {
        name: &'a str,
        is_remote: bool,
    },
    /// An `ephemeral_disk` with `sticky` or `migrate`.
    Disk {
        migrates: bool,
    },
}

impl TaskGroup {
    /// The group's `volume` blocks, what its tasks' drivers write outside the allocation, and a disk that is handed on.
    /// A path that several tasks mount is listed for each. What a `raw_exec` task writes cannot be known.
    pub fn data(&self) -> Vec<Data<'_>> {
        let mut stores = Vec::new();
        for task in &self.tasks {
            driver_config::add_stores(task, &mut stores);
        }
        let of_drivers = stores.into_iter().map(|store| Data { store, is_written: true });
        self.volume_data().chain(of_drivers).chain(self.disk_data()).collect()
    }

    /// True if a container may mount a file of this name by itself. Only a node resolves variables, so a name with one
    /// may be any.
    pub fn may_mount_file(&self, name: &str) -> bool {
        let mut sources = self.tasks.iter().flat_map(driver_config::mount_sources);
        sources
            .any(|source| source.rsplit('/').next().is_some_and(|last| last == name || last.contains("${")))
    }

    /// The host volumes that keep an allocation on its node because the group is protected. One that the job has
    /// brought does so in any group.
    pub fn pinning_volumes(&self) -> impl Iterator<Item = &VolumeRequest> {
        self.protected.then(|| self.volume_data()).into_iter().flatten().filter_map(|data| match data.store {
            Store::HostVolume { request, .. } if data.stays_behind() && !request.create => Some(request),
            _ => None,
        })
    }

    pub(super) fn disk_data(&self) -> Option<Data<'_>> {
        let disk = &self.ephemeral_disk;
        let store = Store::Disk { migrates: disk.migrate };
        (disk.sticky || disk.migrate).then_some(Data { store, is_written: true })
    }

    pub(super) fn volume_data(&self) -> impl Iterator<Item = Data<'_>> {
        let mut has_writer = BTreeMap::<&str, bool>::new();
        let mounting = if self.volumes.is_empty() { &[] } else { &self.tasks[..] };
        for mount in mounting.iter().flat_map(|task| &task.volume_mounts) {
            *has_writer.entry(&mount.volume).or_default() |= !mount.read_only;
        }
        self.volumes.iter().map(move |(label, request)| Data {
            store: match request.kind {
                VolumeKind::Csi => Store::CsiVolume { label, request },
                _ => Store::HostVolume { label, request },
            },
            // A task without isolation writes to a volume that it does not mount.
            is_written: !request.read_only && has_writer.get(label.as_str()) != Some(&false),
        })
    }
}

impl Data<'_> {
    /// True if a replacement on another node finds the same data.
    pub fn travels(&self) -> bool {
        match self.store {
            Store::HostVolume { request, .. } => request.shared,
            Store::CsiVolume { .. } => true,
            Store::HostPath { .. } => false,
            Store::NamedVolume { is_remote, .. } => is_remote,
            Store::Disk { migrates } => migrates,
        }
    }

    /// True if a replacement on another node lacks what the allocation has written.
    pub fn stays_behind(&self) -> bool {
        self.is_written && !self.travels()
    }

    /// True if the job says that several allocations may write to it at a time.
    pub fn allows_many_writers(&self) -> bool {
        match self.store {
            Store::HostVolume { request, .. } | Store::CsiVolume { request, .. } => {
                request.allows_many_writers()
            }
            Store::HostPath { .. } | Store::NamedVolume { .. } | Store::Disk { .. } => false,
        }
    }
}

impl VolumeRequest {
    /// See [`Data::allows_many_writers`].
    pub fn allows_many_writers(&self) -> bool {
        self.access_mode.ends_with("-multi-writer")
    }
}

/// Such as `host volume "db"`, without an article.
impl fmt::Display for Data<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.store {
            Store::HostVolume { request, .. } => write!(f, "host volume {:?}", request.source),
            Store::CsiVolume { request, .. } => write!(f, "CSI volume {:?}", request.source),
            Store::HostPath { path } => write!(f, "host path {path:?}"),
            Store::NamedVolume { name, .. } => write!(f, "Docker volume {name:?}"),
            Store::Disk { migrates: true } => f.write_str("migrating disk"),
            Store::Disk { migrates: false } => f.write_str("sticky disk"),
        }
    }
}
