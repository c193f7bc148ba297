//! The volumes that this node's allocations need, what the servers grant, and what is mounted.
//!
//! Callers only change these facts. One worker for each volume makes the calls that follow from them.

mod calls;
mod record;
mod release;
mod volume;
mod worker;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use model::csi::VolumeKey;
use model::csi::grant::NodeVolumes;
use model::takeover::Mounted;
use model::{AllocId, Allocation};
use parking_lot::Mutex;
use sorting::Inserted;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use workdir::CsiDirs;

use super::plugins::Plugins;
use record::{Record, Target};
pub(crate) use volume::Standing;
use volume::Volume;

pub(crate) struct Mounts {
    dirs: CsiDirs,
    plugins: Arc<Plugins>,
    boot_id: String,
    table: Mutex<Table>,
    changed: watch::Sender<()>,
    /// Wakes the workers. What one of them changes does not concern the others.
    asked: watch::Sender<()>,
    cancel: CancellationToken,
}

#[derive(Default)]
struct Table {
    volumes: BTreeMap<VolumeKey, Volume>,
    /// What the servers said last.
    told: Option<NodeVolumes>,
    /// Workers may run.
    resumed: bool,
}

impl Mounts {
    pub(super) fn open(dirs: CsiDirs, plugins: Arc<Plugins>, cancel: CancellationToken) -> Self {
        let (boot_id, mut table) = (supervisor::process::boot_id().unwrap_or_default(), Table::default());
        let records = record::read_all(&dirs).unwrap_or_else(|error| {
            tracing::error!(%error, "cannot read the records of mounts");
            Vec::new()
        });
        let points = if records.is_empty() { Vec::new() } else { workdir::mounts::points() };
        for mut record in records {
            record.compare(&boot_id, &points, &dirs.base(&record.plugin_id), None);
            table.volumes.insert(record.volume.clone(), Volume { record: Some(record), ..Volume::default() });
        }
        Mounts {
            dirs,
            plugins,
            boot_id,
            table: Mutex::new(table),
            changed: watch::Sender::new(()),
            asked: watch::Sender::new(()),
            cancel,
        }
    }

    /// Lets the workers begin. Call it once the stored allocations have said what they need.
    pub(crate) fn resume(self: &Arc<Self>) {
        self.change(|table| table.resumed = true);
    }

    pub(crate) fn changes(&self) -> watch::Receiver<()> {
        self.changed.subscribe()
    }

    /// Replaces what the servers have said.
    pub(crate) fn tell(self: &Arc<Self>, told: NodeVolumes) {
        if self.table.lock().told.as_ref() == Some(&told) {
            return;
        }
        self.change(|table| {
            for volume in table.volumes.values_mut() {
                (volume.verdicts, volume.releasing) = Default::default();
            }
            for grant in &told.grants {
                let volume = table.volumes.entry(grant.volume.clone()).or_default();
                volume.verdicts.insert((grant.alloc_id, grant.name.clone()), grant.verdict.clone());
            }
            for (key, attachment) in &told.releasing {
                table.volumes.entry(key.clone()).or_default().releasing.insert(*attachment);
            }
            table.told = Some(told);
        });
    }

    /// The allocation's volumes are to be mounted as soon as the servers grant them.
    pub(crate) fn want(self: &Arc<Self>, alloc: &Allocation) {
        self.change(|table| {
            for claim in alloc.csi_claims() {
                let volume = table.volumes.entry(claim.key(&alloc.namespace)).or_default();
                let user = volume.users.entry(alloc.id).or_default();
                user.blocks.entry(claim.request.read_only).or_insert_with(|| claim.name.to_owned());
            }
        });
    }

    /// The tasks of these allocations have been told to stop, so their plugins should stay a little longer.
    pub(crate) fn expect_ends(&self, is_stopping: impl Fn(AllocId) -> bool) {
        let mut table = self.table.lock();
        let users = table.volumes.values_mut().flat_map(|volume| &mut volume.users);
        users.filter(|(alloc, _)| is_stopping(**alloc)).for_each(|(_, user)| user.stopping = true);
    }

    /// The allocation's tasks have ended, and its volumes are to be unmounted.
    pub(crate) fn let_go(self: &Arc<Self>, alloc: AllocId) {
        self.change(|table| {
            for volume in table.volumes.values_mut() {
                if volume.is_held_by(alloc) || volume.users.contains_key(&alloc) {
                    volume.users.entry(alloc).or_default().ended = true;
                }
            }
        });
    }

    /// Like [`Self::let_go`], and waits until the unmounts are done. Returns false if the agent ends first.
    pub(crate) async fn unmount(self: &Arc<Self>, alloc: AllocId) -> bool {
        let mut changes = self.changes();
        self.let_go(alloc);
        while self.holders().contains(&alloc) {
            if self.cancel.run_until_cancelled(changes.changed()).await.is_none() {
                return false;
            }
        }
        true
    }

