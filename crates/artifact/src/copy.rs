//! Copies a file or directory of the machine, with the downloader's rights. Links are followed and copied as files.

mod reach;

use std::fs::{self, File, Permissions};
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use reach::{Found, Unreached};

use crate::download::Fetched;
use crate::error::{FetchError, Refusal};
use crate::hidden::Hidden;
use crate::request::{Limits, Request};
use crate::source::Source;

/// Deepest directory that is copied.
const DEPTH_MAX: u32 = 64;
/// How many entries are looked at for each file that may be copied. Links can show one directory any number of times.
const ENTRIES_PER_FILE: u64 = 4;

struct Copy<'a> {
    hidden: &'a Hidden,
    left: Limits,
    entries_left: u64,
}

pub(crate) fn from_machine(
    request: &Request,
    source: &Source,
    hidden: &Hidden,
) -> Result<Fetched, FetchError> {
    let (found, path) = find(source, hidden)?;
    let left = request.limits;
    let mut copy = Copy { hidden, left, entries_left: left.unpacked_files.saturating_mul(ENTRIES_PER_FILE) };
    if found.metadata.is_dir() {
        let tree = request.scratch.join("tree");
        copy.directory(&found, &path, &tree, 0)?;
        return Ok(Fetched::Tree(tree));
    }
    let file = request.scratch.join("file");
    copy.file(&found, &path, &file)?;
    Ok(Fetched::File(file))
}

/// Copies a source that must be one regular file.
pub(crate) fn one_file(source: &Source, hidden: &Hidden, left: Limits, to: &Path) -> Result<(), FetchError> {
    let (found, path) = find(source, hidden)?;
    Copy { hidden, left, entries_left: 0 }.file(&found, &path, to)
}

fn find(source: &Source, hidden: &Hidden) -> Result<(Found, PathBuf), FetchError> {
    let path = source.url.to_file_path().map_err(|()| FetchError::new("a file URL needs a path"))?;
    match reach::find(&path, hidden) {
        Ok(found) => Ok((found, path)),
        Err(Unreached::Hidden) => Err(Refusal::Hidden(path).into()),
        Err(Unreached::Unlisted) => Err(Refusal::Unlisted(path).into()),
        Err(Unreached::Failed(error)) => Err(cannot_read(&path, error)),
    }
}

impl Copy<'_> {
    fn file(&mut self, found: &Found, from: &Path, to: &Path) -> Result<(), FetchError> {
        let (left, length) = (&mut self.left, found.metadata.len());
        let fits = left.download_bytes.checked_sub(length).zip(left.unpacked_files.checked_sub(1));
        let Some((bytes, files)) = fits.filter(|_| found.metadata.is_file()) else {
            return Err(FetchError::new(format!("{} is too large or not a regular file", from.display())));
        };
        (left.download_bytes, left.unpacked_files) = (bytes, files);
        let source = found.open().map_err(|error| cannot_read(from, error))?;
        io::copy(&mut source.take(length), &mut File::create(to)?)?;
        Ok(fs::set_permissions(to, Permissions::from_mode(found.metadata.permissions().mode() & 0o777))?)
    }

    fn directory(&mut self, found: &Found, from: &Path, to: &Path, depth: u32) -> Result<(), FetchError> {
        if depth > DEPTH_MAX {
            return Err(FetchError::new(format!("{} is too deep", from.display())));
        }
        fs::create_dir(to)?;
        for entry in rustix::fs::Dir::new(found.open().map_err(|error| cannot_read(from, error))?)? {
            let entry = entry?;
            let name = std::ffi::OsStr::from_bytes(entry.file_name().to_bytes());
            if name == "." || name == ".." {
                continue;
            }
            self.entries_left = self.entries_left.checked_sub(1).ok_or_else(|| {
                FetchError::new(
                    "the source has too many entries for client.artifact.decompression_file_count_limit",
                )
            })?;
            let (source, target) = (from.join(name), to.join(name));
            match reach::find(&source, self.hidden) {
                Ok(found) if found.metadata.is_dir() => {
                    self.directory(&found, &source, &target, depth + 1)?
                }
                Ok(found) if found.metadata.is_file() => self.file(&found, &source, &target)?,
                // Skip sockets, devices, dangling links, and whatever is hidden or lies outside of the listed directories.
                _ => {}
            }
        }
        Ok(())
    }
}

fn cannot_read(path: &Path, error: io::Error) -> FetchError {
    FetchError::during(&format!("cannot read {}", path.display()), error)
}
