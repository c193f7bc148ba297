//! Creating directories and files below an open directory. A file is never opened by its name and filled.

use std::ffi::OsString;
use std::fs::{File, Permissions};
use std::io::{self, Write};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::Path;

use nix::errno::Errno;
use nix::fcntl::{OFlag, openat, renameat};
use nix::sys::stat::{Mode, mkdirat};
use runtime::blocking::in_place;

use crate::dir::existing;
use crate::found::path_of;
use crate::{Dir, Found};

/// The setuid and setgid bits. With them, a task could run a file of the agent as the agent's user.
pub const SET_ID_BITS: u32 = 0o6000;

/// Mode and ownership of a written file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Owner {
    pub mode: u32,
    /// `None` keeps the agent's user.
    pub uid: Option<u32>,
    pub gid: Option<u32>,
}

impl Owner {
    /// The agent's user, with these permission bits.
    pub const fn agent(mode: u32) -> Self {
        Owner { mode, uid: None, gid: None }
    }

    fn has(&self, found: &Found) -> bool {
        let known = found.metadata();
        known.mode() & 0o7777 == self.mode
            && self.uid.is_none_or(|uid| uid == known.uid())
            && self.gid.is_none_or(|gid| gid == known.gid())
    }

    /// False for a link, and for a file that a task may have put there to read what is not meant for it.
    fn may_fill(&self, found: &Found) -> bool {
        let (known, uid) = (found.metadata(), self.uid.unwrap_or_else(|| nix::unistd::geteuid().as_raw()));
        known.is_file() && known.nlink() == 1 && (known.uid() == uid || self.mode & 0o004 != 0)
    }
}

/// A reader never finds the file empty, and a full disk leaves it as it was.
fn overwrite(found: &Found, bytes: &[u8]) -> io::Result<()> {
    let flags = OFlag::O_WRONLY | OFlag::O_NONBLOCK | OFlag::O_CLOEXEC;
    let mut file = File::from(nix::fcntl::open(&found.path(), flags, Mode::empty())?);
    let reserved = rustix::fs::fallocate(&file, rustix::fs::FallocateFlags::KEEP_SIZE, 0, bytes.len() as u64);
    // Any other error means that the file system reserves nothing.
    if let Err(error @ (rustix::io::Errno::NOSPC | rustix::io::Errno::DQUOT)) = reserved {
        return Err(error.into());
    }
    file.write_all(bytes)?;
    file.set_len(bytes.len() as u64)
}

impl Dir {
    /// Opens the directory at a path, and creates what is missing of it with mode 0755.
    pub fn make_dirs(&self, path: impl AsRef<Path>) -> io::Result<Dir> {
        let path = path.as_ref();
        if let Some(found) = existing(self.dir(path))? {
            return Ok(found);
        }
        let (mut at, mut dir) = (std::path::PathBuf::new(), self.dir("")?);
        for name in path {
            at.push(name);
            if existing(self.find(&at))?.is_none() {
                dir.make_dir(name.as_ref(), 0o755)?;
            }
            dir = self.dir(&at)?;
        }
        Ok(dir)
    }

    /// Opens a subdirectory. If the name is missing or is no directory, a new one with this mode takes its place.
    pub fn keep_dir(&self, name: impl AsRef<Path>, mode: u32) -> io::Result<Dir> {
        let name = name.as_ref();
        match existing(self.entry(name))? {
            Some(found) if found.metadata().is_dir() => return found.into_dir(),
            Some(_) => self.remove_file(name)?,
            None => {}
        }
        self.make_dir(name, mode)?;
        self.entry(name)?.into_dir()
    }

    pub(crate) fn make_dir(&self, name: &Path, mode: u32) -> io::Result<()> {
        let name = self.checked(name)?;
        match in_place(|| mkdirat(&self.handle, name, Mode::from_bits_truncate(mode))) {
            Err(Errno::EEXIST) => return Ok(()),
            made => made?,
        }
        // Set the mode regardless of the agent's umask.
        Found::itself(&self.entry(name)?.into_dir()?)?.set_mode(mode)
    }

    /// Replaces the file at a path atomically, and creates its directories. Returns false if it had this content.
    pub fn write(&self, path: impl AsRef<Path>, bytes: &[u8], owner: Owner) -> io::Result<bool> {
        let (dir, name) = self.make_parent(path.as_ref())?;
        let holds = |found: &Found| {
            found.metadata().len() == bytes.len() as u64 && dir.read(name).is_ok_and(|known| known == bytes)
        };
        let same = dir.entry(name).ok().filter(holds);
        // Changing the mode in place would also change a file of which this name is a hard link.
        if !same.as_ref().is_some_and(|found| owner.has(found)) {
            in_place(|| dir.replace(name, bytes, owner, false))?;
        }
        Ok(same.is_none())
    }

