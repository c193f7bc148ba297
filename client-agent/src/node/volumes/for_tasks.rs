//! Makes the volumes that a job brings, and keeps a task from a directory that only looks like its data.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use model::job::Directory;
use model::node::DynamicVolume;
use model::node::volume::MKDIR;
use model::{Allocation, Node};
use workdir::DirIdentity;

use super::{Volumes, files, mkdir};

/// While this lives, the node needs attention for a task that waits.
pub(crate) struct Complaint {
    volumes: Arc<Volumes>,
    sentence: Arc<str>,
}

impl Volumes {
    /// Says why the allocation's tasks cannot have their host volumes now, without a final period. It leaves out those
    /// that the node has withdrawn, which are reported anyway.
    pub(crate) async fn obstacle(&self, alloc: &Allocation) -> Option<String> {
        let group = alloc.group().filter(|group| !group.volumes.is_empty())?;
        for name in group.own_volumes(alloc.index().unwrap_or(0)) {
            if let Err(why) = self.bring(&name, alloc).await {
                return Some(format!("The node cannot make the host volume {name:?}: {why}"));
            }
        }
        let pinning = Vec::from_iter(group.pinning_volumes().map(|request| &request.source));
        for (name, request) in alloc.host_volumes().filter(|(_, request)| !request.shared) {
            let Some(path) = self.node.now().host_volumes.get(&name).map(|volume| volume.path.clone()) else {
                continue;
            };
            let is_guarded = request.create || pinning.contains(&&request.source);
            let found = look(path.clone().into()).await;
            let identity = found.as_ref().ok().map(|(identity, _)| *identity);
            let admitted = found.and_then(|(identity, is_empty)| {
                self.directories.lock().admit(&name, identity, is_empty, is_guarded)
            });
            match admitted {
                Ok(false) => {
                    return Some(format!(
                        "Host volume {name:?} has another directory than before. {}. Or put the former one back at {path}",
                        self.confirmation(&name)
                    ));
                }
                Err(error) if is_guarded => {
                    self.node.volumes_in_doubt.notify_one();
                    return Some(format!(
                        "The directory {path} of host volume {name:?} cannot be checked: {error}"
                    ));
                }
                _ => {}
            }
            if let Some(identity) = identity
                && !self.admit_writer(alloc, &name, identity, &path).await
            {
                return Some(format!(
                    "Host volume {name:?} has lost its files. {}. Or put them back into {path}",
                    self.confirmation(&name)
                ));
            }
        }
        None
    }

    /// False if the allocation would start on an empty directory in place of its member's files.
    async fn admit_writer(&self, alloc: &Allocation, name: &str, identity: DirIdentity, path: &str) -> bool {
        let directory = Directory::Volume(name.to_owned());
        let needs_files = alloc.has_files_in(&directory)
            && alloc.kept_directories().any(|kept| kept == directory)
            && !self.directories.lock().may_be_empty(name, &identity, alloc.found_files().is_some());
        let path = PathBuf::from(path);
        if needs_files
            && !runtime::task::spawn_blocking(move || files::has_files(&path)).await.unwrap_or(false)
        {
            return false;
        }
        if alloc.written_directories().any(|written| written == directory) {
            // Without the note, a directory that the task empties passes for a lost one.
            let _ = self.directories.lock().note_writer(name, identity);
        }
        true
    }

    pub(crate) fn complain(self: &Arc<Self>, sentence: &str) -> Complaint {
        let sentence = Arc::from(sentence);
        self.complaints.lock().push(Arc::clone(&sentence));
        self.node.volumes_in_doubt.notify_one();
        Complaint { volumes: Arc::clone(self), sentence }
    }

    /// True if the directory that running tasks have mounted is gone, or no longer at the volume's path.
    pub(crate) async fn has_lost_its_directory(&self, name: &str) -> bool {
        let Some(path) = path_of(&self.node.now(), name).map(Path::to_owned) else { return false };
        match look(path).await {
            Ok((identity, _)) => self.directories.lock().has_seen_other(name, &identity),
            Err(error) => error.kind() == io::ErrorKind::NotFound,
        }
    }

