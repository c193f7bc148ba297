//! The directories of CSI plugins, below `csi` in the agent's state directory.
//!
//! A plugin controls what lies in its socket's directory and in its base directory, so no link there is followed.
//! Volumes are mounted in the base directory, so only empty directories are removed from it.

use std::io;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::mount::{MsFlags, mount};
use parking_lot::Mutex;
use sorting::SliceOrder;

use crate::dir::existing;
use crate::found::path_of;
use crate::{Dir, Found, mounts, secrets};

const TOP: &str = "csi";
const SOCKETS: &str = "plugins";
const BASES: &str = "node";
const RECORDS: &str = "mounts";
const PRIVATE: u32 = 0o700;
/// A plugin may run as any user. The directories above keep the machine's users out.
const OPEN: u32 = 0o777;
/// Longest id that serves as a name, bytes.
const NAME_MAX: usize = 200;
const NO_TEXT: Option<&str> = None;

/// Keeps the last plugin's removal from undoing what is made for the next.
static CHANGING: Mutex<()> = Mutex::new(());

/// Nothing is created before a plugin or a volume needs it.
#[derive(Debug, Clone)]
pub struct CsiDirs {
    state_dir: PathBuf,
}

/// The name of the directory for an id: the id itself if it can be one, and else its digest. No two ids share a name.
pub fn dir_name(id: &str) -> String {
    let is_plain = (1..=NAME_MAX).contains(&id.len())
        && !id.starts_with(['.', '%'])
        && !id.contains(|letter: char| letter == '/' || letter.is_control());
    if is_plain {
        return id.to_owned();
    }
    model::codec::digest(id.as_bytes()).iter().fold("%".to_owned(), |name, byte| format!("{name}{byte:02x}"))
}

impl CsiDirs {
    /// `state_dir` must be absolute and without links.
    pub fn of(state_dir: &Path) -> Self {
        CsiDirs { state_dir: state_dir.to_owned() }
    }

    fn make(&self, part: &str) -> io::Result<Dir> {
        Dir::open_trusted(&self.state_dir)?.keep_dir(TOP, PRIVATE)?.keep_dir(part, PRIVATE)
    }

    fn open(&self, part: &str) -> io::Result<Dir> {
        Dir::open_trusted(&self.state_dir)?.dir(Path::new(TOP).join(part))
    }

    /// The directory for the agent's records of mounts, which no plugin reaches.
    pub fn records(&self) -> PathBuf {
        self.state_dir.join(TOP).join(RECORDS)
    }

    pub fn make_records(&self) -> io::Result<()> {
        self.make(RECORDS).map(drop)
    }

    /// Each mount point below a plugin's base directory, with its path relative to that.
    pub fn mount_points(&self) -> Vec<(PathBuf, PathBuf)> {
        let bases = self.state_dir.join(TOP).join(BASES);
        let with_inner = |point: PathBuf| {
            let inner = point.strip_prefix(&bases).ok()?.iter().skip(1).collect();
            Some((point, inner))
        };
        mounts::points().into_iter().filter_map(with_inner).collect()
    }

    /// The directory of one instance's socket. Its name begins with the id of the instance's allocation.
    pub fn socket_dir(&self, name: &str) -> PathBuf {
        self.state_dir.join(TOP).join(SOCKETS).join(name)
    }

    pub fn open_socket_dir(&self, name: &str) -> io::Result<Dir> {
        self.open(SOCKETS)?.dir(name)
    }

    pub fn make_socket_dir(&self, name: &str) -> io::Result<Dir> {
        let _changing = CHANGING.lock();
        self.make(SOCKETS)?.keep_dir(name, OPEN)
    }

    /// Removes the socket directories of an allocation. With the last one go the mounts of [`Self::share_base`].
    pub fn remove_socket_dirs(&self, alloc: model::AllocId) -> io::Result<()> {
        let _changing = CHANGING.lock();
        let Some(sockets) = existing(self.open(SOCKETS))? else { return Ok(()) };
        let prefix = alloc.to_string();
        let (own, others): (Vec<_>, Vec<_>) =
            sockets.names()?.partition(|name| name.to_string_lossy().starts_with(&prefix));
        own.iter().try_for_each(|name| sockets.remove_all(name))?;
        let Some(bases) = existing(self.open(BASES))?.filter(|_| !own.is_empty() && others.is_empty()) else {
            return Ok(());
        };
        for name in bases.names()?.filter_map(|name| name.into_string().ok()) {
            let base = self.state_dir.join(TOP).join(BASES).join(&name);
            if mounts::at_or_below(&base) == [base] {
                secrets::detach(&bases, &name)?;
            }
        }
        Ok(())
    }

    /// Where a plugin mounts volumes. All of its instances share it. Every `path` below is relative to it.
    pub fn base(&self, plugin: &str) -> PathBuf {
        self.state_dir.join(TOP).join(BASES).join(dir_name(plugin))
    }

