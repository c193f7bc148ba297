//! Reads the CDI files of the machine. A file is read again only when it has changed, and a wrong one is logged once.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use sorting::{Inserted, SliceOrder};

use super::size::Size;
use super::spec::Spec;

const FILE_BYTES_MAX: u64 = 4 << 20;
/// The most files that are read in one directory.
const FILES_MAX: usize = 1000;

/// The files in the order of their directories, and by name within each.
#[derive(Default)]
pub(super) struct SpecFiles {
    files: Vec<SpecFile>,
    /// The files and directories whose devices are not offered, each with the reason.
    faults: BTreeSet<(PathBuf, String)>,
}

struct SpecFile {
    path: PathBuf,
    /// Inode, size and time of the last change.
    version: (u64, u64, i64, i64),
    /// The error says why the file is wrong.
    size: Result<Size, String>,
    /// `None` if the file is wrong, or the node has no room for it.
    spec: Option<Spec>,
}

impl SpecFiles {
    pub(super) async fn refresh(&mut self, dirs: &[PathBuf]) {
        let (SpecFiles { files, faults }, dirs) = (std::mem::take(self), dirs.to_vec());
        *self = runtime::task::spawn_blocking(move || scan(files, &dirs)).await.unwrap_or_default();
        for (path, why) in self.faults.difference(&faults) {
            tracing::warn!(file = %path.display(), why, "cannot use a CDI file; its devices are not offered");
        }
    }

    /// Each file in use with its directory.
    pub(super) fn specs(&self) -> impl Iterator<Item = (&Path, &Spec)> {
        self.files.iter().filter_map(|file| file.path.parent().zip(file.spec.as_ref()))
    }

    /// The files of a directory. Most machines have no such directory, so a missing one is no fault.
    fn list(&mut self, dir: &Path) -> Vec<PathBuf> {
        let entries = fs::read_dir(dir);
        let error = entries.as_ref().err().filter(|error| error.kind() != std::io::ErrorKind::NotFound);
        self.faults.extend(error.map(|error| (dir.to_owned(), error.to_string())));
        let mut paths: Vec<_> = entries.into_iter().flatten().flatten().map(|entry| entry.path()).collect();
        paths.retain(|path| {
            path.extension().is_some_and(|end| {
                ["json", "yaml", "yml"].iter().any(|extension| end.eq_ignore_ascii_case(extension))
            })
        });
        paths.order();
        if let Some(first) = paths.get(FILES_MAX) {
            let others = paths.len() - FILES_MAX - 1;
            let why = format!("it and {others} more are past the limit of {FILES_MAX} files in a directory");
            self.faults.insert((first.clone(), why));
        }
        paths.truncate(FILES_MAX);
        paths
    }
}

impl SpecFile {
    /// Whether the file was left out, and would now fit beside `others`.
    fn has_got_room(&self, mut others: Size) -> bool {
        self.spec.is_none() && self.size.as_ref().is_ok_and(|size| others.admit(*size).is_ok())
    }
}

/// True for a character or block device.
pub(super) fn is_device(path: &Path) -> bool {
    fs::metadata(path)
        .is_ok_and(|found| found.file_type().is_char_device() || found.file_type().is_block_device())
}

fn scan(known: Vec<SpecFile>, dirs: &[PathBuf]) -> SpecFiles {
    let mut known: BTreeMap<_, _> = known.into_iter().map(|file| (file.path.clone(), file)).inserted();
    let (mut now, mut total) = (SpecFiles::default(), Size::default());
    let paths: Vec<_> = dirs.iter().flat_map(|dir| now.list(dir)).collect();
    for path in paths {
        let Some(found) = fs::metadata(&path).ok().filter(Metadata::is_file) else { continue };
        let version = (found.ino(), found.len(), found.ctime(), found.ctime_nsec());
        let unchanged =
            known.remove(&path).filter(|file| file.version == version && !file.has_got_room(total));
        let mut file = unchanged.unwrap_or_else(|| match read(&path, &found) {
            Ok(spec) => SpecFile { path, version, size: Ok(spec.size), spec: Some(spec) },
            Err(why) => SpecFile { path, version, size: Err(why), spec: None },
        });
        if let Err(why) =
            file.size.clone().and_then(|size| total.admit(size).map_err(|excess| excess.to_string()))
        {
            file.spec = None;
            now.faults.insert((file.path.clone(), why));
        }
        now.files.push(file);
    }
    now
}

fn read(path: &Path, found: &Metadata) -> Result<Spec, String> {
    // A container engine would not find the devices of such a file.
    if path.extension().is_none_or(|end| end != "json" && end != "yaml") {
        return Err("its name must end in .json or .yaml".to_owned());
    }
    if found.len() > FILE_BYTES_MAX {
        return Err(format!("it is larger than {} MiB", FILE_BYTES_MAX >> 20));
    }
    Spec::parse(&fs::read_to_string(path).map_err(|error| error.to_string())?)
}