    /// Like [`Dir::write`] for a file that a container may have mounted by itself. Such a mount keeps showing a file that
    /// has been replaced, so this changes the present one. That keeps its owner and mode, which the container may have set.
    pub fn write_mounted(&self, path: impl AsRef<Path>, bytes: &[u8], owner: Owner) -> io::Result<bool> {
        let (dir, name) = self.make_parent(path.as_ref())?;
        let Some(found) = dir.entry(name).ok().filter(|found| owner.may_fill(found)) else {
            return self.write(path, bytes, owner);
        };
        if found.metadata().len() == bytes.len() as u64 && dir.read(name).is_ok_and(|known| known == bytes) {
            return Ok(false);
        }
        match in_place(|| overwrite(&found, bytes)) {
            Err(error) if error.kind() == io::ErrorKind::ExecutableFileBusy => self.write(path, bytes, owner),
            written => written.map(|()| true),
        }
    }

    /// Replaces a file of this directory atomically, so that the change survives a power loss.
    pub fn write_durably(&self, name: impl AsRef<Path>, bytes: &[u8], owner: Owner) -> io::Result<()> {
        in_place(|| {
            self.replace(name.as_ref(), bytes, owner, true)?;
            File::open(path_of(&self.handle))?.sync_all()
        })
    }

