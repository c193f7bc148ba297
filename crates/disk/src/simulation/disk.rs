//! A simulated disk that keeps, for each file, the durable contents and the writes since the last sync.
//!
//! A process crash loses nothing. A power loss keeps, loses or tears each sector of each unsynced write, and keeps a
//! prefix of the unsynced directory changes. A failed sync leaves a random part on disk while readers still see the
//! whole write, and a later sync succeeds without writing the rest.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fmt, io};

use parking_lot::Mutex;
use sorting::Inserted;

use super::draws::Draws;
use super::process::{current_process_is_dead, draw, spend_step, spend_sync};

const SECTOR: usize = 512;

/// How a power loss treats what was not synced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PowerLoss {
    /// All of it is lost.
    Everything,
    /// Each sector is kept or lost by itself.
    Sectors,
    /// The same, and some sectors are torn in two.
    Torn,
}

/// Counters of the disk's operations and faults.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DiskCounts {
    pub syncs: u64,
    /// Writes that were unsynced at a power loss.
    pub unsynced_writes: u64,
    pub lost_sectors: u64,
    pub torn_sectors: u64,
    /// Writes refused because the disk was full.
    pub full: u64,
    pub failed_syncs: u64,
}

/// A simulated disk. Clones share it; it outlives the processes that write to it.
#[derive(Clone, Default)]
pub struct SimulatedDisk {
    contents: Arc<Mutex<Contents>>,
}

#[derive(Default)]
struct Contents {
    names: BTreeMap<PathBuf, u64>,
    durable_names: BTreeMap<PathBuf, u64>,
    /// Unsynced directory changes, in order: a path and the file that it now names.
    pending_names: Vec<(PathBuf, Option<u64>)>,
    contents: BTreeMap<u64, Content>,
    next: u64,
    /// Counts crashes. A crash invalidates open files.
    boot: u64,
    full: bool,
    /// The next sync fails.
    sync_fails: bool,
    counts: DiskCounts,
}

#[derive(Default, Clone)]
struct Content {
    now: Vec<u8>,
    durable: Vec<u8>,
    /// Offset and bytes of each write since the last sync.
    unsynced: Vec<(usize, Vec<u8>)>,
}

/// A file on a simulated disk.
pub struct SimulatedFile {
    disk: SimulatedDisk,
    id: u64,
    boot: u64,
    at: usize,
}

impl fmt::Debug for SimulatedFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SimulatedFile").field("id", &self.id).field("at", &self.at).finish_non_exhaustive()
    }
}

fn gone() -> io::Error {
    io::Error::other("the process is dead")
}

fn missing(path: &Path) -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, format!("{} is not there", path.display()))
}

impl SimulatedDisk {
    pub fn set_full(&self, full: bool) {
        self.contents.lock().full = full;
    }

    /// Makes the next sync fail after it wrote a random part.
    pub fn fail_next_sync(&self) {
        self.contents.lock().sync_fails = true;
    }

    /// Ends the full disk and failing syncs. Damage stays.
    pub fn heal(&self) {
        let mut contents = self.contents.lock();
        (contents.full, contents.sync_fails) = (false, false);
    }

    pub fn counts(&self) -> DiskCounts {
        self.contents.lock().counts
    }

    /// Simulates a process crash, which keeps all writes.
    pub fn process_ended(&self) {
        self.contents.lock().boot += 1;
    }

    /// Simulates a power loss.
    pub fn power_lost(&self, loss: PowerLoss, draws: &mut Draws) {
        let mut contents = self.contents.lock();
        let contents = &mut *contents;
        contents.boot += 1;
        contents.sync_fails = false;
        let names = std::mem::take(&mut contents.pending_names);
        let kept = if loss == PowerLoss::Everything { 0 } else { draws.below(names.len() as u64 + 1) };
        for (path, id) in names.into_iter().take(usize::try_from(kept).unwrap_or(0)) {
            set_name(&mut contents.durable_names, path, id);
        }
        contents.names = contents.durable_names.clone();
        for content in contents.contents.values_mut() {
            content.keep_some(loss, draws, &mut contents.counts);
            content.now = content.durable.clone();
        }
        let named: BTreeSet<u64> = contents.names.values().copied().inserted();
        contents.contents.retain(|id, _| named.contains(id));
    }

