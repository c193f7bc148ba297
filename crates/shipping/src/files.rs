//! What the looks at a stream's log files have shown: where they end, and when they were that long.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{File, Metadata};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::sync::Arc;

use workdir::Dir;

use crate::stream::Stream;

/// Beyond this every second one goes, so the times of old lines become less exact in a long outage.
const TIMES_MAX: usize = 512;
/// So many bytes at a file's start tell it from another with its name.
const HEAD_BYTES: usize = 64;
/// Someone who deletes a file wants its space, so it is closed when the next one has lines that are this much newer.
const DELETED_GRACE_NS: i64 = 5_000_000_000;

/// The number of a file, and an offset in it.
pub(crate) type Place = (u64, u64);

#[derive(Default)]
pub(crate) struct Files {
    pub(crate) by_number: BTreeMap<u64, LogFile>,
    /// Where the last file ended that was closed after its removal.
    pub(crate) end_of_removed: Option<Place>,
    /// All before a place was written by that time, in nanoseconds since 1970.
    times: BTreeMap<Place, i64>,
}

#[derive(Default)]
pub(crate) struct LogFile {
    pub(crate) size: u64,
    /// The sum of its sizes at the times when someone emptied it.
    pub(crate) emptied_bytes: u64,
    modified_ns: i64,
    head: Vec<u8>,
    /// Keeps the file readable if it is removed right after a write: by hand, or by the rotation of `max_files = 1`.
    handle: Option<Arc<File>>,
}

/// A log file as one look finds it.
struct Found {
    number: u64,
    size: u64,
    modified_ns: i64,
    /// The handle of a file that has lost its name.
    deleted: Option<Arc<File>>,
}

impl Files {
    /// Returns whether anything has changed.
    pub(crate) fn look(&mut self, stream: &Stream, correction_ns: i64) -> io::Result<bool> {
        let dir = stream.dir()?;
        let all = self.find(stream, &dir)?;
        let newest = newest_of(&all);
        let mut before = std::mem::take(&mut self.by_number);
        let mut has_changed = false;
        for found in &all {
            let Found { number, size, modified_ns, .. } = *found;
            let mut file = before.remove(&number).unwrap_or_default();
            if file.size != size || file.modified_ns != modified_ns {
                let open = found
                    .deleted
                    .clone()
                    .or_else(|| dir.open_file(stream.file_name(number)).ok().map(Arc::new));
                // The size counts also if the file cannot be read, or a sink would pass over its end.
                let head =
                    open.as_ref().and_then(|open| head_of(open).ok()).unwrap_or_else(|| file.head.clone());
                let was_emptied = !head.starts_with(without_last_zeros(&file.head));
                if was_emptied || size < file.size {
                    self.times.retain(|place, _| place.0 != number);
                }
                file = LogFile {
                    size,
                    emptied_bytes: file.emptied_bytes.saturating_add(if was_emptied { file.size } else { 0 }),
                    modified_ns,
                    head,
                    handle: open,
                };
                self.times.insert((number, file.size), modified_ns.saturating_add(correction_ns));
                has_changed = true;
            }
            // Each other file is closed before the next one is opened, because a task may have thousands.
            if !newest.is_some_and(|newest| found.stays_open(newest, stream.task.keeps_one_file)) {
                file.handle = None;
                if found.deleted.is_some() {
                    self.end_of_removed = Some((number, size));
                    continue;
                }
            }
            self.by_number.insert(number, file);
        }
        self.thin_out_times();
        Ok(has_changed || !before.is_empty())
    }

    /// When the bytes before a place had been written.
    pub(crate) fn time_of(&self, place: Place) -> Option<i64> {
        self.times.range(place..).next().map(|(_, time_ns)| *time_ns)
    }

