//! One step of a volume as a call of its node plugin: the intent before it, its directories, and the result after it.

use std::io;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use model::AllocId;
use model::csi::call::DEADLINE;
use model::csi::grant::Mount;
use model::csi::{Trouble, VolumeKey};
use proto::csi as wire;
use proto::csi::node_client::NodeClient;
use workdir::CsiDirs;

use super::Mounts;
use super::record::{Progress, Record, Target};
use super::volume::{MOUNTING, Step, Volume};
use crate::node::csi::messages;
use crate::node::csi::plugins::Plugin;

#[derive(Debug, Clone, Copy)]
pub(super) enum Action {
    Stage,
    Publish(Target),
    Expand(Target, (i64, i64)),
    Unpublish(Target),
    Unstage,
    Leave(AllocId),
}

pub(super) struct Call {
    pub(super) action: Action,
    /// With the intent of this call.
    pub(super) record: Record,
    /// Empty on the way down.
    grant: Mount,
    plugin: Result<Arc<Plugin>, Trouble>,
}

impl Action {
    fn name(self) -> &'static str {
        match self {
            Action::Stage => "NodeStageVolume",
            Action::Publish(_) => "NodePublishVolume",
            Action::Expand(..) => "NodeExpandVolume",
            Action::Unpublish(_) | Action::Leave(_) => "NodeUnpublishVolume",
            Action::Unstage => "NodeUnstageVolume",
        }
    }

    fn needs_plugin(self, record: &Record) -> bool {
        !matches!((self, record.stage), (Action::Leave(_), _) | (Action::Unstage, None))
    }

    /// The record after the call has succeeded; `None` if nothing is left.
    pub(super) fn finish(self, mut record: Record, mounted: bool) -> Option<Record> {
        match self {
            Action::Stage => record.stage = Some(Progress::Done { mounted }),
            Action::Publish(target) => record.set(target, Some(Progress::Done { mounted })),
            Action::Expand(_, bounds) => record.expanded_to = Some(bounds),
            Action::Unpublish(target) => record.set(target, None),
            Action::Leave(alloc) => drop(record.holders.remove(&alloc)),
            Action::Unstage => return None,
        }
        Some(record)
    }
}

impl Call {
    /// The error says why the plugin cannot be asked now.
    pub(super) fn prepare(
        mounts: &Mounts,
        key: &VolumeKey,
        volume: &Volume,
        step: Step,
    ) -> Result<Self, Trouble> {
        let grant = match step {
            Step::Mount(target) | Step::Expand(target, _) => {
                volume.grant(target).cloned().map(Mount::from).unwrap_or_default()
            }
            _ => Mount::default(),
        };
        let mut record = volume.record.clone().unwrap_or_else(|| Record::new(key, &grant, &mounts.boot_id));
        let plugin = mounts.plugins.node(&record.plugin_id, MOUNTING);
        let action = match step {
            Step::Mount(target) => {
                let stages = plugin.clone()?.about.node.as_ref().is_some_and(|node| node.stage);
                record.holders.insert(target.alloc);
                if stages && !record.is_staged() { Action::Stage } else { Action::Publish(target) }
            }
            Step::Expand(target, bounds) => Action::Expand(target, bounds),
            Step::Unpublish(target) => Action::Unpublish(target),
            Step::Unstage => Action::Unstage,
            Step::Leave(alloc) => Action::Leave(alloc),
        };
        let plugin = plugin.map_err(|trouble| Trouble { step: action.name().to_owned(), ..trouble });
        if action.needs_plugin(&record) && !(step.undoes() && volume.abandoned) {
            plugin.clone()?;
        }
        match action {
            Action::Stage => record.stage = Some(Progress::Asked),
            Action::Unstage => record.stage = record.stage.map(|_| Progress::Asked),
            Action::Publish(target) | Action::Unpublish(target) => record.set(target, Some(Progress::Asked)),
            Action::Expand(..) | Action::Leave(_) => {}
        }
        Ok(Call { action, record, grant, plugin })
    }