    /// The files that are there now, with their sizes up to the last byte that is not zero.
    pub fn files(&self) -> Vec<(PathBuf, usize)> {
        let contents = self.contents.lock();
        let written = |id: &u64| {
            let bytes = &contents.contents[id].now;
            bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1)
        };
        contents.names.iter().map(|(path, id)| (path.clone(), written(id))).collect()
    }

    /// The id of the file at `path`, like an inode number.
    pub fn number_of(&self, path: &Path) -> Option<u64> {
        self.contents.lock().names.get(path).copied()
    }

    pub fn flip_bit(&self, path: &Path, offset: usize, bit: u8) {
        let mut contents = self.contents.lock();
        let Some(id) = contents.names.get(path).copied() else { return };
        if let Some(content) = contents.contents.get_mut(&id) {
            for bytes in [&mut content.now, &mut content.durable] {
                if let Some(byte) = bytes.get_mut(offset) {
                    *byte ^= 1 << (bit % 8);
                }
            }
        }
    }

    /// Deletes all files.
    pub fn wipe(&self) {
        let mut contents = self.contents.lock();
        let (boot, counts) = (contents.boot + 1, contents.counts);
        *contents = Contents { boot, counts, ..Contents::default() };
    }

    fn begin(&self) -> io::Result<()> {
        spend_step();
        if current_process_is_dead() { Err(gone()) } else { Ok(()) }
    }

    pub(crate) fn read_dir(&self, dir: &Path) -> io::Result<Vec<PathBuf>> {
        self.begin()?;
        let contents = self.contents.lock();
        Ok(contents.names.keys().filter(|path| path.parent() == Some(dir)).cloned().collect())
    }

    pub(crate) fn create(&self, path: &Path) -> io::Result<SimulatedFile> {
        self.begin()?;
        let mut contents = self.contents.lock();
        contents.next += 1;
        let id = contents.next;
        contents.contents.insert(id, Content::default());
        contents.name(path, Some(id));
        Ok(SimulatedFile { disk: self.clone(), id, boot: contents.boot, at: 0 })
    }

    pub(crate) fn open(&self, path: &Path) -> io::Result<SimulatedFile> {
        self.begin()?;
        let contents = self.contents.lock();
        let id = *contents.names.get(path).ok_or_else(|| missing(path))?;
        Ok(SimulatedFile { disk: self.clone(), id, boot: contents.boot, at: 0 })
    }

    pub(crate) fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.begin()?;
        let mut contents = self.contents.lock();
        let id = *contents.names.get(from).ok_or_else(|| missing(from))?;
        // A rename is atomic: after a power loss the file has at most one of the two names.
        contents.name(to, Some(id));
        contents.name(from, None);
        Ok(())
    }

    pub(crate) fn remove(&self, path: &Path) -> io::Result<()> {
        self.begin()?;
        let mut contents = self.contents.lock();
        if !contents.names.contains_key(path) {
            return Err(missing(path));
        }
        contents.name(path, None);
        Ok(())
    }

    pub(crate) fn sync_dir(&self, dir: &Path) -> io::Result<()> {
        self.begin()?;
        let mut contents = self.contents.lock();
        let (mine, rest): (Vec<_>, Vec<_>) = std::mem::take(&mut contents.pending_names)
            .into_iter()
            .partition(|(path, _)| path.parent() == Some(dir));
        contents.pending_names = rest;
        for (path, id) in mine {
            set_name(&mut contents.durable_names, path, id);
        }
        Ok(())
    }
}

impl Contents {
    fn name(&mut self, path: &Path, id: Option<u64>) {
        set_name(&mut self.names, path.to_path_buf(), id);
        self.pending_names.push((path.to_path_buf(), id));
    }
}

fn set_name(names: &mut BTreeMap<PathBuf, u64>, path: PathBuf, id: Option<u64>) {
    match id {
        Some(id) => names.insert(path, id),
        None => names.remove(&path),
    };
}

impl Content {
    fn write(&mut self, offset: usize, bytes: &[u8]) {
        put(&mut self.now, offset, bytes);
        self.unsynced.push((offset, bytes.to_vec()));
    }

    fn sync(&mut self) {
        for (offset, bytes) in self.unsynced.drain(..) {
            put(&mut self.durable, offset, &bytes);
        }
    }

