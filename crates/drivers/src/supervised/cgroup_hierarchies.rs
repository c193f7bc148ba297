//! Finds the cgroup hierarchies in which tasks get a directory. v1 has one hierarchy per controller, v2 has one for
//! all, and a host may have both.

#![expect(clippy::disallowed_methods, reason = "these are the machine's own files")]

use std::fs;
use std::io;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use supervisor::cgroups::Cgroups;

use crate::task_parent::TaskParent;

const CONTROLLERS: &[&str] = &["memory", "cpu", "cpuset"];
/// v1 `cpuset` files that must be set before a new cgroup accepts processes.
const CPUSET_FILES: &[&str] = &["cpuset.mems", "cpuset.cpus"];

const NOT_MOUNTED: &str = "no cgroups are mounted, so tasks have no limits on memory and CPU time; on Alpine, run \
                           `rc-update add cgroups` and `rc-service cgroups start`, and restart the agent";
const NO_MEMORY_CONTROLLER: &str = "the kernel offers no memory controller for cgroups, so tasks have no limit on their \
                                    memory; add `cgroup_enable=memory` to its command line, which on Raspberry Pi OS is \
                                    in /boot/firmware/cmdline.txt, and reboot";

/// Parent groups that this agent may use.
#[derive(Debug, Clone, Default)]
pub struct Hierarchies {
    parents: Vec<Hierarchy>,
    /// What keeps the kernel from limiting the memory of tasks, and what to change.
    pub(crate) defect: Option<&'static str>,
    /// `None` unless the tasks' limits are in a hierarchy of version 2.
    pub(crate) unified: Option<Arc<TaskParent>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Hierarchy {
    mount: PathBuf,
    /// The hierarchy has only the v1 `cpuset` controller.
    only_cores: bool,
    /// The hierarchy has the v1 `memory` controller.
    memory: bool,
    version_2: bool,
}

impl Hierarchies {
    /// Creates the parent cgroup in every hierarchy and logs those that cannot be used.
    pub fn prepare(parent: &str) -> Self {
        let mounts = fs::read_to_string("/proc/self/mounts").unwrap_or_default();
        let (mut usable, mut unified) = (Vec::new(), None);
        let mounted = hierarchies(&mounts);
        let defect = defect(&mounted).inspect(|defect| tracing::warn!("{defect}"));
        let is_unified = mounted.iter().all(|hierarchy| hierarchy.version_2);
        for hierarchy in mounted {
            match make_parent(&hierarchy, Path::new(parent)) {
                Ok(dir) => {
                    if is_unified && unified.is_none() && dir != hierarchy.mount {
                        unified = Some(Arc::new(TaskParent::new(&hierarchy.mount, parent)));
                    }
                    usable.push(Hierarchy { mount: dir, ..hierarchy });
                }
                Err(error) => {
                    let at = hierarchy.mount.display();
                    tracing::warn!(%at, %error, "cannot use this cgroup hierarchy; tasks run without its limits");
                }
            }
        }
        Hierarchies { parents: usable, defect, unified }
    }

    /// The cgroups of one task. On v1, only pinned tasks need a `cpuset` cgroup.
    pub fn of_task(&self, name: &str, on_cores: bool) -> Cgroups {
        let wanted = self.parents.iter().filter(|hierarchy| on_cores || !hierarchy.only_cores);
        Cgroups(wanted.map(|hierarchy| hierarchy.mount.join(name)).collect())
    }
}

fn hierarchies(mounts: &str) -> Vec<Hierarchy> {
    let mut found: Vec<Hierarchy> = Vec::new();
    for line in mounts.lines() {
        let fields: Vec<&str> = line.split(' ').collect();
        let &[_, at, kind, options, ..] = fields.as_slice() else { continue };
        let controls: Vec<&str> = options.split(',').filter(|option| CONTROLLERS.contains(option)).collect();
        let version_2 = kind == "cgroup2";
        if version_2 || (kind == "cgroup" && !controls.is_empty()) {
            let hierarchy = Hierarchy {
                mount: at.into(),
                only_cores: controls == ["cpuset"],
                memory: controls.contains(&"memory"),
                version_2,
            };
            // A hierarchy can be mounted more than once.
            if !found.contains(&hierarchy) {
                found.push(hierarchy);
            }
        }
    }
    found
}

fn defect(mounted: &[Hierarchy]) -> Option<&'static str> {
    let limits_memory = |hierarchy: &Hierarchy| {
        let listed = fs::read_to_string(hierarchy.mount.join("cgroup.controllers")).unwrap_or_default();
        hierarchy.memory || listed.split_whitespace().any(|name| name == "memory")
    };
    match mounted {
        [] => Some(NOT_MOUNTED),
        _ if mounted.iter().any(limits_memory) => None,
        _ => Some(NO_MEMORY_CONTROLLER),
    }
}

