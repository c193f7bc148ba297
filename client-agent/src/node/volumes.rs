//! The dynamic host volumes of this node: one file each in the state directory, and part of the node for the servers.

#![expect(
    clippy::disallowed_methods,
    reason = "the paths of volumes, plugins and records are the operator's"
)]

mod availability;
mod files;
mod for_tasks;
pub(super) mod known_directories;
pub(super) mod known_disks;
mod mkdir;
mod plugin;
pub(super) mod records;

use std::path::Path;
use std::sync::Arc;

use model::codec::encode;
use model::node::volume::{MKDIR, RECLAIMED, VOLUMES_MAX};
use model::node::{DynamicVolume, HostVolume};
use model::{AllocId, Node};
use tokio::sync::Mutex;

use super::live::LiveNode;
use crate::options::VolumeSettings;
use availability::Availability;
use known_directories::KnownDirectories;
use records::Records;

/// The bytes of a node's volumes in a registration, which has each name four times.
const VOLUMES_BYTES_MAX: usize = 2 << 20;

/// Makes and removes volumes, one at a time.
pub(crate) struct Volumes {
    settings: VolumeSettings,
    node: Arc<LiveNode>,
    records: Mutex<Records>,
    availability: parking_lot::Mutex<Availability>,
    directories: parking_lot::Mutex<KnownDirectories>,
    /// Why tasks wait for their volumes.
    complaints: parking_lot::Mutex<Vec<Arc<str>>>,
}

impl Volumes {
    /// Fingerprints the plugins and adds the stored volumes to the node.
    pub(crate) async fn open(
        settings: VolumeSettings,
        state_dir: &Path,
        live: Arc<LiveNode>,
    ) -> std::io::Result<Volumes> {
        let attributes = settings.fingerprint().await;
        let records = Records::new(state_dir);
        let configured = live.now();
        let mut availability = Availability::new(configured.host_volumes.clone(), state_dir);
        let mut found = Vec::new();
        let (stored, unreadable) = records.all()?;
        for mut volume in stored {
            if configured.host_volumes.contains_key(&volume.name) {
                tracing::error!(
                    volume = volume.name,
                    "a host_volume of the configuration hides a dynamic one"
                );
                continue;
            }
            // A plugin may have to mount it again after a reboot.
            if !matches!(volume.plugin_id.as_str(), "" | MKDIR)
                && let Err(error) = settings.create(&mut volume).await
            {
                availability.unrestored.insert(volume.name.clone(), error);
            }
            found.push(volume);
        }
        live.change(|node| {
            node.attributes.extend(attributes);
            node.faults.unreadable_volumes = unreadable;
            found.into_iter().for_each(|volume| enter(node, volume, false));
        });
        let volumes = Volumes {
            settings,
            node: live,
            records: Mutex::new(records),
            availability: availability.into(),
            directories: KnownDirectories::load(state_dir).into(),
            complaints: Default::default(),
        };
        volumes.look_once().await;
        volumes.look_for_files_once().await;
        Ok(volumes)
    }

    /// Takes the disks as they are now, and forgets each unreadable record for which the servers have sent no volume.
    pub(crate) async fn repair(&self) -> Result<(), String> {
        let records = self.records.lock().await;
        self.node.now().faults.unreadable_volumes.iter().try_for_each(|id| records.remove(id))?;
        self.node.change_faults(|faults| faults.unreadable_volumes.clear());
        self.directories.lock().repair().map_err(|error| format!("{}: {error}", known_directories::FILE))?;
        let repaired = self.availability.lock().known_disks.repair();
        self.node.volumes_in_doubt.notify_one();
        repaired.map_err(|error| format!("{}: {error}", known_disks::FILE))
    }

    /// Creates, registers or updates a volume.
    pub(crate) async fn put(&self, volume: DynamicVolume) -> Result<(), String> {
        self.put_into(&*self.records.lock().await, volume).await
    }

    async fn put_into(&self, records: &Records, mut volume: DynamicVolume) -> Result<(), String> {
        admit(&self.node.now(), &volume)?;
        let is_reclaimed = std::mem::take(&mut volume.state) == RECLAIMED
            || self.node.now().faults.unreadable_volumes.contains(&volume.id);
        let known = self.node.now().dynamic_volumes.get(&volume.name).cloned();
        match volume.plugin_id.as_str() {
            MKDIR if let Some(Err(why)) = known.as_ref().map(exists) => {
                return Err(format!("volume {:?} is unavailable: {why}", volume.name));
            }
            // An empty directory in its place would let a database begin from nothing.
            MKDIR if is_reclaimed => exists(&volume)
                .map_err(|why| format!("volume {:?} is not on this machine: {why}", volume.name))?,
            "" => exists(&volume)?,
            MKDIR => mkdir::create(&self.settings.volumes_dir, &mut volume)?,
            _ => self.settings.create(&mut volume).await?,
        }
        if known.is_none() && !is_reclaimed {
            let failed = |error: std::io::Error| format!("{}: {error}", volume.host_path);
            // Another volume may have had this name. The first task notes the directory, unless a job has brought it.
            let noted = match for_tasks::look(volume.host_path.clone().into()).await {
                Ok((identity, _)) if !volume.job_id.is_empty() => {
                    self.directories.lock().trust(&volume.name, identity)
                }
                _ => self.directories.lock().forget(&volume.name),
            };
            noted.map_err(failed)?;
        }
        records.put(&volume)?;
        self.availability.lock().unrestored.remove(&volume.name);
        tracing::info!(volume = volume.name, path = volume.host_path, "host volume ready");
        self.node.change(|node| {
            node.faults.unreadable_volumes.remove(&volume.id);
            enter(node, volume, true);
        });
        Ok(())
    }

