//! Copies a small directory of the machine, for a task that cannot get an overlay on top of its view.

use std::fs::{self, File, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};

/// Enough for a usual `/etc`, and little enough for every start of a task.
const ENTRIES_MAX: usize = 5_000;
const BYTES_MAX: u64 = 16 << 20;

/// Makes `to` a copy of `source`, without what its view refuses. A directory that is too large is an error.
pub(super) fn make(source: &Path, view: &Path, to: &Path) -> io::Result<()> {
    for (path, found) in list(source, view)? {
        let (from, to) = (view.join(&path), to.join(&path));
        if found.is_symlink() {
            symlink(fs::read_link(from)?, to)?;
            continue;
        }
        if found.is_dir() {
            fs::create_dir(&to)?;
        } else if let Some(mut from) = File::open(from).ok().filter(|_| found.is_file()) {
            let mut copy = File::create_new(&to)?;
            io::copy(&mut from, &mut copy)?;
            copy.set_modified(found.modified()?)?;
        } else {
            continue;
        }
        lchown(&to, Some(found.uid()), Some(found.gid()))?;
        fs::set_permissions(&to, Permissions::from_mode(found.mode() & 0o1777))?;
    }
    Ok(())
}

/// The top and all below it. A directory comes before its entries. The names come from the source, because a user
/// may be allowed to enter a directory and not to list it.
fn list(source: &Path, view: &Path) -> io::Result<Vec<(PathBuf, Metadata)>> {
    let (mut all, mut next, mut bytes) = (vec![(PathBuf::new(), view.metadata()?)], 0, 0);
    while let Some((dir, found)) = all.get(next).cloned() {
        next += 1;
        if !found.is_dir() {
            continue;
        }
        for entry in fs::read_dir(source.join(&dir)).into_iter().flatten().flatten() {
            let path = dir.join(entry.file_name());
            let Ok(found) = view.join(&path).symlink_metadata() else { continue };
            bytes += found.len();
            if all.len() >= ENTRIES_MAX || bytes > BYTES_MAX {
                return Err(io::ErrorKind::FileTooLarge.into());
            }
            if found.is_dir() || found.is_file() || found.is_symlink() {
                all.push((path, found));
            }
        }
    }
    Ok(all)
}
