//! What the agent may have mounted of one volume. It is written before a call that mounts, and holds no secret.
//!
//! Each record is a file outside of the store. A damaged store is discarded, and the agent would then confirm the
//! release of a volume that is still mounted.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use model::AllocId;
use model::csi::VolumeKey;
use model::csi::grant::Mount;
use model::node::volume::VolumeCapability;
use serde::{Deserialize, Serialize};
use workdir::{CsiDirs, Loaded, StateFile, dir_name};

const STAGING: &str = "staging";
const PER_ALLOC: &str = "per-alloc";

/// An allocation's blocks that agree in `read_only` share one target.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Target {
    pub(super) alloc: AllocId,
    pub(super) read_only: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Progress {
    /// The plugin may have done any part of the work, so the call that undoes it is owed.
    Asked,
    /// A plugin need not make a mount point. If it has, the agent notices when that is gone.
    Done { mounted: bool },
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub(super) struct Record {
    pub(super) volume: VolumeKey,
    pub(super) plugin_id: String,
    pub(super) external_id: String,
    /// The `create_index` of the attachment through which it is mounted.
    pub(super) attachment: u64,
    pub(super) capability: VolumeCapability,
    pub(super) attached_read_only: bool,
    /// The boot of the machine in which the calls were made.
    pub(super) boot_id: String,
    /// The allocations that may not report their end yet. The last one waits until the volume is unstaged.
    pub(super) holders: BTreeSet<AllocId>,
    pub(super) stage: Option<Progress>,
    pub(super) targets: BTreeMap<AllocId, [Option<Progress>; 2]>,
    /// The bounds of the last expansion, in bytes.
    pub(super) expanded_to: Option<(i64, i64)>,
}

impl Record {
    pub(super) fn new(volume: &VolumeKey, grant: &Mount, boot_id: &str) -> Self {
        Record {
            volume: volume.clone(),
            plugin_id: grant.plugin_id.clone(),
            external_id: grant.external_id.clone(),
            attachment: grant.attachment,
            capability: grant.capability.clone(),
            attached_read_only: grant.attached_read_only,
            boot_id: boot_id.to_owned(),
            ..Record::default()
        }
    }

    pub(super) fn targets(&self) -> impl Iterator<Item = (Target, Progress)> + '_ {
        let both = |alloc: &AllocId| [false, true].map(|read_only| Target { alloc: *alloc, read_only });
        self.targets.keys().flat_map(both).filter_map(|target| Some((target, self.progress(target)?)))
    }

    fn progress(&self, target: Target) -> Option<Progress> {
        self.targets.get(&target.alloc)?[usize::from(target.read_only)]
    }

    pub(super) fn is_published(&self, target: Target) -> bool {
        matches!(self.progress(target), Some(Progress::Done { .. }))
    }

    pub(super) fn is_staged(&self) -> bool {
        matches!(self.stage, Some(Progress::Done { .. }))
    }

    pub(super) fn set(&mut self, target: Target, progress: Option<Progress>) {
        let both = self.targets.entry(target.alloc).or_default();
        both[usize::from(target.read_only)] = progress;
        if *both == [None, None] {
            self.targets.remove(&target.alloc);
        }
    }

    /// Relative to the plugin's base directory. Readers and writers share it, as the specification demands.
    pub(super) fn staging_path(&self) -> PathBuf {
        let names = [STAGING, &self.volume.namespace, &self.volume.id, &self.modes()];
        names.map(dir_name).iter().collect()
    }

    /// Relative to the plugin's base directory.
    pub(super) fn target_path(&self, target: Target) -> PathBuf {
        let usage = format!("{}-{}", if target.read_only { "ro" } else { "rw" }, self.modes());
        [PER_ALLOC, &target.alloc.to_string(), &self.volume.id, &usage].map(dir_name).iter().collect()
    }

    fn modes(&self) -> String {
        format!("{}-{}", self.capability.attachment_mode, self.capability.access_mode)
    }

    /// Marks what has to be mounted again: everything after a reboot, and else what is no longer among the mount
    /// `points`. With `only`, the targets of other allocations stay as they are.
    pub(super) fn compare(&mut self, boot_id: &str, points: &[PathBuf], base: &Path, only: Option<AllocId>) {
        let rebooted = std::mem::replace(&mut self.boot_id, boot_id.to_owned()) != boot_id;
        let is_gone = |progress: Progress, path: PathBuf| {
            let path = base.join(path);
            rebooted
                || (progress == Progress::Done { mounted: true }
                    && !points.iter().any(|point| point.starts_with(&path)))
        };
        if self.stage.is_some_and(|stage| is_gone(stage, self.staging_path())) {
            self.stage = Some(Progress::Asked);
        }
        for (target, progress) in self.targets().collect::<Vec<_>>() {
            if only.is_none_or(|alloc| alloc == target.alloc) && is_gone(progress, self.target_path(target)) {
                self.set(target, Some(Progress::Asked));
            }
        }
    }
}

/// True if the volume is staged at this path below a plugin's base directory.
pub(super) fn is_staging_path(path: &Path, volume: &VolumeKey) -> bool {
    path.starts_with(PathBuf::from_iter([STAGING, &volume.namespace, &volume.id].map(dir_name)))
}

/// True if a volume with this id, of any namespace, is published at this path below a plugin's base directory.
pub(super) fn is_target_path(path: &Path, id: &str) -> bool {
    path.starts_with(PER_ALLOC) && path.iter().nth(2).is_some_and(|name| *name == *dir_name(id))
}

/// Reads all records. Without its record, a volume is not released while it is mounted: see `release.rs`.
pub(super) fn read_all(dirs: &CsiDirs) -> io::Result<Vec<Record>> {
    let read = |file: StateFile| {
        let is_own = |record: &Record| file_of(dirs, &record.volume).path() == file.path();
        match file.load_with(|bytes| serde_json::from_slice(bytes).ok().filter(is_own)) {
            Loaded::Found(record) => Some(record),
            Loaded::Missing => None,
            Loaded::Unreadable(damage) => {
                file.discard(&damage);
                None
            }
        }
    };
    Ok(StateFile::all_in(&dirs.records())?.into_iter().filter_map(read).collect())
}

/// Writes or removes a volume's record. Only a new file is synced: a power cut also takes the mounts, and what remains
/// to be known is that the plugin was asked.
pub(super) fn write(dirs: &CsiDirs, volume: &VolumeKey, record: Option<&Record>) -> io::Result<()> {
    dirs.make_records()?;
    let file = file_of(dirs, volume);
    match (record, file.load_with(|_| Some(()))) {
        (None, _) => file.remove(),
        (Some(record), Loaded::Found(())) => file.store_unsynced(&serde_json::to_vec(record)?),
        (Some(record), Loaded::Missing | Loaded::Unreadable(_)) => file.store(record),
    }
}

fn file_of(dirs: &CsiDirs, volume: &VolumeKey) -> StateFile {
    let name = format!("{}.json", hex::encode(model::codec::digest(&model::codec::encode(volume))));
    StateFile::new(&dirs.records(), name).tracked()
}