    /// Applies a power loss to the unsynced writes.
    fn keep_some(&mut self, loss: PowerLoss, draws: &mut Draws, counts: &mut DiskCounts) {
        // A sector is written from the page cache, so it includes all earlier writes to it.
        let mut behind = BTreeSet::new();
        for (offset, bytes) in std::mem::take(&mut self.unsynced) {
            counts.unsynced_writes += 1;
            self.keep_some_of((offset, &bytes), &mut behind, (loss, draws), counts);
        }
    }

    fn keep_some_of(
        &mut self,
        (offset, bytes): (usize, &[u8]),
        behind: &mut BTreeSet<usize>,
        (loss, draws): (PowerLoss, &mut Draws),
        counts: &mut DiskCounts,
    ) {
        let mut at = 0;
        while at < bytes.len() {
            let end = (at + SECTOR - (offset + at) % SECTOR).min(bytes.len());
            let sector = (offset + at) / SECTOR;
            let possible = loss != PowerLoss::Everything && !behind.contains(&sector);
            let kept = possible && draws.below(2) == 0;
            let torn = possible && loss == PowerLoss::Torn && draws.below(4) == 0;
            if torn || !kept {
                behind.insert(sector);
            }
            if torn {
                let middle = at + usize::try_from(draws.below((end - at) as u64)).unwrap_or(0);
                put(&mut self.durable, offset + at, &bytes[at..middle]);
                counts.torn_sectors += 1;
            } else if kept {
                put(&mut self.durable, offset + at, &bytes[at..end]);
            } else {
                counts.lost_sectors += 1;
            }
            at = end;
        }
    }
}

fn put(to: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    let end = offset + bytes.len();
    if to.len() < end {
        to.resize(end, 0);
    }
    to[offset..end].copy_from_slice(bytes);
}

impl SimulatedFile {
    fn with<T>(&self, change: impl FnOnce(&mut Contents) -> io::Result<T>) -> io::Result<T> {
        self.disk.begin()?;
        let mut contents = self.disk.contents.lock();
        if contents.boot != self.boot {
            return Err(gone());
        }
        change(&mut contents)
    }

    fn content<T>(&self, change: impl FnOnce(&mut Content) -> T) -> io::Result<T> {
        self.with(|contents| contents.contents.get_mut(&self.id).map(change).ok_or_else(gone))
    }

