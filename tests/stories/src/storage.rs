//! CSI volumes in stories: a modelled storage provider, the agents' mounts, and the steps that concern them.
//!
//! | step | what happens |
//! |---|---|
//! | `volume ID MODE` | A volume is registered. A job names it with `volume=ID:MODE`, or `reads=ID:MODE`. |
//! | `break CALL`, `mend CALL` | `attach`, `detach`, `mount`, `unmount` or `answer` fails from now on, or works again. With `answer`, a controller's call takes effect and reports a failure. With `refuse`, an attach fails for good. With `delay`, a call may take any time. |
//! | `controller down`, `controller up` | The controller's health changes. |
//! | `delete ID` | A user deletes a volume, if the servers allow it. |

mod check;
mod errands;
mod mounts;

use std::collections::{BTreeMap, BTreeSet};

use controllers::volumes::Volumes;
use model::csi::grant::NodeVolumes;
use model::csi::{ControllerInfo, NodeInfo, PluginInfo, Volume, VolumeKey};
use model::node::volume::VolumeCapability;
use model::takeover::Mounted;
use model::{AllocId, Node, NodeId};
use state::{Command, Operation, Outcome, VolumeChange};

use crate::world::World;
use errands::UnderWay;

const PLUGIN: &str = "disks";

#[derive(Default)]
pub(crate) struct Storage {
    /// The leader's controller.
    pub(crate) volumes: Volumes,
    under_way: Vec<UnderWay>,
    /// The volumes that the provider has, with the machines that they are attached to.
    disks: BTreeMap<String, BTreeSet<NodeId>>,
    /// The volumes that were last attached to a machine for reading only.
    read_only: BTreeSet<(String, NodeId)>,
    /// The index of the last call about each volume that the controller's agent has passed on.
    last_call: BTreeMap<String, u64>,
    /// Machine, volume and allocation, with the attachment and whether it writes.
    mounts: BTreeMap<(NodeId, String, AllocId), (u64, bool)>,
    /// What each agent has noted of its last mount of each volume.
    records: BTreeMap<(NodeId, String), Mounted>,
    /// What each agent was told last.
    told: BTreeMap<NodeId, NodeVolumes>,
    broken: BTreeSet<String>,
}

impl Storage {
    pub(crate) fn mounted_on(&self, node: NodeId) -> Vec<Mounted> {
        let mut mounted = BTreeMap::new();
        for (_, id, alloc) in self.mounts.keys().filter(|(at, ..)| *at == node) {
            mounted
                .entry(id)
                .or_insert_with(|| self.records[&(node, id.clone())].clone())
                .holders
                .insert(*alloc);
        }
        mounted.into_values().collect()
    }

    /// A restore ends all sessions, and the calls on them.
    pub(crate) fn enter_epoch(&mut self) {
        self.under_way.clear();
        self.last_call.clear();
    }
}

/// Lets a node report the node plugin.
pub(crate) fn install_plugin(node: &mut Node) {
    let info = NodeInfo { id: node.id.text(), ..NodeInfo::default() };
    node.csi_nodes
        .insert(PLUGIN.to_owned(), PluginInfo { healthy: true, node: Some(info), ..PluginInfo::default() });
}

impl World {
    pub(crate) fn change_storage(&mut self, verb: &str, name: &str, mode: &str) {
        match verb {
            "break" => drop(self.storage.broken.insert(name.to_owned())),
            "mend" => drop(self.storage.broken.remove(name)),
            "controller" => self.set_controller(name == "up"),
            "volume" => self.register_volume(name, mode),
            _ => self.delete_volume(name),
        }
        let mut controllers = self.machines.iter().flat_map(|machine| machine.node.csi_controllers.values());
        self.accidents.plugin_fails =
            !self.storage.broken.is_empty() || controllers.any(|info| !info.healthy);
    }

    pub(crate) fn mend_storage(&mut self) {
        self.storage.broken.clear();
        if !self.storage.disks.is_empty() {
            self.step("controller up");
        }
    }

    /// After a restore, the plugin says where its volumes are attached.
    fn list_attachments(&mut self) {
        let state = &self.state;
        if state.awaits_nodes() || state.knows_attachments(PLUGIN) || state.controller_of(PLUGIN).is_err() {
            return;
        }
        // An operator detaches a volume that no job uses, and one on a machine that is no node.
        let has_volume = |job: &model::Job| job.task_groups[0].csi_claims(0).next().is_some();
        let is_wanted = |job: &model::Job| !job.stop && job.task_groups[0].count > 0;
        let is_used = state.jobs().any(|(_, job, _)| is_wanted(job) && has_volume(job))
            || state.allocs().any(|alloc| has_volume(&alloc.job));
        let mut attached = Vec::new();
        for (id, nodes) in &mut self.storage.disks {
            nodes.retain(|node| is_used && state.node(*node).is_some());
            attached.extend(nodes.iter().map(|node| (id.clone(), node.text())));
        }
        let operation =
            Operation::CompareAttachments { tenure: state.tenure(), plugin_id: PLUGIN.into(), attached };
        self.apply(Command::Operate { operation });
    }

    /// The controller runs on a machine of its own, in a datacenter that no job uses.
    fn set_controller(&mut self, healthy: bool) {
        if self.machines.iter().all(|machine| machine.node.name != "controller") {
            self.step("node controller elsewhere");
        }
        let Some(at) = self.machines.iter().position(|machine| machine.node.name == "controller") else {
            return;
        };
        let controller =
            Some(ControllerInfo { attach: true, read_only_attach: true, ..ControllerInfo::default() });
        let info = PluginInfo { healthy, controller, requires_controller: true, ..PluginInfo::default() };
        self.machines[at].node.csi_controllers.insert(PLUGIN.to_owned(), info);
        self.register_machine(at);
    }

    fn register_volume(&mut self, id: &str, mode: &str) {
        let (namespace, plugin_id) = ("default".to_owned(), PLUGIN.to_owned());
        let capabilities =
            vec![VolumeCapability { access_mode: mode.into(), attachment_mode: "file-system".into() }];
        let (id, external_id, attaches) = (id.to_owned(), id.to_owned(), Some(true));
        self.storage.disks.entry(id.clone()).or_default();
        let volume =
            Volume { namespace, id, plugin_id, external_id, capabilities, attaches, ..Volume::default() };
        let change = VolumeChange::Put { volume: Box::new(volume), cas: 0, seed: self.seed() };
        self.apply(Command::Operate { operation: Operation::ChangeVolume { change } });
    }

    fn delete_volume(&mut self, id: &str) {
        let key = VolumeKey::new("default", id);
        let change = VolumeChange::SetDeleting { key: key.clone(), deleting: true };
        if let Outcome::Refused(_) =
            self.apply(Command::Operate { operation: Operation::ChangeVolume { change } })
        {
            return;
        }
        // The leader goes on while the plugin works.
        self.lead();
        if self.storage.disks.remove(id).is_some_and(|attached| !attached.is_empty()) {
            self.checker.broken("VolumeDataStays", "a volume is deleted while it is attached", id.to_owned());
        }
        let change = VolumeChange::Remove { key, force: false };
        self.apply(Command::Operate { operation: Operation::ChangeVolume { change } });
    }
}
