//! What a task's `csi_plugin` block gives it: the place of its socket, and the directory in which it mounts volumes.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use drivers::{Mount, Root};
use workdir::{CsiDirs, flatten};

use super::config::TaskSite;
use crate::node::csi::{SOCKET, Socket};

/// The variable that says where the plugin has to listen.
pub(super) const ENDPOINT: &str = "CSI_ENDPOINT";
/// The longest path at which a program can listen, bytes.
const SOCKET_PATH_MAX: usize = 107;
/// An unisolated task begins in its own directory, so this leads there whatever the length of `data_dir`.
const WORKING_DIR: &str = "/proc/self/cwd";
const HEALTH_TIMEOUT_DEFAULT: Duration = Duration::from_secs(30);

/// A plugin's task on this node.
#[derive(Debug)]
pub(super) struct PluginSite {
    pub(super) id: String,
    /// `controller`, `node` or `monolith`.
    pub(super) kind: String,
    pub(super) health_timeout: Duration,
    pub(super) socket: Socket,
    /// The socket's directory, as the plugin sees it.
    socket_dir: PathBuf,
    /// The base directory, as the plugin sees it.
    pub(super) base: PathBuf,
    root: Root,
}

impl PluginSite {
    /// `None` for a task that is no plugin.
    pub(super) fn of(dirs: &CsiDirs, site: &TaskSite, root: Root) -> Option<Self> {
        let block = site.task.csi_plugin_config.as_ref()?;
        let name = socket_dir_name(site);
        let inside = |given: &str, default| {
            flatten(&Path::new("/").join(if given.is_empty() { default } else { given }))
        };
        let fits = |dir: &Path| dir.join(SOCKET).as_os_str().len() <= SOCKET_PATH_MAX;
        let own = Socket::Own(dirs.clone(), name.clone());
        let in_task = Socket::InTask(Box::new(site.dirs.clone()));
        let (socket, socket_dir) = match root {
            Root::Own | Root::Image => (own, inside(&block.mount_dir, "/csi")),
            // Only the agent's user reaches the state directory.
            Root::Host if site.task.user.is_empty() && fits(&dirs.socket_dir(&name)) => {
                (own, dirs.socket_dir(&name))
            }
            Root::Host if fits(&site.dirs.task) => (in_task, site.dirs.task.clone()),
            Root::Host => (in_task, WORKING_DIR.into()),
        };
        let base = match root {
            Root::Own | Root::Image => inside(&block.stage_publish_base_dir, "/local/csi"),
            Root::Host => dirs.base(&block.id),
        };
        let given = u64::try_from(block.health_timeout.0).ok().filter(|ns| *ns > 0);
        let health_timeout = given.map_or(HEALTH_TIMEOUT_DEFAULT, Duration::from_nanos);
        Some(PluginSite {
            id: block.id.clone(),
            kind: block.kind.clone(),
            health_timeout,
            socket,
            socket_dir,
            base,
            root,
        })
    }

    pub(super) fn mounts_volumes(&self) -> bool {
        self.kind != "controller"
    }

    /// The value of [`ENDPOINT`].
    pub(super) fn endpoint(&self) -> String {
        format!("unix://{}", self.socket_dir.join(SOCKET).display())
    }

    pub(super) fn mounts(&self) -> Vec<Mount> {
        let Socket::Own(dirs, name) = &self.socket else { return Vec::new() };
        let mount = |source, target: &Path, propagation: &str| Mount {
            source,
            target: target.display().to_string(),
            propagation: propagation.to_owned(),
            ..Mount::default()
        };
        let base = self.mounts_volumes().then(|| mount(dirs.base(&self.id), &self.base, "bidirectional"));
        let both = [mount(dirs.socket_dir(name), &self.socket_dir, "private")].into_iter().chain(base);
        both.filter(|_| self.root != Root::Host).collect()
    }

    /// Makes the directories, and removes the socket of an earlier start. The error is for the task's events.
    pub(super) fn prepare(&self, dirs: &CsiDirs, site: &TaskSite) -> Result<(), String> {
        if self.socket_dir == Path::new(WORKING_DIR)
            && site.task.config.contains_key("work_dir")
            && !site.task.env.contains_key(ENDPOINT)
        {
            return Err(format!(
                "the path of the plugin's socket would be longer than {SOCKET_PATH_MAX} bytes; leave out work_dir, \
                 or give the agent a shorter data_dir"
            ));
        }
        let make = || -> io::Result<()> {
            match &self.socket {
                Socket::Own(_, name) => dirs.make_socket_dir(name)?.remove_all(SOCKET)?,
                Socket::InTask(task) => task.open_own()?.remove_all(SOCKET)?,
            }
            match self.root {
                _ if !self.mounts_volumes() => Ok(()),
                Root::Host => dirs.make_dirs(&self.id, Path::new("")).map(drop),
                Root::Own | Root::Image => dirs.share_base(&self.id),
            }
        };
        make().map_err(|error| format!("cannot make the plugin's directories: {error}"))
    }
}

/// The allocation's id, as in Nomad. A further plugin of the same group gets a number after it.
fn socket_dir_name(site: &TaskSite) -> String {
    let tasks = site.alloc.group().into_iter().flat_map(|group| &group.tasks);
    let mut plugins = tasks.filter(|task| task.csi_plugin_config.is_some());
    match plugins.position(|task| task.name == site.task.name) {
        None | Some(0) => site.alloc.id.to_string(),
        Some(number) => format!("{}.{number}", site.alloc.id),
    }
}