    pub(crate) fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let offset = usize::try_from(offset).map_err(io::Error::other)?;
        self.with(|contents| {
            let full = contents.full;
            let content = contents.contents.get_mut(&self.id).ok_or_else(gone)?;
            // An overwrite needs no new blocks.
            if full && offset + bytes.len() > content.now.len() {
                contents.counts.full += 1;
                return Err(io::ErrorKind::StorageFull.into());
            }
            content.write(offset, bytes);
            Ok(())
        })
    }

    pub(crate) fn read_exact_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<()> {
        let offset = usize::try_from(offset).map_err(io::Error::other)?;
        self.content(|content| {
            let found = content.now.get(offset..offset + bytes.len());
            found.map(|found| bytes.copy_from_slice(found))
        })?
        .ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
    }

    pub fn sync(&self) -> io::Result<()> {
        spend_sync();
        self.with(|contents| {
            contents.counts.syncs += 1;
            if std::mem::take(&mut contents.sync_fails) {
                contents.counts.failed_syncs += 1;
                let mut draws = Draws::new(draw().unwrap_or(0));
                let Contents { contents, counts, .. } = contents;
                let content = contents.get_mut(&self.id).ok_or_else(gone)?;
                content.keep_some(PowerLoss::Sectors, &mut draws, counts);
                return Err(io::Error::other("the disk could not write"));
            }
            contents.contents.get_mut(&self.id).ok_or_else(gone)?.sync();
            Ok(())
        })
    }

    pub fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let at = self.at;
        let read = self.content(|content| {
            let rest = content.now.get(at..).unwrap_or_default();
            let read = rest.len().min(buffer.len());
            buffer[..read].copy_from_slice(&rest[..read]);
            read
        })?;
        self.at += read;
        Ok(read)
    }

    pub fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_at(bytes, self.at as u64)?;
        self.at += bytes.len();
        Ok(bytes.len())
    }

    pub fn seek(&mut self, to: io::SeekFrom) -> io::Result<()> {
        let length = self.content(|content| content.now.len())?;
        let from = |base: usize, by: i64| base.checked_add_signed(isize::try_from(by).ok()?);
        let at = match to {
            io::SeekFrom::Start(at) => usize::try_from(at).ok(),
            io::SeekFrom::Current(by) => from(self.at, by),
            io::SeekFrom::End(by) => from(length, by),
        };
        self.at = at.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(())
    }

    /// The current offset.
    pub fn place(&self) -> u64 {
        self.at as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_loss_keeps_what_was_synced_and_may_keep_the_rest() {
        let (disk, dir) = (SimulatedDisk::default(), Path::new("/data"));
        let (mut kept, mut lost) = (0, 0);
        let mut draws = Draws::new(3);
        for round in 0..50_u8 {
            let file = disk.create(&dir.join("new")).unwrap();
            file.write_at(&[1; 2048], 0).unwrap();
            file.sync().unwrap();
            disk.rename(&dir.join("new"), &dir.join("kept")).unwrap();
            disk.sync_dir(dir).unwrap();
            file.write_at(&[2; 1024], 512).unwrap();
            disk.create(&dir.join("unsynced")).unwrap();
            disk.power_lost(PowerLoss::Sectors, &mut draws);
            assert!(file.sync().is_err(), "a file that was open before is of no use");
            let mut bytes = [0; 2048];
            disk.open(&dir.join("kept")).unwrap().read_exact_at(&mut bytes, 0).unwrap();
            assert!(bytes[..512].iter().chain(&bytes[1536..]).all(|byte| *byte == 1), "round {round}");
            for sector in bytes[512..1536].chunks(512) {
                assert!(sector.iter().all(|byte| *byte == sector[0]), "a sector is whole");
                kept += u32::from(sector[0] == 2);
                lost += u32::from(sector[0] == 1);
            }
        }
        assert!(kept > 10 && lost > 10, "{kept} kept, {lost} lost");
    }

    #[test]
    fn a_later_sync_does_not_repair_a_failed_one() {
        let (disk, dir) = (SimulatedDisk::default(), Path::new("/data"));
        let (whole, mut draws) = (vec![7; 64 * SECTOR], Draws::new(1));
        let file = disk.create(&dir.join("a")).unwrap();
        disk.sync_dir(dir).unwrap();
        file.write_at(&whole, 0).unwrap();
        disk.fail_next_sync();
        assert!(file.sync().is_err() && file.sync().is_ok());
        let mut seen = vec![0; whole.len()];
        file.read_exact_at(&mut seen, 0).unwrap();
        assert_eq!(seen, whole, "memory shows what was written");
        disk.power_lost(PowerLoss::Everything, &mut draws);
        let mut file = disk.open(&dir.join("a")).unwrap();
        let mut left = Vec::new();
        let mut part = [0; 4096];
        while let Ok(read @ 1..) = file.read(&mut part) {
            left.extend_from_slice(&part[..read]);
        }
        assert!(left.contains(&7) && left != whole, "of 64 sectors some were written and some were not");
    }

    #[test]
    fn a_sector_never_holds_a_later_write_without_an_earlier_one() {
        let (disk, dir) = (SimulatedDisk::default(), Path::new("/data"));
        let mut draws = Draws::new(5);
        for round in 0..50 {
            let file = disk.create(&dir.join("a")).unwrap();
            disk.sync_dir(dir).unwrap();
            file.write_at(&[0; SECTOR], 0).unwrap();
            file.sync().unwrap();
            file.write_at(&[1; 100], 0).unwrap();
            file.write_at(&[2; 100], 100).unwrap();
            disk.power_lost(PowerLoss::Sectors, &mut draws);
            let mut left = [0; SECTOR];
            disk.open(&dir.join("a")).unwrap().read_exact_at(&mut left, 0).unwrap();
            assert!(left[0] == 1 || left[100] == 0, "round {round}");
        }
    }

    #[test]
    fn a_full_disk_accepts_overwrites() {
        let disk = SimulatedDisk::default();
        let file = disk.create(Path::new("/data/a")).unwrap();
        file.write_at(&[0; 100], 0).unwrap();
        disk.set_full(true);
        assert!(file.write_at(&[1; 50], 20).is_ok());
        assert_eq!(file.write_at(&[1; 50], 80).unwrap_err().kind(), io::ErrorKind::StorageFull);
    }
}
