//! A directory that will become a task's root. Paths resolve as they would inside it, so symlinks cannot escape.

use std::fs::File;
use std::io;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::path::{Path, PathBuf};

use nix::fcntl::{OFlag, openat, readlinkat};
use nix::sys::stat::{Mode, mkdirat};
use workdir::{Dir, flatten};

use super::mounts::Staged;

pub(super) struct NewRoot(Dir);

/// A path that leads to an open file, for calls that take paths only.
pub(super) fn path_of(file: &OwnedFd) -> PathBuf {
    PathBuf::from(format!("/proc/self/fd/{}", file.as_raw_fd()))
}

impl NewRoot {
    pub(super) fn open(dir: &Path) -> io::Result<Self> {
        Ok(NewRoot(Dir::open_trusted(dir)?.into_root()))
    }

    /// Opens a path of any file type.
    pub(super) fn find(&self, path: &Path) -> io::Result<OwnedFd> {
        self.0.find(path).map(OwnedFd::from)
    }

    /// True for a directory, and for a file that is not empty.
    pub(super) fn has_content(&self, path: &Path) -> bool {
        self.0.find(path).is_ok_and(|found| found.metadata().is_dir() || found.metadata().len() > 0)
    }

    /// Moves a finished mount to a path, and creates that if need be.
    pub(super) fn attach(&self, mount: Staged, target: &Path) -> Result<(), String> {
        let at = if mount.path().is_dir() { self.dir(target) } else { self.file(target) };
        at.and_then(|at| Ok(mount.attach(&at)?)).map_err(|error| cannot_make(target, &error))
    }

    /// Opens a directory, creating missing components.
    pub(super) fn dir(&self, path: &Path) -> io::Result<OwnedFd> {
        let (mut at, mut found) = (PathBuf::from("/"), self.find(Path::new("/"))?);
        for name in flatten(&at.join(path)).iter().skip(1) {
            at.push(name);
            found = match self.find(&at) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => {
                    mkdirat(found.as_fd(), name, Mode::from_bits_truncate(0o755))?;
                    self.find(&at)?
                }
                other => other?,
            };
        }
        Ok(found)
    }

    /// Opens or creates a file.
    pub(super) fn file(&self, path: &Path) -> io::Result<OwnedFd> {
        match self.find(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            other => return other,
        }
        // For a dangling symlink, such as one into a host-only directory, create its target.
        if let Some(target) = self.leads_to(path) {
            return self.file(&target);
        }
        let parent = self.dir(path.parent().unwrap_or(Path::new("/")))?;
        let name = path.file_name().ok_or_else(|| io::Error::other("a file needs a name"))?;
        let flags = OFlag::O_CREAT | OFlag::O_EXCL | OFlag::O_WRONLY | OFlag::O_CLOEXEC;
        drop(File::from(openat(parent.as_fd(), name, flags, Mode::from_bits_truncate(0o644))?));
        self.find(path)
    }

    /// The target of a symlink, unless that is a symlink too.
    fn leads_to(&self, path: &Path) -> Option<PathBuf> {
        let (above, name) = (path.parent()?, path.file_name()?);
        let link = PathBuf::from(readlinkat(self.find(above).ok()?.as_fd(), name).ok()?);
        let target = flatten(&Path::new("/").join(above).join(link));
        let (above, name) = (target.parent()?, target.file_name()?);
        let again = self.find(above).is_ok_and(|above| readlinkat(above.as_fd(), name).is_ok());
        (!again).then_some(target)
    }

    /// Creates a symlink unless the path exists.
    pub(super) fn link(&self, path: &Path, leads_to: &Path) -> io::Result<()> {
        let parent = self.dir(path.parent().unwrap_or(Path::new("/")))?;
        let name = path.file_name().ok_or_else(|| io::Error::other("a link needs a name"))?;
        match nix::unistd::symlinkat(leads_to, parent.as_fd(), name) {
            Err(nix::errno::Errno::EEXIST) => Ok(()),
            other => Ok(other?),
        }
    }
}

pub(super) fn cannot_make(target: &Path, error: &dyn std::fmt::Display) -> String {
    format!("cannot make {} in the task's root directory: {error}", target.display())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_stay_inside() {
        let dir = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink("/inner", dir.path().join("link")).unwrap();
        std::fs::create_dir(dir.path().join("inner")).unwrap();
        let place = NewRoot::open(dir.path()).unwrap();
        place.dir(Path::new("/link/a/b")).unwrap();
        assert!(dir.path().join("inner/a/b").is_dir());
        place.file(Path::new("link/a/c")).unwrap();
        assert!(dir.path().join("inner/a/c").is_file());
        place.link(Path::new("/inner/none"), Path::new("../run/file")).unwrap();
        place.file(Path::new("/inner/none")).unwrap();
        assert!(dir.path().join("run/file").is_file());
        place.link(Path::new("/up"), Path::new("../../../../etc")).unwrap();
        assert_eq!(place.find(Path::new("/up")).unwrap_err().kind(), io::ErrorKind::NotFound);
    }
}
