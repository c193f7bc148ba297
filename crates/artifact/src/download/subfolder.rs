//! Finds the part of a fetched tree that the source names after `//`. The names may be patterns, as in `a.tar.gz//*`.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use glob::Pattern;
use sorting::SliceOrder;

use crate::{FetchError, staging};

/// Returns the only match. A repository's links may not lead it out of `tree`.
pub(super) fn find(tree: &Path, folder: &str) -> Result<PathBuf, FetchError> {
    let mut found = vec![tree.to_owned()];
    for name in staging::entry(Path::new(""), Path::new(folder))?.iter() {
        let mut dirs: Vec<PathBuf> = found.into_iter().filter_map(|path| resolved(tree, path)).collect();
        // Links to one directory would otherwise multiply the matches at each step.
        dirs.order();
        dirs.dedup();
        found = dirs.iter().flat_map(|dir| matches(dir, name)).collect();
    }
    match &found[..] {
        [only] => Ok(only.clone()),
        [] => Err(FetchError::new(format!("the source has no {folder:?}"))),
        _ => Err(FetchError::new(format!("{folder:?} matches several paths of the source"))),
    }
}

/// Replaces a link by its target, if that lies within `tree`.
fn resolved(tree: &Path, path: PathBuf) -> Option<PathBuf> {
    if !path.is_symlink() {
        return Some(path);
    }
    Some(tree.join(path.canonicalize().ok()?.strip_prefix(tree.canonicalize().ok()?).ok()?))
}

/// An entry with exactly this name wins over the name's meaning as a pattern.
fn matches(dir: &Path, name: &OsStr) -> Vec<PathBuf> {
    if fs::symlink_metadata(dir.join(name)).is_ok() {
        return vec![dir.join(name)];
    }
    let Ok(pattern) = Pattern::new(&name.to_string_lossy()) else { return Vec::new() };
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    entries
        .filter(|entry| pattern.matches(&entry.file_name().to_string_lossy()))
        .map(|entry| entry.path())
        .collect()
}