fn make_parent(hierarchy: &Hierarchy, parent: &Path) -> io::Result<PathBuf> {
    let mut dir = hierarchy.mount.clone();
    for name in parent.components().filter_map(|part| match part {
        Component::Normal(name) => Some(name),
        _ => None,
    }) {
        if hierarchy.version_2 {
            enable_controllers(&dir);
        }
        let above = std::mem::replace(&mut dir, PathBuf::new());
        dir = above.join(name);
        match fs::create_dir(&dir) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            made => made?,
        }
        if hierarchy.only_cores {
            take_over(&above, &dir)?;
        }
    }
    if hierarchy.version_2 {
        enable_controllers(&dir);
    }
    Ok(dir)
}

/// Enables controllers for child cgroups one at a time, because one missing controller would fail a combined write.
/// Without controllers, cgroups still track a task's processes.
pub(crate) fn enable_controllers(dir: &Path) {
    for controller in CONTROLLERS {
        let _ = fs::write(dir.join("cgroup.subtree_control"), format!("+{controller}"));
    }
}

/// Makes a v1 `cpuset` cgroup and its future children inherit the parent's cores.
fn take_over(above: &Path, dir: &Path) -> io::Result<()> {
    for file in CPUSET_FILES {
        if fs::read_to_string(dir.join(file))?.trim().is_empty() {
            fs::write(dir.join(file), fs::read_to_string(above.join(file))?)?;
        }
    }
    fs::write(dir.join("cgroup.clone_children"), "1")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hierarchies_are_found_in_every_mount_layout() {
        let dirs = |mounts: &str| {
            let found =
                hierarchies(mounts).into_iter().map(|hierarchy| hierarchy.mount.display().to_string());
            found.collect::<Vec<_>>().join(" ")
        };
        let v2 = "cgroup2 /sys/fs/cgroup cgroup2 rw,nosuid 0 0\n";
        assert_eq!(dirs(v2), "/sys/fs/cgroup");
        let v1 = "cgroup /c/cpu,cpuacct cgroup rw,cpu,cpuacct 0 0\ncgroup /c/cpuset cgroup rw,cpuset 0 0\n\
                  cgroup /c/pids cgroup rw,pids 0 0\ntmpfs /c tmpfs rw 0 0\n";
        assert_eq!(dirs(v1), "/c/cpu,cpuacct /c/cpuset");
        let parents = Hierarchies { parents: hierarchies(v1), ..Hierarchies::default() };
        assert_eq!(parents.of_task("a.t", false), Cgroups(vec!["/c/cpu,cpuacct/a.t".into()]));
        assert_eq!(parents.of_task("a.t", true).0.len(), 2);
    }

    #[test]
    fn a_kernel_that_cannot_limit_memory_is_noticed() {
        let dir = tempfile::tempdir().unwrap();
        let v2 = format!("cgroup2 {} cgroup2 rw 0 0\n", dir.path().display());
        let of = |mounts: &str| defect(&hierarchies(mounts));
        fs::write(dir.path().join("cgroup.controllers"), "cpuset cpu io pids\n").unwrap();
        assert_eq!(of(&v2), Some(NO_MEMORY_CONTROLLER));
        assert_eq!(of(&format!("{v2}cgroup /c/memory cgroup rw,memory 0 0\n")), None);
        fs::write(dir.path().join("cgroup.controllers"), "cpu memory\n").unwrap();
        assert_eq!(of(&v2), None);
        assert_eq!(of("proc /proc proc rw 0 0\n"), Some(NOT_MOUNTED));
    }

    #[test]
    fn a_parent_is_made_level_by_level() {
        let dir = tempfile::tempdir().unwrap();
        let hierarchy =
            Hierarchy { mount: dir.path().to_owned(), only_cores: false, memory: false, version_2: true };
        let made = make_parent(&hierarchy, Path::new("/outer/nomad.slice")).unwrap();
        assert_eq!(made, dir.path().join("outer/nomad.slice"));
        assert!(made.is_dir());
    }
}