    /// The allocations for which an unmount may be owed.
    pub(crate) fn holders(&self) -> Vec<AllocId> {
        let table = self.table.lock();
        let records = table.volumes.values().filter_map(|volume| volume.record.as_ref());
        records.flat_map(|record| &record.holders).copied().collect()
    }

    /// The volumes that may be mounted.
    pub(crate) fn mounted(&self) -> Vec<Mounted> {
        let table = self.table.lock();
        let records = table.volumes.values().filter_map(|volume| volume.record.clone());
        let mounted =
            |Record { volume, external_id, attachment, capability, attached_read_only, holders, .. }| {
                Mounted { volume, external_id, attachment, capability, attached_read_only, holders }
            };
        records.map(mounted).collect()
    }

    /// The most urgent among those of the allocation's volumes.
    pub(crate) fn standing(&self, alloc: &Allocation) -> Standing {
        let keys: BTreeSet<_> = alloc.csi_claims().map(|claim| claim.key(&alloc.namespace)).inserted();
        let table = self.table.lock();
        let each = keys.iter().filter_map(|key| Some(table.volumes.get(key)?.standing(&key.id, alloc.id)));
        each.max_by_key(Standing::urgency).unwrap_or_default()
    }

    /// Where a volume is published for an allocation, as a path of the machine.
    pub(crate) fn path(&self, key: &VolumeKey, alloc: AllocId, read_only: bool) -> Option<PathBuf> {
        let (table, target) = (self.table.lock(), Target { alloc, read_only });
        let record = table.volumes.get(key)?.record.as_ref().filter(|record| record.is_published(target))?;
        Some(self.dirs.base(&record.plugin_id).join(record.target_path(target)))
    }

    /// Looks whether the allocation's mounts are still there. A task would otherwise write to the directory beneath.
    pub(crate) fn verify(self: &Arc<Self>, alloc: AllocId) {
        let points = workdir::mounts::points();
        self.change(|table| {
            let records = table.volumes.values_mut().filter_map(|volume| volume.record.as_mut());
            for record in records.filter(|record| record.targets.contains_key(&alloc)) {
                record.compare(&self.boot_id, &points, &self.dirs.base(&record.plugin_id), Some(alloc));
            }
        });
    }

    /// True while the plugin has to unmount a volume for an allocation, other than `except`, that is stopping.
    pub(crate) fn awaits_unmounts(&self, plugin: &str, except: AllocId) -> bool {
        let table = self.table.lock();
        let is_own =
            |volume: &&Volume| volume.record.as_ref().is_some_and(|record| record.plugin_id == plugin);
        table.volumes.values().filter(is_own).any(|volume| {
            let mut leaving = volume.users.iter().filter(|(_, user)| user.stopping || user.ended);
            leaving.any(|(alloc, _)| *alloc != except && volume.is_held_by(*alloc))
        })
    }

    /// Changes the table, drops what has served its purpose, and wakes all that wait.
    fn change<T>(self: &Arc<Self>, change: impl FnOnce(&mut Table) -> T) -> T {
        let mut table = self.table.lock();
        let (result, resumed) = (change(&mut table), table.resumed);
        table.volumes.retain(|key, volume| self.settle(key, volume, resumed));
        drop(table);
        self.asked.send_replace(());
        self.changed.send_replace(());
        result
    }

    /// Like [`Self::change`], for the worker of one volume.
    fn change_own(self: &Arc<Self>, key: &VolumeKey, change: impl FnOnce(&mut Volume)) {
        let mut table = self.table.lock();
        if let Some(volume) = table.volumes.get_mut(key) {
            change(volume);
            if !self.settle(key, volume, true) {
                table.volumes.remove(key);
            }
        }
        drop(table);
        self.changed.send_replace(());
    }

    /// Forgets the users that are through, and starts a worker if one is needed. False if nothing is left to keep.
    fn settle(self: &Arc<Self>, key: &VolumeKey, volume: &mut Volume, resumed: bool) -> bool {
        let holders = volume.record.as_ref().map(|record| &record.holders);
        volume.users.retain(|alloc, user| !user.ended || holders.is_some_and(|all| all.contains(alloc)));
        if resumed && !volume.has_worker && !volume.is_unused() {
            volume.has_worker = true;
            let working = worker::run(Arc::clone(self), key.clone());
            runtime::task::spawn(
                self.cancel.clone().run_until_cancelled_owned(runtime::task::vital("volume-mounts", working)),
            );
        }
        volume.has_worker
            || !volume.is_unused()
            || !volume.verdicts.is_empty()
            || !volume.releasing.is_empty()
    }
}
