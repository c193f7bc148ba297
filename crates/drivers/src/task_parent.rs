//! The parent of all tasks' cgroups on cgroups v2, which containers share with the tasks of the other drivers.
//!
//! The kernel compares weights only between siblings. In the engines' own slices, a task's `cpu` would count only against
//! the tasks of the same driver.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use crate::supervised::cgroup_hierarchies::enable_controllers;

/// An empty cgroup that uses the parent's controllers. When the last container has gone, systemd tries to turn off those
/// that no unit needs, which would take the limits of all other tasks. The kernel refuses that while this group exists.
const ANCHOR: &str = "drover-anchor";
/// At the beginning of a shutdown, systemd would stop the slice and with it the containers, before the agent has.
const DROP_IN: &str =
    "# The agent of Drover stops the tasks in this slice.\n[Unit]\nDefaultDependencies=no\n";
const RUNTIME_UNITS: &str = "/run/systemd/system";

#[derive(Debug)]
pub(crate) struct TaskParent {
    /// Where the hierarchy is mounted.
    root: PathBuf,
    /// The agent's `cgroup_parent`, without slashes at its ends.
    name: String,
    units: PathBuf,
}

impl TaskParent {
    pub(crate) fn new(root: &Path, name: &str) -> Self {
        let (root, name) = (root.to_owned(), name.trim_matches('/').to_owned());
        TaskParent { root, name, units: RUNTIME_UNITS.into() }
    }

    pub(crate) fn contains(&self, group: &Path) -> bool {
        group.parent() == Some(self.dir().as_path())
    }

    /// The name for an engine that makes its cgroups itself. `None` for Podman if it would take the name for a unit.
    pub(crate) fn as_path(&self, is_podman: bool) -> Option<String> {
        (!is_podman || !self.name.ends_with(".slice")).then(|| format!("/{}", self.name))
    }

    /// The name for an engine that has systemd make its cgroups. `None` unless systemd finds this very group by it.
    pub(crate) fn as_slice(&self) -> Option<String> {
        // For systemd, a dash leads to another level.
        if !self.name.ends_with(".slice") || self.name.contains(['-', '/']) {
            return None;
        }
        if let Err(error) = self.write_drop_in().and_then(|()| self.make_anchor()) {
            tracing::warn!(%error, slice = self.name, "the container stays in its engine's own slice");
            return None;
        }
        Some(self.name.clone())
    }

    /// Gives the parent the sum of its tasks' `memory.low`, because a group is protected only as far as its parent is.
    /// It has to be called again and again: tasks come and go, and systemd resets the value at each reload.
    pub(crate) fn protect_memory(&self) {
        let dir = self.dir();
        for group in dir.ancestors().take_while(|group| *group != self.root) {
            let children = fs::read_dir(group).into_iter().flatten().flatten();
            let children = children.filter(|child| child.file_type().is_ok_and(|kind| kind.is_dir()));
            let sum = children.map(|child| protected_bytes(&child.path())).fold(0, u64::saturating_add);
            // The groups above the parent are the operator's, and may be protected for other reasons too.
            let now = protected_bytes(group);
            if sum > now || (sum < now && group == dir) {
                // Without the memory controller there is no such file, which the drivers report.
                let _ = fs::write(group.join("memory.low"), sum.to_string());
            }
        }
    }

    fn dir(&self) -> PathBuf {
        self.root.join(&self.name)
    }

    /// It is written once, because systemd asks for a reload when the file is newer than its unit.
    fn write_drop_in(&self) -> io::Result<()> {
        let dir = self.units.join(format!("{}.d", self.name));
        let file = dir.join("drover.conf");
        if fs::read_to_string(&file).is_ok_and(|text| text == DROP_IN) {
            return Ok(());
        }
        make_dir(&dir)?;
        fs::write(file, DROP_IN)
    }

    fn make_anchor(&self) -> io::Result<()> {
        let anchor = self.dir().join(ANCHOR);
        make_dir(&anchor)?;
        enable_controllers(&anchor);
        Ok(())
    }
}

fn make_dir(dir: &Path) -> io::Result<()> {
    match fs::create_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
        made => made,
    }
}

fn protected_bytes(group: &Path) -> u64 {
    match fs::read_to_string(group.join("memory.low")).unwrap_or_default().trim() {
        "max" => u64::MAX,
        number => number.parse().unwrap_or(0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parent_is_protected_as_much_as_its_tasks_together() {
        let root = tempfile::tempdir().unwrap();
        let parent = TaskParent::new(root.path(), "/outer/tasks");
        for (task, bytes) in [("a.web", "100\n"), ("docker-c0ffee.scope", "20\n"), ("a.plain", "0\n")] {
            fs::create_dir_all(parent.dir().join(task)).unwrap();
            fs::write(parent.dir().join(task).join("memory.low"), bytes).unwrap();
        }
        let protected = || {
            parent.protect_memory();
            ["outer/tasks", "outer", ""].map(|group| protected_bytes(&root.path().join(group)))
        };
        assert_eq!(protected(), [120, 120, 0]);
        fs::remove_dir_all(parent.dir().join("a.web")).unwrap();
        assert_eq!(protected(), [20, 120, 0]);
    }

    #[test]
    fn an_engine_gets_only_a_name_that_leads_it_to_the_same_group() {
        let root = tempfile::tempdir().unwrap();
        let parent = |name: &str| {
            fs::create_dir_all(root.path().join(name)).unwrap();
            TaskParent { units: root.path().to_owned(), ..TaskParent::new(root.path(), name) }
        };
        for name in ["tasks", "my-tasks.slice", "outer/tasks.slice"] {
            assert_eq!(parent(name).as_slice(), None, "{name}");
        }
        let usual = parent("nomad.slice");
        assert_eq!(usual.as_slice().unwrap(), "nomad.slice");
        assert!(usual.dir().join(ANCHOR).is_dir() && root.path().join("nomad.slice.d/drover.conf").is_file());
        assert_eq!([usual.as_path(false), usual.as_path(true)], [Some("/nomad.slice".to_owned()), None]);
    }
}