    /// Deletes a volume with its data, or forgets a registered one. `user` finds a running allocation that
    /// mounts the volume of a name.
    pub(crate) async fn delete(
        &self,
        id: &str,
        user: impl Fn(&str) -> Option<AllocId>,
    ) -> Result<(), String> {
        let records = self.records.lock().await;
        let before = self.node.now();
        if before.faults.unreadable_volumes.contains(id) {
            return Err(format!("the record of volume {id} is damaged; run `drover node repair` first"));
        }
        let Some(volume) = before.dynamic_volumes.values().find(|volume| volume.id == id) else {
            return Ok(());
        };
        // Withdraw the volume first, so that no task mounts it after the check for users.
        self.node.change(|node| drop(node.host_volumes.remove(&volume.name)));
        if let Err(error) = self.remove_data(volume, user).await {
            self.node
                .change(|node| enter(node, volume.clone(), before.host_volumes.contains_key(&volume.name)));
            return Err(error);
        }
        records.remove(id)?;
        // The next volume of this name does so too.
        let _ = self.directories.lock().forget(&volume.name);
        tracing::info!(volume = volume.name, "host volume deleted");
        self.node.change(|node| drop(node.dynamic_volumes.remove(&volume.name)));
        Ok(())
    }

    async fn remove_data(
        &self,
        volume: &DynamicVolume,
        user: impl Fn(&str) -> Option<AllocId>,
    ) -> Result<(), String> {
        if let Some(id) = user(&volume.name) {
            return Err(format!("volume {} in use by allocations: [{id}]", volume.id));
        }
        match volume.plugin_id.as_str() {
            "" => Ok(()),
            MKDIR => mkdir::delete(volume).await,
            _ => self.settings.delete(volume).await,
        }
    }
}

fn admit(node: &Node, volume: &DynamicVolume) -> Result<(), String> {
    if let Some(fault) = volume.faults().pop().or(volume.id.is_empty().then(|| "missing ID".to_owned())) {
        return Err(fault);
    }
    let name = &volume.name;
    let grows = node.dynamic_volumes.get(name).is_none_or(|old| encode(old).len() < encode(volume).len());
    if grows && encode(&(&node.dynamic_volumes, &node.host_volumes)).len() > VOLUMES_BYTES_MAX {
        let limit = VOLUMES_BYTES_MAX >> 20;
        return Err(format!("the definitions of this node's volumes have reached the limit of {limit} MiB"));
    }
    match node.dynamic_volumes.values().find(|old| old.id == volume.id) {
        Some(old) if old.name == *name => Ok(()),
        Some(_) => Err("the name of a volume cannot change".to_owned()),
        None if node.host_volumes.contains_key(name)
            || node.missing_volumes().any(|(other, _)| other == name) =>
        {
            Err(format!("node {} has a volume {name:?} already", node.name))
        }
        None if node.dynamic_volumes.len() >= VOLUMES_MAX => {
            Err(format!("a node can have at most {VOLUMES_MAX} volumes"))
        }
        None => Ok(()),
    }
}

fn exists(volume: &DynamicVolume) -> Result<(), String> {
    let path = &volume.host_path;
    if !path.starts_with('/') {
        return Err(format!("host path {path:?} is not absolute"));
    }
    std::fs::metadata(path).map(drop).map_err(|error| format!("host path {path}: {error}"))
}

fn enter(node: &mut Node, volume: DynamicVolume, usable: bool) {
    let name = volume.name.clone();
    if usable {
        node.host_volumes.insert(name.clone(), host_volume(&volume));
    }
    node.dynamic_volumes.insert(name, volume);
}

fn host_volume(volume: &DynamicVolume) -> HostVolume {
    HostVolume { name: volume.name.clone(), path: volume.host_path.clone(), read_only: false }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_names_cannot_make_a_node_too_large_to_register() {
        let volume = |number: usize| DynamicVolume {
            id: uuid::Uuid::from_u128(number as u128 + 1).to_string(),
            name: format!("{number:x<3500}"),
            ..DynamicVolume::default()
        };
        let mut node = Node::default();
        (0..200).for_each(|number| enter(&mut node, volume(number), true));
        assert_eq!(admit(&node, &volume(7)), Ok(()));
        assert!(admit(&node, &volume(200)).unwrap_err().contains("limit of 2 MiB"));
    }
}