    /// The files that have a name or are still open, by ascending number.
    fn find(&self, stream: &Stream, dir: &Dir) -> io::Result<Vec<Found>> {
        let start = stream.file_name("");
        // The names come before the sizes, so the size of a file with a successor is final.
        let number_in = |name: &str| name.strip_prefix(&start)?.parse::<u32>().ok().map(u64::from);
        let mut numbers: BTreeSet<u64> = dir.names()?.filter_map(|name| number_in(name.to_str()?)).collect();
        numbers.extend(
            self.by_number.iter().filter(|(_, file)| file.handle.is_some()).map(|(number, _)| *number),
        );
        let find = |number| {
            let named = dir.entry(stream.file_name(number)).ok().map(|entry| entry.metadata().clone());
            let deleted =
                self.by_number.get(&number).and_then(|file| file.handle.clone()).filter(|_| named.is_none());
            let metadata = named.or_else(|| deleted.as_ref()?.metadata().ok()).filter(Metadata::is_file)?;
            let modified_ns =
                metadata.mtime().saturating_mul(1_000_000_000).saturating_add(metadata.mtime_nsec());
            Some(Found { number, size: metadata.len(), modified_ns, deleted })
        };
        Ok(numbers.into_iter().filter_map(find).collect())
    }

    fn thin_out_times(&mut self) {
        if self.times.len() > TIMES_MAX + 2 * self.by_number.len() {
            let mut stays = true;
            self.times.retain(|(number, offset), _| {
                stays = !stays;
                stays || self.by_number.get(number).is_some_and(|file| file.size == *offset)
            });
        }
    }
}

impl Found {
    /// At most the two newest files stay open.
    fn stays_open(&self, newest: &Found, keeps_one_file: bool) -> bool {
        let has_grace =
            self.deleted.is_some() && newest.modified_ns.saturating_sub(self.modified_ns) < DELETED_GRACE_NS;
        self.number == newest.number || self.number + 1 == newest.number && (keeps_one_file || has_grace)
    }
}

impl LogFile {
    /// Fails if the file was emptied or removed since the last look.
    pub(crate) fn read(&self, stream: &Stream, (number, offset): Place, most: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; self.size.saturating_sub(offset).min(most as u64) as usize];
        if bytes.is_empty() {
            return Ok(bytes);
        }
        let file = match &self.handle {
            Some(file) => Arc::clone(file),
            None => Arc::new(stream.dir()?.open_file(stream.file_name(number))?),
        };
        file.read_exact_at(&mut bytes, offset)?;
        if head_of(&file)?.starts_with(&self.head) { Ok(bytes) } else { Err(io::ErrorKind::NotFound.into()) }
    }

    /// Of the file's start, as far as that lies before the offset. It is stored, and so must stay the same.
    pub(crate) fn checksum(&self, offset: u64) -> u64 {
        let read = &self.head[..offset.min(self.head.len() as u64) as usize];
        read.iter().fold(0, |sum: u64, byte| sum.wrapping_mul(257).wrapping_add(u64::from(*byte) + 1))
    }

    /// True if the checksum is the same for all later offsets.
    pub(crate) fn is_past_head(offset: u64) -> bool {
        offset >= HEAD_BYTES as u64
    }
}

/// The file that the task writes to. A task that starts after its files were deleted begins with a lower number, so a
/// deleted file counts only while no file with a name has a later write.
fn newest_of(all: &[Found]) -> Option<&Found> {
    let last_write_ns = all.iter().filter(|file| file.deleted.is_none()).map(|file| file.modified_ns).max();
    all.iter().rfind(|file| file.deleted.is_none() || Some(file.modified_ns) >= last_write_ns)
}

/// A power cut can leave zeros in place of a file's last lines. The copy of a container's output writes those lines again.
fn without_last_zeros(head: &[u8]) -> &[u8] {
    &head[..head.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1)]
}

fn head_of(file: &File) -> io::Result<Vec<u8>> {
    let mut head = vec![0; HEAD_BYTES];
    let length = file.read_at(&mut head, 0)?;
    head.truncate(length);
    Ok(head)
}
