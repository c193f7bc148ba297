//! Entries of a zip archive.

use std::borrow::Cow;
use std::ffi::OsString;
use std::fs::File;
use std::io::{BufReader, Read};
use std::os::unix::ffi::OsStringExt;
use std::path::Path;

use zip::ExtraField;
use zip::read::ZipFile;

use super::Budget;
use super::tree::{Details, TARGET_MAX, Tree};
use crate::{FetchError, staging};

pub(super) fn unpack(file: &Path, into: &Path, budget: &mut Budget) -> Result<(), FetchError> {
    let broken =
        |error: zip::result::ZipError| FetchError::new(format!("the archive cannot be read: {error}"));
    let mut archive = zip::ZipArchive::new(BufReader::new(File::open(file)?)).map_err(broken)?;
    let mut tree = Tree::default();
    for number in 0..archive.len() {
        budget.count()?;
        let mut entry = archive.by_index(number).map_err(broken)?;
        // Many programs write UTF-8 without saying so, and the library then reads the names as IBM's code page 437.
        let name = str::from_utf8(entry.name_raw()).map(Cow::Borrowed).or_else(|_| entry.name());
        let name = name.map_err(broken)?.replace('\\', "/");
        let path = staging::entry(into, Path::new(&name))?;
        let is_dir = name.ends_with('/');
        let mode = entry.unix_mode().unwrap_or(if is_dir { 0o755 } else { 0o644 });
        let details = Details { mode, modified: modified(&entry).unwrap_or(0) };
        if is_dir {
            tree.directory(path, details, budget)?;
        } else if entry.is_symlink() {
            let mut target = Vec::new();
            entry.take(TARGET_MAX + 1).read_to_end(&mut target)?;
            tree.link(path, OsString::from_vec(target).into(), budget)?;
        } else {
            tree.file(&path, &mut entry, details, budget)?;
        }
    }
    tree.finish()
}

/// Seconds since 1970. The format's own time names no zone, and counts as UTC.
fn modified(entry: &ZipFile<'_, impl Read>) -> Option<u64> {
    let exact = entry.extra_data_fields().find_map(|field| match field {
        ExtraField::ExtendedTimestamp(times) => times.mod_time(),
        _ => None,
    });
    exact.map(u64::from).or_else(|| {
        let written = entry.last_modified()?.to_string() + "Z";
        written.parse::<jiff::Timestamp>().ok()?.as_second().try_into().ok()
    })
}
