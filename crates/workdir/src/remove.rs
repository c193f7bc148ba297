//! Removing files and trees below an open directory. No link is followed, and no mount is entered.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use nix::errno::Errno;
use nix::unistd::{UnlinkatFlags, unlinkat};
use runtime::blocking::in_place;

use crate::Dir;
use crate::dir::existing;

/// Deeper directories are first moved to the top, so that no tree exhausts the stack or the descriptors.
const LEVELS_AT_ONCE: u32 = 32;

/// Takes every step, also after a failure, and returns the first error.
pub(crate) fn all_of(steps: impl Iterator<Item = io::Result<()>>) -> io::Result<()> {
    steps.reduce(Result::and).unwrap_or(Ok(()))
}

impl Dir {
    /// Removes an entry that is no directory. A missing one is not an error.
    pub fn remove_file(&self, name: impl AsRef<Path>) -> io::Result<()> {
        in_place(|| self.unlink(name.as_ref(), UnlinkatFlags::NoRemoveDir))
    }

    pub(crate) fn remove_empty_dir(&self, name: impl AsRef<Path>) -> io::Result<()> {
        in_place(|| self.unlink(name.as_ref(), UnlinkatFlags::RemoveDir))
    }

    /// Removes an entry with everything below it. A missing one is not an error.
    ///
    /// # Errors
    ///
    /// The first of them, after all else is gone. That is `EBUSY` at a mount point, and what is mounted there stays whole.
    pub fn remove_all(&self, name: impl AsRef<Path>) -> io::Result<()> {
        in_place(|| self.remove_tree(name.as_ref()))
    }

    fn remove_tree(&self, name: &Path) -> io::Result<()> {
        if self.remove_unless_filled(name)? {
            return Ok(());
        }
        let (top, mut moved) = (self.open_to_clear(name)?, 0);
        loop {
            let before = moved;
            let cleared = top.clear(&top, 0, &mut moved);
            if moved == before {
                return cleared.and_then(|()| self.unlink(name, UnlinkatFlags::RemoveDir));
            }
        }
    }

    fn clear(&self, top: &Dir, level: u32, moved: &mut u64) -> io::Result<()> {
        all_of(self.names()?.map(|name| self.clear_entry(name.as_ref(), top, level, moved)))
    }

    fn clear_entry(&self, name: &Path, top: &Dir, level: u32, moved: &mut u64) -> io::Result<()> {
        if self.remove_unless_filled(name)? {
            return Ok(());
        }
        let inner = self.open_to_clear(name)?;
        if level < LEVELS_AT_ONCE {
            inner.clear(top, level + 1, moved)?;
            return self.unlink(name, UnlinkatFlags::RemoveDir);
        }
        let mut free = *moved + 1;
        while top.entry(free.to_string()).is_ok() {
            free += 1;
        }
        self.rename(name, top, free.to_string()).map(|()| *moved = free)
    }

    /// Go's cache, for one, has directories that even their owner may not change.
    fn open_to_clear(&self, name: &Path) -> io::Result<Dir> {
        let found = self.entry(name)?;
        if found.metadata().is_dir() && found.metadata().mode() & 0o700 != 0o700 {
            // If the directory is another user's, the removal fails next and says so.
            let _ = found.set_mode(0o700);
        }
        found.into_dir()
    }

    /// Returns false for a directory that has entries.
    fn remove_unless_filled(&self, name: &Path) -> io::Result<bool> {
        let removed = match self.remove_file(name) {
            // The kernel refuses a mount point before it looks for entries.
            Err(error) if error.raw_os_error() == Some(Errno::EISDIR as i32) => {
                self.unlink(name, UnlinkatFlags::RemoveDir)
            }
            other => other,
        };
        match removed {
            Err(error) if error.kind() == io::ErrorKind::DirectoryNotEmpty => Ok(false),
            other => other.map(|()| true),
        }
    }

    fn unlink(&self, name: &Path, flags: UnlinkatFlags) -> io::Result<()> {
        existing(unlinkat(&self.handle, self.checked(name)?, flags).map_err(io::Error::from)).map(drop)
    }
}

#[cfg(test)]
mod tests {
    use nix::mount::{MntFlags, MsFlags, mount, umount2};

    use super::*;

    #[test]
    fn a_tree_of_any_depth_is_removed() {
        let home = tempfile::tempdir().unwrap();
        let top = Dir::open_trusted(home.path()).unwrap();
        (0..600).fold(top.dir("").unwrap(), |dir, _| dir.keep_dir("1", 0o700).unwrap());
        top.remove_all("1").unwrap();
        assert_eq!(top.names().unwrap().count(), 0);
    }

    #[test]
    fn an_owner_who_is_not_root_removes_read_only_directories() {
        // This changes only the test's thread, and nothing unless it is root.
        nix::unistd::setfsuid(65_534.into());
        let home = tempfile::tempdir().unwrap();
        let top = Dir::open_trusted(home.path()).unwrap();
        top.write("cache/module/file", b"", crate::Owner::agent(0o400)).unwrap();
        for (path, mode) in [("cache/module", 0), ("cache", 0o555)] {
            top.find(path).unwrap().set_mode(mode).unwrap();
        }
        top.remove_all("cache").unwrap();
        assert_eq!(top.names().unwrap().count(), 0);
    }

    #[test]
    fn what_is_mounted_in_a_tree_stays() {
        if !require::require("root", nix::unistd::geteuid().is_root()) {
            return;
        }
        let home = tempfile::tempdir().unwrap();
        let top = Dir::open_trusted(home.path()).unwrap();
        top.write("volume/data", b"kept", crate::Owner::agent(0o600)).unwrap();
        top.make_dirs("tree/inner").unwrap();
        let (volume, inner, no_text) =
            (home.path().join("volume"), home.path().join("tree/inner"), None::<&str>);
        mount(Some(&volume), &inner, no_text, MsFlags::MS_BIND, no_text).unwrap();
        let removed = top.remove_all("tree");
        umount2(&inner, MntFlags::MNT_DETACH).unwrap();
        assert_eq!(removed.unwrap_err().kind(), io::ErrorKind::ResourceBusy);
        assert_eq!(top.read("volume/data").unwrap(), b"kept");
    }
}
