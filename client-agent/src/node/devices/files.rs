//! Reads the CDI files of the machine. A file is read again only when it has changed, and a wrong one is logged once.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::collections::BTreeMap;
use std::fs::{self, Metadata};
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use sorting::{Inserted, SliceOrder};

use super::spec::Spec;

const FILE_BYTES_MAX: u64 = 4 << 20;
/// The most files that are read in one directory.
const FILES_MAX: usize = 1000;

/// The files in the order of their directories, and by name within each.
#[derive(Default)]
pub(super) struct SpecFiles(Vec<SpecFile>);

struct SpecFile {
    path: PathBuf,
    /// Inode, size and time of the last change.
    version: (u64, u64, i64, i64),
    /// `None` if the file is wrong.
    spec: Option<Spec>,
}

impl SpecFiles {
    pub(super) async fn refresh(&mut self, dirs: &[PathBuf]) {
        let (known, dirs) = (std::mem::take(&mut self.0), dirs.to_vec());
        self.0 = runtime::task::spawn_blocking(move || scan(known, &dirs)).await.unwrap_or_default();
    }

    /// Each valid file with its directory.
    pub(super) fn specs(&self) -> impl Iterator<Item = (&Path, &Spec)> {
        self.0.iter().filter_map(|file| file.path.parent().zip(file.spec.as_ref()))
    }
}

/// True for a character or block device.
pub(super) fn is_device(path: &Path) -> bool {
    fs::metadata(path)
        .is_ok_and(|found| found.file_type().is_char_device() || found.file_type().is_block_device())
}

fn scan(known: Vec<SpecFile>, dirs: &[PathBuf]) -> Vec<SpecFile> {
    let mut known: BTreeMap<_, _> = known.into_iter().map(|file| (file.path.clone(), file)).inserted();
    let current = |path: PathBuf| {
        let found = fs::metadata(&path).ok().filter(Metadata::is_file)?;
        let version = (found.ino(), found.len(), found.ctime(), found.ctime_nsec());
        Some(known.remove(&path).filter(|file| file.version == version).unwrap_or_else(|| {
            let spec = read(&path, &found).inspect_err(|why| {
                tracing::warn!(file = %path.display(), why, "cannot use a CDI file; its devices are not offered");
            });
            SpecFile { path, version, spec: spec.ok() }
        }))
    };
    dirs.iter().flat_map(|dir| list(dir)).filter_map(current).collect()
}

/// Most machines have no such directory, so a missing one is no error.
fn list(dir: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut paths: Vec<_> =
        paths.filter(|path| path.extension().is_some_and(|end| end == "json" || end == "yaml")).collect();
    paths.order();
    paths.truncate(FILES_MAX);
    paths
}

fn read(path: &Path, found: &Metadata) -> Result<Spec, String> {
    if found.len() > FILE_BYTES_MAX {
        return Err(format!("it is larger than {} MiB", FILE_BYTES_MAX >> 20));
    }
    Spec::parse(&fs::read_to_string(path).map_err(|error| error.to_string())?)
}
