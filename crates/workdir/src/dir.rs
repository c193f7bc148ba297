//! An open directory, and reading below it.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read};
use std::os::fd::OwnedFd;
use std::path::Path;

use nix::errno::Errno;
use nix::fcntl::{OFlag, open};
use nix::sys::stat::Mode;

use crate::Found;
use crate::found::path_of;
use crate::resolve::DEPTH_MAX;

/// The longest file that is read into memory, bytes.
pub(crate) const READ_MAX: u64 = 64 << 20;

/// An open directory. No path that is given to its methods leads out of it.
#[derive(Debug)]
pub struct Dir {
    pub(crate) handle: OwnedFd,
    pub(crate) rules: Rules,
}

/// How paths below a directory are resolved.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rules {
    /// No link is followed.
    NoLinks,
    /// Links that stay inside are followed, and the control directory does not exist.
    Allocation,
    /// As for a process that has the directory as its root.
    Root,
}

impl Dir {
    /// Opens a directory whose path no task can change. No link below it is followed.
    pub fn open_trusted(path: &Path) -> io::Result<Self> {
        let flags = OFlag::O_PATH | OFlag::O_DIRECTORY | OFlag::O_CLOEXEC;
        Ok(Dir { handle: open(path, flags, Mode::empty())?, rules: Rules::NoLinks })
    }

    /// Opens whatever is at an absolute path of the machine; `ELOOP` if any name in it is a link.
    pub fn find_without_links(path: &Path) -> io::Result<Found> {
        Dir::open_trusted("/".as_ref())?.find(path.strip_prefix("/").map_err(io::Error::other)?)
    }

    /// Resolves paths and links as a process would that has this directory as its root.
    pub fn into_root(self) -> Self {
        self.with(Rules::Root)
    }

    pub(crate) fn with(self, rules: Rules) -> Self {
        Dir { rules, ..self }
    }

    /// Opens one entry. A link is opened itself.
    pub fn entry(&self, name: impl AsRef<Path>) -> io::Result<Found> {
        let name = self.checked(name.as_ref())?;
        Found::open_in(&self.handle, name.as_os_str(), name.to_owned())
    }

    /// Opens a directory below this one. No link below the result is followed.
    pub fn dir(&self, path: impl AsRef<Path>) -> io::Result<Dir> {
        self.find(path)?.into_dir()
    }

    /// Opens a regular file for reading.
    pub fn open_file(&self, path: impl AsRef<Path>) -> io::Result<File> {
        self.find(path)?.open()
    }

    /// Reads a regular file of at most 64 MiB.
    pub fn read(&self, path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        if self.open_file(path)?.take(READ_MAX + 1).read_to_end(&mut bytes)? as u64 > READ_MAX {
            return Err(io::Error::other(format!("it is longer than {} MiB", READ_MAX >> 20)));
        }
        Ok(bytes)
    }

    /// The names in the directory, in no order.
    pub fn names(&self) -> io::Result<impl Iterator<Item = OsString> + '_> {
        let names =
            std::fs::read_dir(path_of(&self.handle))?.map_while(Result::ok).map(|entry| entry.file_name());
        Ok(names.filter(|name| self.checked(name.as_ref()).is_ok()))
    }

    /// Visits everything below the directory, parents first, with its path after `prefix`. It follows no link, and
    /// enters a directory only if `visit` returns true.
    ///
    /// # Errors
    ///
    /// The first error of `visit`; `ENAMETOOLONG` for a directory that is more than 256 levels deep.
    pub fn walk(
        &self,
        prefix: &Path,
        visit: &mut dyn FnMut(&Path, &Found) -> io::Result<bool>,
    ) -> io::Result<()> {
        if prefix.iter().count() > DEPTH_MAX {
            return Err(Errno::ENAMETOOLONG.into());
        }
        for name in self.names()? {
            // A task may remove its files at any time.
            let Some(found) = existing(self.entry(&name))? else { continue };
            let path = prefix.join(name);
            if visit(&path, &found)? && found.metadata().is_dir() {
                found.into_dir()?.walk(&path, visit)?;
            }
        }
        Ok(())
    }
}

/// Turns the error for a missing file into `None`.
pub(crate) fn existing<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_parents_and_pipes_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("outside"), "secret").unwrap();
        let inner = dir.path().join("inner");
        std::fs::create_dir(&inner).unwrap();
        std::fs::write(inner.join("plain"), "open").unwrap();
        std::os::unix::fs::symlink("../outside", inner.join("link")).unwrap();
        nix::unistd::mkfifo(&inner.join("pipe"), Mode::S_IRWXU).unwrap();
        let inner = Dir::open_trusted(&inner).unwrap();
        assert_eq!(inner.read("plain").unwrap(), b"open");
        for path in ["link", "../outside", "pipe", "/plain"] {
            assert!(inner.read(path).is_err(), "{path}");
        }
        assert!(inner.entry("..").is_err() && inner.entry("../outside").is_err());
    }
}
