//! Offers each host volume while its directory works. It never makes a directory, in which a task would start without
//! its data.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use model::Node;
use model::condition::ConditionKind;
use model::node::HostVolume;
use sorting::Inserted;

use super::known_disks::KnownDisks;
use super::{Volumes, enter, host_volume};
use crate::node::disk_probe::{Failure, Finding, Probes, Target, Usage};

/// The pause before a plugin that has failed is called again. It doubles up to the second.
const PLUGIN_PAUSES: (Duration, Duration) = (Duration::from_secs(5), Duration::from_secs(120));

pub(super) struct Availability {
    configured: BTreeMap<String, HostVolume>,
    /// The first error of each volume that its plugin has not restored since the agent's start.
    pub(super) unrestored: BTreeMap<String, String>,
    pub(super) known_disks: KnownDisks,
}

impl Availability {
    pub(super) fn new(configured: BTreeMap<String, HostVolume>, state_dir: &Path) -> Self {
        Availability { configured, unrestored: BTreeMap::new(), known_disks: KnownDisks::load(state_dir) }
    }

    fn all(&self, node: &Node) -> Vec<HostVolume> {
        self.configured.values().cloned().chain(node.dynamic_volumes.values().map(host_volume)).collect()
    }

    fn why_unavailable(&mut self, volume: &HostVolume, found: &Finding) -> Option<String> {
        let loss = self.known_disks.loss(Path::new(&volume.path), found);
        let of_plugin = self.unrestored.get(&volume.name).map(|error| format!("is not restored: {error}"));
        of_plugin.or(found.failure.map(|failure| failure.to_string())).or(loss.map(str::to_owned))
    }
}

impl Volumes {
    /// Replaces the volumes of the configuration, in one change of the node with `also`.
    pub(crate) fn configure(&self, mut volumes: BTreeMap<String, HostVolume>, also: impl FnOnce(&mut Node)) {
        let mut availability = self.availability.lock();
        self.node.change(|node| {
            also(node);
            for name in node.dynamic_volumes.keys().filter(|name| volumes.remove(*name).is_some()) {
                tracing::error!(
                    volume = name,
                    "a dynamic volume has the name of this host_volume, and stays"
                );
            }
            node.host_volumes.retain(|name, _| node.dynamic_volumes.contains_key(name));
            let missing = &mut node.faults.missing_volumes;
            missing.retain(|name, path| volumes.get(name).is_some_and(|volume| volume.path == *path));
            for volume in volumes.values() {
                let is_missing = node.faults.missing_volumes.contains_key(&volume.name);
                offer(node, volume.clone(), !is_missing);
            }
        });
        availability.configured = volumes;
        self.node.volumes_in_doubt.notify_one();
    }

    pub(crate) fn targets(&self) -> Vec<Target> {
        self.availability.lock().all(&self.node.now()).iter().map(target).collect()
    }

    pub(super) async fn look_once(&self) {
        let (mut probes, mut findings) = (Probes::default(), BTreeMap::new());
        for target in self.targets() {
            findings.insert(target.clone(), probes.look(&target).await);
        }
        self.follow(&findings);
    }

    /// Offers and withdraws volumes by what the probes have found.
    pub(crate) fn follow(&self, findings: &BTreeMap<Target, Finding>) {
        // A volume that is being deleted must not be offered again.
        let Ok(_unchanging) = self.records.try_lock() else { return };
        let mut availability = self.availability.lock();
        let (node, mut sentences, mut changes) = (self.node.now(), Vec::new(), Vec::new());
        for volume in availability.all(&node) {
            let Some(found) = findings.get(&target(&volume)) else { continue };
            let why = availability.why_unavailable(&volume, found);
            let HostVolume { name, path, .. } = &volume;
            let may_confirm =
                (found.is_empty || found.device.is_none()) && self.directories.lock().is_guarded(name);
            let remedy = if may_confirm { format!(". {}", self.confirmation(name)) } else { String::new() };
            sentences.extend(
                why.iter().map(|why| format!("The directory {path} of host volume {name:?} {why}{remedy}")),
            );
            // The next version of a job would leave a volume that is withdrawn, which is too much for a slow disk.
            if found.failure != Some(Failure::Hangs) && node.host_volumes.contains_key(name) != why.is_none()
            {
                changes.push((volume, why.is_none()));
            }
        }
        let complaints: BTreeSet<String> = self.complaints.lock().iter().map(ToString::to_string).inserted();
        sentences.extend(complaints);
        availability.known_disks.save(|dir| findings.keys().any(|(probed, _)| probed == dir));
        if !changes.is_empty() {
            self.node
                .change(|node| changes.into_iter().for_each(|(volume, usable)| offer(node, volume, usable)));
        }
        self.node.set_faults(ConditionKind::VolumeMissing, sentences);
    }

    /// Repeats the calls of plugins that have failed at the agent's start, until all have succeeded.
    pub(crate) async fn restore(&self) {
        let mut backoff = runtime::Backoff::new(PLUGIN_PAUSES.0, PLUGIN_PAUSES.1);
        loop {
            let names: Vec<_> = self.availability.lock().unrestored.keys().cloned().collect();
            if names.is_empty() {
                return;
            }
            tokio::time::sleep(backoff.next_ceiling()).await;
            for name in names {
                let _unchanging = self.records.lock().await;
                let is_due = self.availability.lock().unrestored.contains_key(&name);
                if let Some(mut volume) =
                    self.node.now().dynamic_volumes.get(&name).filter(|_| is_due).cloned()
                {
                    if self.settings.create(&mut volume).await.is_err() {
                        continue;
                    }
                    self.node.change(|node| enter(node, volume, false));
                }
                self.availability.lock().unrestored.remove(&name);
            }
            self.node.volumes_in_doubt.notify_one();
        }
    }
}

fn target(volume: &HostVolume) -> Target {
    (volume.path.clone().into(), if volume.read_only { Usage::Read } else { Usage::Lent })
}

fn offer(node: &mut Node, volume: HostVolume, usable: bool) {
    if usable {
        node.faults.missing_volumes.remove(&volume.name);
        node.host_volumes.insert(volume.name.clone(), volume);
        return;
    }
    node.host_volumes.remove(&volume.name);
    if !node.dynamic_volumes.contains_key(&volume.name) {
        node.faults.missing_volumes.insert(volume.name, volume.path);
    }
}