    /// The directory for a file at this path, and the file's name in it.
    fn make_parent<'a>(&self, path: &'a Path) -> io::Result<(Dir, &'a Path)> {
        let is_dir = || io::Error::other("the destination is a directory");
        let (parent, name) = path.parent().zip(path.file_name()).ok_or_else(is_dir)?;
        let dir = self.make_dirs(parent)?;
        match dir.entry(name) {
            Ok(found) if found.metadata().is_dir() => Err(is_dir()),
            _ => Ok((dir, name.as_ref())),
        }
    }

    fn replace(&self, name: &Path, bytes: &[u8], owner: Owner, sync: bool) -> io::Result<()> {
        if owner.mode & SET_ID_BITS != 0 {
            return Err(io::Error::other("the agent writes no file with a setuid or setgid bit"));
        }
        // A name has 255 bytes at most.
        let own = self.checked(name)?.as_os_str().as_bytes();
        let fresh = OsString::from_vec([b".", &own[..own.len().min(250)], b".new"].concat());
        self.remove_file(&fresh)?;
        let mut file = self.create(fresh.as_ref(), OFlag::empty(), 0o600)?;
        let mut fill = || {
            file.write_all(bytes)?;
            if owner.uid.is_some() || owner.gid.is_some() {
                fchown(&file, owner.uid, owner.gid)?;
            }
            file.set_permissions(Permissions::from_mode(owner.mode))?;
            if sync {
                file.sync_all()?;
            }
            Ok(renameat(&self.handle, fresh.as_os_str(), &self.handle, name)?)
        };
        // The first error says more than one from removing the rest.
        fill().inspect_err(|_| drop(self.remove_file(&fresh)))
    }

    /// Opens a file for appending, and creates it with mode 0644 if need be. Anything of that name other than a
    /// regular file with one name is removed first.
    pub fn append(&self, name: impl AsRef<Path>) -> io::Result<File> {
        in_place(|| self.reopen(name.as_ref(), OFlag::O_APPEND, 0o644))
    }

    /// Like [`Dir::append`], for writing at any offset, and with mode 0600.
    pub fn edit(&self, name: impl AsRef<Path>) -> io::Result<File> {
        in_place(|| self.reopen(name.as_ref(), OFlag::empty(), 0o600))
    }

    fn reopen(&self, name: &Path, flags: OFlag, mode: u32) -> io::Result<File> {
        match existing(self.entry(name))? {
            Some(found) if found.metadata().is_file() && found.metadata().nlink() == 1 => {
                let flags = flags | OFlag::O_WRONLY | OFlag::O_NONBLOCK | OFlag::O_CLOEXEC;
                return Ok(nix::fcntl::open(&found.path(), flags, Mode::empty())?.into());
            }
            Some(_) => self.remove_file(name)?,
            None => {}
        }
        let file = self.create(name, flags, mode)?;
        // Set the mode regardless of the agent's umask.
        file.set_permissions(Permissions::from_mode(mode))?;
        Ok(file)
    }

    fn create(&self, name: &Path, flags: OFlag, mode: u32) -> io::Result<File> {
        let flags = flags | OFlag::O_WRONLY | OFlag::O_CREAT | OFlag::O_EXCL | OFlag::O_CLOEXEC;
        Ok(openat(&self.handle, self.checked(name)?, flags, Mode::from_bits_truncate(mode))?.into())
    }

    /// Moves an entry into another directory of the same file system. A link is moved itself.
    pub fn rename(&self, name: impl AsRef<Path>, to: &Dir, new_name: impl AsRef<Path>) -> io::Result<()> {
        Ok(renameat(&self.handle, self.checked(name.as_ref())?, &to.handle, to.checked(new_name.as_ref())?)?)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};

    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn a_mounted_file_changes_in_place_and_a_link_leads_nowhere() {
        let dir = tempfile::tempdir().unwrap();
        let (root, outside) = (dir.path().join("a"), dir.path().join("outside"));
        fs::create_dir_all(&root).unwrap();
        fs::write(&outside, "kept").unwrap();
        let (tree, owner) = (crate::AllocDir::at(root.clone()).open().unwrap(), Owner::agent(0o644));
        assert!(tree.write_mounted("conf", b"a long text", owner).unwrap());
        let mounted = File::open(root.join("conf")).unwrap();
        assert!(tree.write_mounted("conf", b"short", owner).unwrap());
        assert!(!tree.write_mounted("conf", b"short", owner).unwrap());
        assert_eq!(io::read_to_string(mounted).unwrap(), "short");
        symlink(&outside, root.join("soft")).unwrap();
        fs::hard_link(&outside, root.join("hard")).unwrap();
        for name in ["soft", "hard"] {
            assert!(tree.write_mounted(name, b"new", owner).unwrap());
            assert_eq!(tree.read(name).unwrap(), b"new");
        }
        assert_eq!(fs::read(&outside).unwrap(), b"kept");
    }

    #[test]
    fn files_are_written_beneath_and_without_setuid() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("a");
        fs::create_dir_all(root.join("t/local")).unwrap();
        let (tree, owner) = (crate::AllocDir::at(root.clone()).open().unwrap(), Owner::agent(0o640));
        let path = "t/local/x/y/out";
        assert!(tree.write(path, b"1", owner).unwrap());
        assert!(!tree.write(path, b"1", owner).unwrap());
        assert!(tree.write(path, b"2", owner).unwrap());
        assert_eq!(tree.read(path).unwrap(), b"2");
        let mode = |path: &str| fs::metadata(root.join(path)).unwrap().permissions().mode() & 0o7777;
        assert_eq!((mode(path), mode("t/local/x")), (0o640, 0o755));
        assert_eq!(fs::read_dir(root.join("t/local/x/y")).unwrap().count(), 1);
        symlink(dir.path(), root.join("t/local/out")).unwrap();
        symlink("../..", root.join("t/local/top")).unwrap();
        for path in ["t/local/out/z", "t/local", ".drover", ".drover/t/x", "t/local/top/.drover/x"] {
            assert!(tree.write(path, b"1", owner).is_err(), "{path}");
        }
        assert!(tree.write(format!("t/local/{}", "n".repeat(255)), b"1", owner).unwrap());
        for mode in [0o4755, 0o2755] {
            assert!(tree.write("t/local/program", b"1", Owner::agent(mode)).is_err());
        }
        assert!(!dir.path().join("z").exists() && !root.join(".drover").exists());
    }

    #[test]
    fn a_hard_link_passes_on_no_change() {
        let dir = tempfile::tempdir().unwrap();
        let other = dir.path().join("other");
        fs::write(&other, "same").unwrap();
        let before = fs::metadata(&other).unwrap().mode();
        for name in ["written", "appended"] {
            fs::hard_link(&other, dir.path().join(name)).unwrap();
        }
        let dir = Dir::open_trusted(dir.path()).unwrap();
        assert!(!dir.write("written", b"same", Owner::agent(0o777)).unwrap());
        dir.append("appended").unwrap().write_all(b"more").unwrap();
        assert_eq!(
            (fs::read(&other).unwrap(), fs::metadata(&other).unwrap().mode()),
            (b"same".into(), before)
        );
    }

    /// The writer never yields, like one whose disk hangs.
    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn no_change_keeps_the_other_tasks_from_their_thread() {
        let changes: [fn(&Dir, u32) -> io::Result<()>; 5] = [
            |dir, round| dir.write("a", &round.to_be_bytes(), Owner::agent(0o600)).map(drop),
            |dir, _| dir.write_durably("b", b"", Owner::agent(0o600)),
            |dir, round| dir.keep_dir(round.to_string(), 0o700).map(drop),
            |dir, _| dir.remove_file("a"),
            |dir, _| dir.remove_all("b"),
        ];
        for (number, change) in changes.into_iter().enumerate() {
            let home = tempfile::tempdir().unwrap();
            let dir = Dir::open_trusted(home.path()).unwrap();
            let writer = runtime::task::spawn(async move {
                let has_run = Arc::new(AtomicBool::new(false));
                let other = Arc::clone(&has_run);
                runtime::task::spawn(async move { other.store(true, Ordering::Relaxed) });
                (0..200_000).any(|round| change(&dir, round).is_ok() && has_run.load(Ordering::Relaxed))
            });
            assert!(writer.await.unwrap(), "change {number}");
        }
    }
}
