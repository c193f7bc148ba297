//! The directories on a node in which a member of a group may keep files, and the key that makes one a mere cache.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::validate::Faults;
use super::{Job, Store, TaskGroup, VolumeKind};

/// The key of a group's `meta` that stands for `cache = true`, which Nomad's command refuses. Its value lists labels of
/// volumes, [`DISK_LABEL`], and paths that an image declares as volumes.
pub const CACHE_KEY: &str = "drover_cache";
/// Names the disk where others name a volume.
pub const DISK_LABEL: &str = "ephemeral_disk";

/// A host volume or a disk that outlasts an allocation, and that a replacement on another node may find empty.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Directory {
    /// A host volume, by its name on the node.
    Volume(String),
    /// An `ephemeral_disk` with `sticky` or `migrate`.
    Disk,
}

impl Directory {
    /// What a claim calls it.
    pub fn name(&self) -> &str {
        match self {
            Directory::Volume(name) => name,
            Directory::Disk => DISK_LABEL,
        }
    }
}

/// Such as `host volume "db"`, without an article.
impl fmt::Display for Directory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Directory::Volume(name) => write!(f, "host volume {name:?}"),
            Directory::Disk => f.write_str("sticky disk"),
        }
    }
}

impl TaskGroup {
    /// The directories that the member with this index writes, caches included.
    pub fn written_directories(&self, index: u64) -> impl Iterator<Item = Directory> {
        self.directories(index).map(|(directory, _)| directory)
    }

    /// Those that are no caches. The member never starts on an empty one in place of its files.
    pub fn kept_directories(&self, index: u64) -> impl Iterator<Item = Directory> {
        self.directories(index).filter(|(_, is_cache)| !is_cache).map(|(directory, _)| directory)
    }

    /// True if the job says that this may be lost.
    pub fn is_cache(&self, store: Store<'_>) -> bool {
        match store {
            Store::HostVolume { label, request } => request.cache || self.calls_cache(label),
            Store::Disk { .. } => self.ephemeral_disk.cache || self.calls_cache(DISK_LABEL),
            Store::CsiVolume { .. } | Store::HostPath { .. } | Store::NamedVolume { .. } => false,
        }
    }

    /// True if [`CACHE_KEY`] lists this label or path.
    pub fn calls_cache(&self, name: &str) -> bool {
        self.names_of_caches().any(|listed| listed.trim_end_matches('/') == name.trim_end_matches('/'))
    }

    fn names_of_caches(&self) -> impl Iterator<Item = &str> {
        let listed = self.meta.get(CACHE_KEY).into_iter().flat_map(|list| list.split(','));
        listed.map(str::trim).filter(|name| !name.is_empty())
    }

    fn directories(&self, index: u64) -> impl Iterator<Item = (Directory, bool)> {
        self.volume_data().chain(self.disk_data()).filter_map(move |data| {
            let directory = match data.store {
                Store::HostVolume { request, .. } if data.stays_behind() => {
                    Directory::Volume(request.source_of(index))
                }
                Store::Disk { .. } => Directory::Disk,
                _ => return None,
            };
            Some((directory, self.is_cache(data.store)))
        })
    }

    pub(super) fn add_faults_of_caches(&self, faults: &mut Faults) {
        for name in self.names_of_caches() {
            let is_volume = self.volumes.get(name).is_some_and(|volume| volume.kind != VolumeKind::Csi);
            if !is_volume && name != DISK_LABEL && !name.starts_with('/') {
                faults.add(format!(
                    "meta {CACHE_KEY} has {name:?}, which is no label of a host volume, no path and not {DISK_LABEL}"
                ));
            }
        }
    }
}

impl Job {
    pub(super) fn add_fault_of_misplaced_cache_key(&self, faults: &mut Faults) {
        let of_tasks = self.task_groups.iter().flat_map(|group| &group.tasks).map(|task| &task.meta);
        if of_tasks.chain([&self.meta]).any(|meta| meta.contains_key(CACHE_KEY)) {
            faults.add(format!("{CACHE_KEY} works only in the meta block of a group"));
        }
    }

    /// True if it has `cache = true`, which servers of the previous release would drop.
    pub fn has_cache_key(&self) -> bool {
        let has_it = |group: &TaskGroup| {
            group.ephemeral_disk.cache || group.volumes.values().any(|volume| volume.cache)
        };
        self.task_groups.iter().any(has_it)
    }
}
