//! The directories of one task: `<task>/{local,private,secrets,tmp}`, and `.drover/<task>` for the agent.

use std::io;
use std::path::{Path, PathBuf};

use crate::alloc_dir::make_shared;
use crate::{AllocDir, CONTROL, Dir, Owner, clean, secrets, users};

/// The directories of one task. The paths are for messages, for its environment and for the supervisor; the agent
/// itself uses the methods.
#[derive(Debug, Clone, Default)]
pub struct TaskDirs {
    pub alloc: AllocDir,
    pub(crate) name: String,
    /// Shared by the group's tasks.
    pub shared: PathBuf,
    /// Log files of all tasks.
    pub logs: PathBuf,
    pub task: PathBuf,
    /// For what the agent and the supervisor keep about the task. No task reaches it.
    pub control: PathBuf,
    /// For the task's own files.
    pub local: PathBuf,
    /// For secrets; never served.
    pub secrets: PathBuf,
}

/// True if the name is a single path component that is free for a task.
pub fn valid_task_name(task: &str) -> bool {
    !["", ".", "..", "alloc", CONTROL].contains(&task) && !task.contains(['/', '\0'])
}

impl TaskDirs {
    pub(crate) fn of(alloc: &AllocDir, name: &str) -> Self {
        let (root, own) = (alloc.path(), alloc.path().join(name));
        TaskDirs {
            alloc: alloc.clone(),
            name: name.to_owned(),
            shared: root.join("alloc"),
            logs: root.join("alloc/logs"),
            local: own.join("local"),
            secrets: own.join("secrets"),
            control: root.join(CONTROL).join(name),
            task: own,
        }
    }

    /// Creates the directories, with a tmpfs of `secrets_mb` for the secrets. It leaves a directory as the task has
    /// changed it, and replaces anything else that has the name of one.
    pub fn make(&self, secrets_mb: i64) -> io::Result<()> {
        secrets::mount(&self.make_plain()?, secrets_mb)
    }

    /// Like [`TaskDirs::make`], without the tmpfs. Returns the task's own directory.
    pub fn make_plain(&self) -> io::Result<Dir> {
        let root = self.alloc.open_plain()?;
        let control = root.dir(CONTROL)?;
        if control.entry(&self.name).is_ok_and(|found| !found.metadata().is_dir()) {
            return Err(io::Error::other(format!(
                "the agent needs the name {:?} for a file of its own",
                self.name
            )));
        }
        control.keep_dir(&self.name, 0o700)?;
        make_shared(&root)?;
        let own = root.keep_dir(&self.name, 0o777)?;
        // Before the directories below it are made, which would inherit its list.
        users::separate(&root)?;
        for (name, mode) in [("local", 0o777), ("private", 0o777), ("tmp", 0o1777), ("secrets", 0o777)] {
            own.keep_dir(name, mode)?;
        }
        Ok(own)
    }

    /// Creates the first log file of each stream, unless it exists.
    pub fn make_logs(&self) -> io::Result<()> {
        let logs = self.alloc.open_fixed("alloc/logs")?;
        ["stdout", "stderr"]
            .iter()
            .try_for_each(|stream| logs.append(format!("{}.{stream}.0", self.name)).map(drop))
    }

    /// Opens the task's own directory.
    pub fn open_own(&self) -> io::Result<Dir> {
        self.alloc.open_fixed(&self.name)
    }

    /// Opens the directory of the task's secrets.
    pub fn open_secrets(&self) -> io::Result<Dir> {
        self.open_own()?.dir("secrets")
    }

    /// Opens the directory for what the agent keeps about the task.
    pub fn open_control(&self) -> io::Result<Dir> {
        self.alloc.open_control()?.dir(&self.name)
    }

    /// Where a path that a job names below `within` of the task's directory lies in the allocation.
    pub fn place(&self, within: &str, path: &str) -> io::Result<PathBuf> {
        let place = clean(&Path::new(&self.name).join(within).join(path.trim_start_matches('/')));
        place.ok_or_else(|| io::Error::other(format!("{path:?} leads out of the allocation's directory")))
    }

    /// Replaces the file at a [place](Self::place). Every user may read it.
    pub fn write(&self, within: &str, path: &str, bytes: &[u8]) -> io::Result<()> {
        self.alloc.open()?.write(self.place(within, path)?, bytes, Owner::agent(0o644)).map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_task_cannot_have_the_name_of_another_directory() {
        assert_eq!(
            ["..", "a/b", "alloc", ".drover", "web"].map(valid_task_name),
            [false, false, false, false, true]
        );
    }
}
