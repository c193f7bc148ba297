//! The host volumes that a job brings with `create = true`. See `docs/internals/data.md`.
//!
//! Such a volume is named `NAMESPACE/JOB/SOURCE`. Only the job's id can have a slash, so no two jobs get the same name.

use std::collections::BTreeSet;

use super::validate::Faults;
use super::{Job, TaskGroup, VolumeKind, VolumeRequest};
use crate::JobKey;
use crate::injected_faults::{self, Bug};

/// A volume's whole definition has at most 4 KiB, and the job's id is in it twice.
const NAME_BYTES_MAX: usize = 1 << 10;

const ONE_WRITER: &str =
    "gives the volume one writer, so set count = 1, or per_alloc = true for one volume each";

impl Job {
    /// Says why a count or a second group would give one of those volumes a second writer.
    pub fn second_writer(&self) -> Option<String> {
        let mut written = BTreeSet::new();
        for group in self.task_groups.iter().filter(|group| group.count > 0) {
            let mut own = BTreeSet::new();
            for (label, volume) in
                group.volumes.iter().filter(|(_, volume)| volume.create && !volume.read_only)
            {
                let key = (&volume.source, volume.per_alloc);
                let why = match () {
                    () if group.count > 1 && !volume.per_alloc => ONE_WRITER,
                    () if written.contains(&key) => {
                        "gives the volume one writer, and another group writes it, so give it another source"
                    }
                    () => {
                        own.insert(key);
                        continue;
                    }
                };
                return Some(format!("Volume {label:?} of group {:?}: create {why}", group.name));
            }
            written.append(&mut own);
        }
        None
    }

    pub fn brings_volumes(&self) -> bool {
        self.task_groups.iter().flat_map(|group| group.volumes.values()).any(|volume| volume.create)
    }

    /// Gives those volumes their type and their full names. The output of `job inspect` has such names already, which
    /// are another job's if the id was changed.
    pub fn name_own_volumes(&mut self) {
        if !self.brings_volumes() {
            return;
        }
        let id = if injected_faults::is_active(Bug::JobsShareTheirVolumes) { "all" } else { &self.id };
        for group in &mut self.task_groups {
            for (label, volume) in group.volumes.iter_mut().filter(|(_, volume)| volume.create) {
                if volume.kind == VolumeKind::Unset {
                    volume.kind = VolumeKind::Host;
                }
                let written = if volume.source.is_empty() { label } else { &volume.source };
                let own = split(written).map_or(written.as_str(), |(.., source)| source);
                if !own.contains('/') {
                    volume.source = full_name(&self.namespace, id, own);
                }
            }
        }
    }
}

pub fn full_name(namespace: &str, job_id: &str, source: &str) -> String {
    format!("{namespace}/{job_id}/{source}")
}

/// The job that the full name of a volume belongs to.
pub fn owner_of(volume: &str) -> Option<JobKey> {
    split(volume).map(|(namespace, job, _)| JobKey::new(namespace, job))
}

fn split(name: &str) -> Option<(&str, &str, &str)> {
    let (namespace, rest) = name.split_once('/').filter(|_| !name.starts_with(['/', '.', '~']))?;
    let (job, source) = rest.rsplit_once('/').filter(|(_, source)| !source.is_empty())?;
    Some((namespace, job, source))
}

impl TaskGroup {
    /// The names of the volumes that the allocation with this index brings.
    pub fn own_volumes(&self, index: u64) -> impl Iterator<Item = String> {
        self.volumes.values().filter(|request| request.create).map(move |request| request.source_of(index))
    }
}

impl VolumeRequest {
    /// `everywhere` is true for a job that runs on every node.
    pub(super) fn add_faults_of_create(&self, everywhere: bool, canaries: bool, faults: &mut Faults) {
        let is_written = !self.read_only;
        let rules = [
            (self.kind != VolumeKind::Host, "works only for a host volume"),
            (split(&self.source).is_none(), "takes a name as its source, and no path"),
            (self.source.len() > NAME_BYTES_MAX, "needs a shorter source or job ID"),
            (
                self.sticky || self.shared,
                "always keeps the group on its volume's node, so remove sticky and shared",
            ),
            (everywhere, "does not work in a system or sysbatch job"),
            (self.attachment_mode == "block-device", "makes a directory, and no block device"),
            (
                !matches!(self.access_mode.as_str(), "" | "single-node-single-writer"),
                "gives the volume one writer, so remove access_mode",
            ),
            (is_written && canaries, "gives the volume one writer, so remove canary from the update block"),
        ];
        for (_, why) in rules.into_iter().filter(|(is_broken, _)| self.create && *is_broken) {
            faults.add(format!("create {why}"));
        }
    }
}