    /// Takes the volume's directory as it is now, and makes an empty one if it is gone.
    pub(crate) async fn confirm(&self, name: &str) -> Result<(), String> {
        let _unchanging = self.records.lock().await;
        let node = self.node.now();
        let path = path_of(&node, name).ok_or_else(|| format!("the node has no host volume {name:?}"))?;
        let failed = |error: io::Error| format!("{}: {error}", path.display());
        if !runtime::blocking::in_place(|| path.try_exists()).map_err(failed)? {
            match node.dynamic_volumes.get(name).filter(|volume| volume.plugin_id == MKDIR) {
                Some(volume) => mkdir::create_at(path, volume)?,
                None => fs::create_dir_all(path).map_err(failed)?,
            }
        }
        let (identity, _) = look(path.to_owned()).await.map_err(failed)?;
        self.directories.lock().confirm(name, identity).map_err(failed)?;
        self.availability.lock().known_disks.trust(path);
        tracing::info!(volume = name, "an operator has confirmed the directory of a host volume");
        self.node.volumes_in_doubt.notify_one();
        Ok(())
    }

    /// True if no task has mounted the volume yet for writing, and it then becomes that task's.
    pub(crate) fn awaits_owner(&self, path: &Path) -> bool {
        self.node.now().dynamic_volumes.values().any(|volume| Path::new(&volume.host_path) == path)
            && mkdir::awaits_owner(path)
    }

    /// `owner` has the ids of a user and a group, or is `None` if the directory is to stay as it is.
    pub(crate) async fn hand_over(&self, path: &Path, owner: Option<(u32, u32)>) -> io::Result<()> {
        let _unchanging = self.records.lock().await;
        runtime::blocking::in_place(|| mkdir::hand_over(path, owner))
    }

    pub(super) fn confirmation(&self, name: &str) -> String {
        let repair =
            model::shell::drover("node repair").flag("-volume", name).argument(self.node.id().short());
        format!("`{repair}` lets tasks start on it as it is, even empty")
    }

    async fn bring(&self, name: &str, alloc: &Allocation) -> Result<(), String> {
        let is_made = || self.node.now().dynamic_volumes.get(name).map(|volume| !volume.job_id.is_empty());
        if is_made() == Some(true) {
            return Ok(());
        }
        let records = self.records.lock().await;
        let node = self.node.now();
        match is_made() {
            Some(true) => return Ok(()),
            Some(false) => return Err("a volume that is not the job's has that name".to_owned()),
            None if node.faults.unreadable_volumes.is_empty() => {}
            None => return Err("it may be one whose record is damaged".to_owned()),
        }
        let volume = DynamicVolume {
            id: runtime::Mint::random().id(),
            node_id: node.id.text(),
            node_pool: node.node_pool.clone(),
            create_index: alloc.create_index,
            modify_index: alloc.create_index,
            ..DynamicVolume::brought(name, alloc.create_time_ns).ok_or("its name has no job")?
        };
        self.put_into(&records, volume).await
    }
}

impl Drop for Complaint {
    fn drop(&mut self) {
        self.volumes.complaints.lock().retain(|other| !Arc::ptr_eq(other, &self.sentence));
        self.volumes.node.volumes_in_doubt.notify_one();
    }
}

/// The directory of a volume, whether the node offers it or misses it.
fn path_of<'a>(node: &'a Node, name: &str) -> Option<&'a Path> {
    let offered = node.host_volumes.get(name).map(|volume| volume.path.as_str());
    let missing = || node.missing_volumes().find(|(own, _)| *own == name).map(|(_, path)| path);
    offered.or_else(missing).map(Path::new)
}

/// The directory's identity, and whether it is empty.
pub(super) async fn look(path: PathBuf) -> io::Result<(DirIdentity, bool)> {
    let look =
        move || Ok((DirIdentity::of(&path)?, fs::read_dir(&path).is_ok_and(|mut all| all.next().is_none())));
    runtime::task::spawn_blocking(look).await?
}
