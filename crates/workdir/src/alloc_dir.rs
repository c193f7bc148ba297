//! The directory of one allocation: `alloc/{data,logs,tmp}` for all its tasks, a directory for each, and `.drover`.
//!
//! Only the agent creates, replaces or removes the directories directly in it, so their paths can be trusted.

use std::io;
use std::path::{Path, PathBuf};

use model::AllocId;

use crate::dir::{Rules, existing};
use crate::{CONTROL, Dir, TaskDirs, secrets, users};

/// The directory in `alloc_dir` for the files of allocations that an agent has forgotten.
const SET_ASIDE: &str = "set-aside";

/// Where an allocation has its files. It holds no descriptor, and the directory need not exist.
#[derive(Debug, Clone, Default)]
pub struct AllocDir {
    path: PathBuf,
}

impl AllocDir {
    /// The directory of an allocation in the agent's `alloc_dir`.
    pub fn of(alloc_dir: &Path, id: AllocId) -> Self {
        AllocDir::at(alloc_dir.join(id.to_string()))
    }

    /// An allocation's directory at a path that no task can change.
    pub fn at(path: PathBuf) -> Self {
        AllocDir { path }
    }

    /// The allocations in `alloc_dir` whose directories are [the agent's own](Self::is_own).
    pub fn all(alloc_dir: &Path) -> Vec<(AllocId, AllocDir)> {
        let entries = std::fs::read_dir(alloc_dir).into_iter().flatten().flatten();
        let ids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        ids.map(|id| (id, AllocDir::of(alloc_dir, id))).filter(|(_, dir)| dir.is_own()).collect()
    }

    /// True if Drover has made the directory. Nomad names its own in the same way, but has no control directory.
    pub fn is_own(&self) -> bool {
        self.open_control().is_ok()
    }

    /// For messages and for the environment of tasks.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The path of the control directory, for a library that takes only paths. No task can change anything below it.
    pub fn control_path(&self) -> PathBuf {
        self.path.join(CONTROL)
    }

    /// The directories of a task, which need not exist.
    pub fn task(&self, name: &str) -> TaskDirs {
        TaskDirs::of(self, name)
    }

    /// The tasks for which the agent keeps something.
    pub fn tasks(&self) -> Vec<TaskDirs> {
        let Ok(control) = self.open_control() else { return Vec::new() };
        let names = control.names().into_iter().flatten().filter(|name| control.dir(name).is_ok());
        names.filter_map(|name| Some(self.task(name.to_str()?))).collect()
    }

    /// Opens the directory for the paths that jobs and requests name. Links that stay inside are followed, and nothing
    /// leads to what the agent keeps for itself.
    pub fn open(&self) -> io::Result<Dir> {
        Ok(self.open_plain()?.with(Rules::Allocation))
    }

    /// Opens a directory that the agent has made, such as `alloc/logs`, and refuses every link on the way.
    pub fn open_fixed(&self, path: impl AsRef<Path>) -> io::Result<Dir> {
        self.open_plain()?.dir(path)
    }

    /// Opens the directory for what the agent keeps about the allocation.
    pub fn open_control(&self) -> io::Result<Dir> {
        self.open_fixed(CONTROL)
    }

    pub(crate) fn open_plain(&self) -> io::Result<Dir> {
        let (parent, name) = self.open_parent()?;
        parent.dir(name)
    }

    fn open_parent(&self) -> io::Result<(Dir, &Path)> {
        let (parent, name) = self.path.parent().zip(self.path.file_name()).ok_or(io::ErrorKind::NotFound)?;
        Ok((Dir::open_trusted(parent)?, name.as_ref()))
    }

    /// Creates the directories that all tasks share, and closes the allocation to other users. Idempotent.
    ///
    /// # Errors
    ///
    /// Refuses a directory that another program has filled.
    pub fn make(&self) -> io::Result<()> {
        let (parent, name) = self.open_parent()?;
        let root = parent.keep_dir(name, 0o700)?;
        if !self.is_own() && root.names()?.next().is_some() {
            return Err(io::Error::other(format!("Drover has not made {}", self.path.display())));
        }
        root.keep_dir(CONTROL, 0o700)?;
        users::close(&root)?;
        make_shared(&root)
    }