    fn open_base(&self, plugin: &str) -> io::Result<Dir> {
        self.open(BASES)?.dir(dir_name(plugin))
    }

    /// Makes what is missing of a path. Anything other than a directory in its way is an error.
    pub fn make_dirs(&self, plugin: &str, path: &Path) -> io::Result<Dir> {
        let base = self.make(BASES)?.keep_dir(dir_name(plugin), OPEN)?;
        path.iter().try_fold(base, |dir, name| {
            dir.make_dir(name.as_ref(), OPEN)?;
            dir.entry(name)?.into_dir()
        })
    }

    /// Makes the base directory a shared mount, unless it lies on one. Otherwise an isolated plugin's mounts would stay
    /// in its namespace. Without permission to mount, the directory stays as it is.
    pub fn share_base(&self, plugin: &str) -> io::Result<()> {
        let _changing = CHANGING.lock();
        let at = self.make_dirs(plugin, Path::new(""))?;
        if mounts::is_shared(&self.base(plugin)) {
            return Ok(());
        }
        let at = path_of(&at.handle);
        match mount(Some(&at), &at, NO_TEXT, MsFlags::MS_BIND | MsFlags::MS_REC, NO_TEXT) {
            Err(Errno::EPERM | Errno::EACCES) => return Ok(()),
            bound => bound?,
        }
        let (bound, flags) = (self.open_base(plugin)?, MsFlags::MS_SHARED | MsFlags::MS_REC);
        Ok(mount(NO_TEXT, &path_of(&bound.handle), NO_TEXT, flags, NO_TEXT)?)
    }

    /// What is at a path; `ELOOP` if the path has a link. Blocks while a file system on the way does not answer.
    pub fn find(&self, plugin: &str, path: &Path) -> io::Result<Found> {
        self.open_base(plugin)?.find(path)
    }

    /// True if anything is mounted at or below a path. It touches no volume, so it never blocks.
    pub fn is_mounted(&self, plugin: &str, path: &Path) -> bool {
        !mounts::at_or_below(&self.base(plugin).join(path)).is_empty()
    }

    /// Takes everything at or below a path out of the tree of mounts, even if it is in use.
    pub fn unmount(&self, plugin: &str, path: &Path) -> io::Result<()> {
        let base = self.base(plugin);
        // A mount takes those below it along, and a path into a volume that does not answer would block.
        let mut points = mounts::at_or_below(&base.join(path));
        points.order();
        for inner in points.iter().filter_map(|point| point.strip_prefix(&base).ok()) {
            let Some((parent, name)) = inner.parent().zip(inner.file_name()) else { continue };
            if let Some(parent) = existing(self.open_base(plugin)?.dir(parent))? {
                secrets::detach(&parent, &name.to_string_lossy())?;
            }
        }
        if self.is_mounted(plugin, path) { Err(Errno::EBUSY.into()) } else { Ok(()) }
    }

    /// Removes the last directories of a path, at most `levels`, as far as they are empty.
    pub fn remove_empty(&self, plugin: &str, path: &Path, levels: usize) {
        for path in path.ancestors().take(levels) {
            let Some((parent, name)) = path.parent().zip(path.file_name()) else { return };
            // What a plugin has left there stays.
            let _ = self.open_base(plugin).and_then(|base| base.dir(parent)?.remove_empty_dir(name));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn no_id_leads_out_of_its_directory() {
        assert_eq!(dir_name("data[0]"), "data[0]");
        let long = "n".repeat(300);
        let names = ["", ".", "..", "../x", "/", "a/b", "a\0", &long, &dir_name("..")].map(dir_name);
        assert!(names.iter().all(|name| name.len() == 65 && name.starts_with('%')), "{names:?}");
        assert_eq!(std::collections::BTreeSet::from(names.clone()).len(), names.len());
    }

    #[test]
    fn links_are_not_followed_and_files_are_not_removed() {
        let home = tempfile::tempdir().unwrap();
        let (dirs, outside) = (CsiDirs::of(home.path()), home.path().join("outside"));
        fs::create_dir_all(outside.join("empty")).unwrap();
        dirs.make_dirs("p", "a/full/empty".as_ref()).unwrap();
        fs::write(dirs.base("p").join("a/full/data"), "").unwrap();
        std::os::unix::fs::symlink(&outside, dirs.base("p").join("link")).unwrap();
        assert!(
            dirs.make_dirs("p", "link/new".as_ref()).is_err() && dirs.find("p", "link".as_ref()).is_err()
        );
        dirs.remove_empty("p", "link/empty".as_ref(), 2);
        dirs.remove_empty("p", "a/full/empty".as_ref(), 3);
        assert_eq!(fs::read_dir(&outside).unwrap().count(), 1);
        assert!(dirs.base("p").join("a/full/data").exists() && !dirs.base("p").join("a/full/empty").exists());
    }
}