    pub(super) fn name(&self) -> &'static str {
        self.action.name()
    }

    /// Returns whether the call has left a mount point.
    pub(super) async fn make(&self, dirs: &CsiDirs) -> Result<bool, Trouble> {
        if !self.action.needs_plugin(&self.record) {
            return Ok(false);
        }
        let plugin = self.plugin.clone()?;
        match self.action {
            Action::Stage | Action::Publish(_) => {
                self.on_path(dirs, "make the directory", make_way).await?;
                self.send(&plugin).await?;
                self.on_path(dirs, "use what the plugin has left at", inspect).await
            }
            Action::Expand(..) if plugin.about.node.as_ref().is_some_and(|node| node.expand) => {
                self.send(&plugin).await.map(|()| false)
            }
            Action::Expand(..) | Action::Leave(_) => Ok(false),
            Action::Unpublish(_) | Action::Unstage => match self.send(&plugin).await {
                Err(trouble) if !trouble.not_found => Err(trouble),
                answer => {
                    self.on_path(dirs, "remove", clear).await.map_err(|left| answer.err().unwrap_or(left))
                }
            },
        }
    }

    /// Does the work of a call that unmounts without the plugin.
    pub(super) async fn force(&self, dirs: &CsiDirs) -> Result<bool, Trouble> {
        let unmount: OnPath = |dirs, plugin, path, action| {
            dirs.unmount(plugin, path)?;
            clear(dirs, plugin, path, action)
        };
        self.on_path(dirs, "unmount", unmount).await
    }

    /// Relative to the plugin's base directory.
    fn path(&self) -> PathBuf {
        match self.action {
            Action::Publish(target) | Action::Unpublish(target) | Action::Expand(target, _) => {
                self.record.target_path(target)
            }
            Action::Stage | Action::Unstage | Action::Leave(_) => self.record.staging_path(),
        }
    }

    async fn on_path(&self, dirs: &CsiDirs, doing: &str, work: OnPath) -> Result<bool, Trouble> {
        let (dirs, plugin, path, action) =
            (dirs.clone(), self.record.plugin_id.clone(), self.path(), self.action);
        blocking(move || work(&dirs, &plugin, &path, action)).await.map_err(|error| Trouble {
            permanent: error.kind() == io::ErrorKind::InvalidData,
            ..Trouble::new(self.name(), format!("cannot {doing} {}: {error}", self.path().display()))
        })
    }

    async fn send(&self, plugin: &Plugin) -> Result<(), Trouble> {
        let Mount { options, secrets, volume_context, publish_context, read_only, .. } = self.grant.clone();
        let attempt = plugin.socket.attempt(self.name(), DEADLINE).hiding(&secrets, &options);
        macro_rules! send {
            ($method:ident, $message:expr) => {{
                let call = |channel, request| async move { NodeClient::new(channel).$method(request).await };
                attempt.send($message, call).await.map(drop)
            }};
        }
        let seen = |path: PathBuf| plugin.base.join(path).display().to_string();
        let (volume_id, path, secrets) = (self.record.external_id.clone(), seen(self.path()), secrets.0);
        let staging_target_path =
            self.record.stage.map(|_| seen(self.record.staging_path())).unwrap_or_default();
        let volume_capability =
            Some(messages::capability(&self.record.capability, &options, plugin.about.node_counts_writers));
        match self.action {
            Action::Stage => {
                let stage = wire::Stage {
                    volume_id,
                    publish_context,
                    staging_target_path,
                    volume_capability,
                    secrets,
                    volume_context,
                };
                send!(node_stage_volume, stage)
            }
            Action::Publish(target) => {
                let (target_path, readonly) = (path, read_only || target.read_only);
                let publish = wire::Publish {
                    volume_id,
                    publish_context,
                    staging_target_path,
                    target_path,
                    volume_capability,
                    readonly,
                    secrets,
                    volume_context,
                };
                send!(node_publish_volume, publish)
            }
            Action::Expand(_, (least, most)) => {
                let (volume_path, capacity_range) = (path, messages::size(least, most));
                let expand = wire::ExpandMounted {
                    volume_id,
                    volume_path,
                    capacity_range,
                    staging_target_path,
                    volume_capability,
                    secrets,
                };
                send!(node_expand_volume, expand)
            }
            Action::Unpublish(_) => send!(node_unpublish_volume, wire::Unmount { volume_id, path }),
            Action::Unstage => send!(node_unstage_volume, wire::Unmount { volume_id, path }),
            Action::Leave(_) => Ok(()),
        }
    }
}

/// Work on a call's path in the base directory of a plugin. It returns whether something is mounted there.
type OnPath = fn(&CsiDirs, &str, &Path, Action) -> io::Result<bool>;

/// The agent makes the staging directory, and the plugin the target.
fn make_way(dirs: &CsiDirs, plugin: &str, path: &Path, action: Action) -> io::Result<bool> {
    // A broken mount of an earlier attempt cannot be opened, and is the plugin's to mend.
    let mounted = dirs.is_mounted(plugin, path);
    if !mounted {
        let is_stage = matches!(action, Action::Stage);
        dirs.make_dirs(plugin, path.parent().filter(|_| !is_stage).unwrap_or(path))?;
    }
    Ok(mounted)
}

fn inspect(dirs: &CsiDirs, plugin: &str, path: &Path, action: Action) -> io::Result<bool> {
    if matches!(action, Action::Publish(_)) {
        let unusable = |why: &str| Err(io::Error::new(io::ErrorKind::InvalidData, why));
        match dirs.find(plugin, path).map(|found| found.metadata().file_type()) {
            Ok(kind) if kind.is_dir() || kind.is_file() || kind.is_block_device() => {}
            Ok(_) => return unusable("it is neither a directory, a file nor a block device"),
            Err(error) if error.raw_os_error() == Some(nix::libc::ELOOP) => {
                return unusable("it has a symbolic link");
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return unusable("nothing is there; does the plugin see it under stage_publish_base_dir?");
            }
            Err(error) => return Err(error),
        }
    }
    Ok(dirs.is_mounted(plugin, path))
}

fn clear(dirs: &CsiDirs, plugin: &str, path: &Path, action: Action) -> io::Result<bool> {
    if dirs.is_mounted(plugin, path) {
        return Err(io::Error::other("it is still mounted"));
    }
    // The directory of a namespace stays, because the worker of another volume may be about to use it.
    dirs.remove_empty(plugin, path, if matches!(action, Action::Unstage) { 2 } else { 3 });
    Ok(false)
}

/// A volume that does not answer blocks the thread that touches it.
pub(super) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    runtime::task::spawn_blocking(work).await.map_err(io::Error::other)?
}