    /// Unmounts what the agent has mounted for the tasks. None of them may be running.
    pub fn unmount(&self) -> io::Result<()> {
        let Some(root) = self.open_plain().ok().filter(|_| self.is_own()) else { return Ok(()) };
        self.tasks().iter().try_for_each(|task| task.release_pins().and_then(|()| task.forget_held()))?;
        root.names()?.filter_map(|name| root.dir(name).ok()).try_for_each(|task| secrets::unmount(&task))
    }

    /// Moves the tasks' data and logs to a directory of the same name in `set-aside` beside it, and returns its path.
    /// Secrets stay behind. None of the tasks may be running.
    pub fn set_aside(&self) -> io::Result<PathBuf> {
        self.unmount()?;
        let (root, (parent, name)) = (self.open_plain()?, self.open_parent()?);
        let aside = parent.keep_dir(SET_ASIDE, 0o700)?.keep_dir(name, 0o700)?;
        let locals = self.tasks().into_iter().map(|task| (task.name, "local"));
        for (owner, kept) in locals.chain(["data", "logs"].map(|kept| ("alloc".to_owned(), kept))) {
            if let Some(from) = existing(root.dir(&owner))? {
                existing(from.rename(kept, &aside.keep_dir(&owner, 0o700)?, kept))?;
            }
        }
        Ok(self.path.with_file_name(SET_ASIDE).join(name))
    }

    /// Unmounts and removes the directory. One that is missing, or that another program has filled, is left alone.
    pub fn remove(&self) -> io::Result<()> {
        let Some(root) = existing(self.open_plain())? else { return Ok(()) };
        if self.is_own() {
            self.unmount()?;
            tracing::trace!(root = %self.path.display(), "unmounted");
            // The control directory goes last, so that the next agent knows what an interrupted removal has left.
            crate::remove::all_of(
                root.names()?.filter(|name| name != CONTROL).map(|name| root.remove_all(name)),
            )?;
        } else if root.names()?.next().is_some() {
            return Ok(());
        }
        let (parent, name) = self.open_parent()?;
        parent.remove_all(name)
    }
}

/// Also replaces what a task has put in the place of one of them.
pub(crate) fn make_shared(root: &Dir) -> io::Result<()> {
    let shared = root.keep_dir("alloc", 0o777)?;
    ["data", "logs", "tmp"].iter().try_for_each(|name| shared.keep_dir(name, 0o777).map(drop))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    #[test]
    fn directories_are_created_repaired_and_removed() {
        let home = tempfile::tempdir().unwrap();
        let alloc = AllocDir::at(home.path().join("a"));
        alloc.make().unwrap();
        alloc.task("t").make(1).unwrap();
        let paths = ["alloc/data", "alloc/logs", "alloc/tmp", "t/local", "t/private", "t/tmp"];
        for path in paths.map(|path| alloc.path.join(path)) {
            fs::remove_dir(&path).unwrap();
            symlink(home.path(), path).unwrap();
        }
        alloc.task("t").make(1).unwrap();
        let mode = |path: &str| fs::symlink_metadata(alloc.path.join(path)).unwrap().permissions().mode();
        assert_eq!(paths.map(mode), [0o40777, 0o40777, 0o40777, 0o40777, 0o40777, 0o41777]);
        assert_eq!((mode("t/secrets"), mode("")), (0o40777, 0o40700));
        alloc.remove().unwrap();
        alloc.remove().unwrap();
        assert!(!alloc.path.exists());
    }

    #[test]
    fn a_directory_of_another_program_is_neither_used_nor_removed() {
        let home = tempfile::tempdir().unwrap();
        let alloc = AllocDir::of(home.path(), AllocId::default());
        fs::create_dir_all(alloc.path.join("web/local")).unwrap();
        assert!(alloc.make().is_err() && alloc.task("web").make(1).is_err());
        assert!(AllocDir::all(home.path()).is_empty());
        alloc.remove().unwrap();
        assert!(alloc.path.join("web/local").exists() && fs::read_dir(&alloc.path).unwrap().count() == 1);
    }
}
