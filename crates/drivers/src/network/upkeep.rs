//! Repairs what CNI plugins have made for the tasks' networks, and reports what stands in the way of that.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use model::AllocId;
use model::node::faults::DOCKER_NETWORK;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, timeout};
use workdir::{AllocDir, Loaded, StateFile};

use super::operator_rules::{OF_DOCKER, OperatorRules};
use super::repair::{self, Attached, RepairError, Throttle};
use super::{BridgeNetwork, Networks};
use crate::cni::footprint::bridge_index;
use crate::cni::{self, configuration::Network};
use crate::firewall::Firewall;
use crate::firewall::changes::Changes;

/// The modes that depend on the engine's bridge.
const OF_ENGINE: [&str; 2] = ["bridge", DOCKER_NETWORK];
/// While a look waits for a slow plugin, no other allocation gets its network.
const LOCK_WAIT: Duration = Duration::from_secs(2);

/// An allocation with a network of its own.
pub struct Member {
    pub id: AllocId,
    pub root: AllocDir,
    pub mode: String,
}

#[derive(Clone, Default)]
pub struct Report {
    /// What is wrong and what to do about it, each without a final period.
    pub faults: BTreeSet<String>,
    /// The network modes in which a new allocation would not work.
    pub broken_modes: BTreeSet<String>,
    /// The texts of events.
    pub repairs: Vec<(AllocId, &'static str)>,
    /// The firewall is being changed: the operator's rules have come or gone, or others had to be put back.
    pub is_in_flux: bool,
}

impl Report {
    pub fn add(&mut self, modes: &[&str], text: impl Into<String>) {
        self.broken_modes.extend(modes.iter().map(|mode| (*mode).to_owned()));
        self.faults.insert(text.into());
    }
}

/// What the firewall has had. It is stored, so that a restart of the agent ends no fault.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Memory {
    boot: String,
    operator: OperatorRules,
}

pub struct Upkeep {
    networks: Networks,
    file: StateFile,
    memory: Memory,
    attached: Vec<Attached>,
    /// The networks that the node offers, by their modes.
    offered: BTreeMap<String, Option<Network>>,
    changes: Changes,
    firewall: Firewall,
    /// The firewall has to be read even if it has not changed.
    is_stale: bool,
    backoff: Throttle,
    failure: Option<RepairError>,
}

impl Upkeep {
    pub fn new(networks: Networks, state_dir: &Path) -> Self {
        use supervisor::process::{boot_id, container_life};
        let boot = format!("{} {}", boot_id().unwrap_or_default(), container_life().unwrap_or_default());
        let file = StateFile::new(state_dir, "firewall.json");
        let stored = match file.load::<Memory>() {
            Loaded::Found(memory) => Some(memory),
            Loaded::Missing => None,
            // The agent cannot report a rule that has vanished while it was not running.
            Loaded::Unreadable(damage) => {
                file.discard(&damage);
                None
            }
        };
        networks.shared.has_changed.store(true, Ordering::Relaxed);
        Upkeep {
            memory: stored
                .filter(|memory| memory.boot == boot)
                .unwrap_or(Memory { boot, ..Memory::default() }),
            networks,
            file,
            attached: Vec::new(),
            offered: BTreeMap::new(),
            changes: Changes::default(),
            firewall: Firewall::default(),
            is_stale: true,
            backoff: Throttle::default(),
            failure: None,
        }
    }

    /// `modes` are those that the node offers, and `devices` those of its addresses. `members` is called only after a change. `None` while plugins are busy.
    pub async fn look(
        &mut self,
        modes: &[&str],
        devices: &[&str],
        members: &(dyn Fn() -> Vec<Member> + Sync),
        may_repair: bool,
    ) -> Option<Report> {
        let (mut report, shared, before) =
            (Report::default(), Arc::clone(&self.networks.shared), self.memory.clone());
        let alone = timeout(LOCK_WAIT, shared.changing.write()).await.ok()?;
        if shared.has_changed.swap(false, Ordering::Relaxed) || self.is_damaged() {
            self.read_attachments(members());
        }
        self.read_firewall().await;
        repair::check_bridges(&mut self.attached);
        if may_repair && !self.is_stale && self.networks.cni.repairs {
            self.repair(&mut report).await;
        }
        drop(alone);
        self.check_forwarding(devices, &mut report).await;
        self.check_plugins(modes, &mut report);
        self.check_operator(&mut report);
        self.check_attached(&mut report);
        report.is_in_flux = self.memory != before || !report.repairs.is_empty();
        if self.memory != before {
            // It matters only until the next boot, and without it the next agent learns anew.
            let (file, memory) = (self.file.clone(), self.memory.clone());
            let _ = runtime::task::spawn_blocking(move || file.store(&memory)).await;
        }
        Some(report)
    }

    fn is_damaged(&self) -> bool {
        self.attached.iter().any(Attached::is_damaged)
    }

    fn read_attachments(&mut self, members: Vec<Member>) {
        let read = |member: Member| {
            let attachment = cni::noted(&member.root).filter(cni::Attachment::stands)?;
            self.networks.shared.plugins.lock().extend(attachment.network.programs().map(str::to_owned));
            Some(Attached { member, attachment, lacks_rules: false, lacks_bridge: false })
        };
        self.attached = members.into_iter().filter_map(read).collect();
        self.is_stale = true;
        self.offered.clear();
    }

    async fn read_firewall(&mut self) {
        let operator = &mut self.memory.operator;
        let matters =
            !self.attached.is_empty() || self.networks.has_engine() || !operator.vanished.is_empty();
        if !(matters && (self.changes.take().await || self.is_stale)) {
            return;
        }
        let read = repair::read_firewall(&self.attached).await;
        self.is_stale = read.is_err();
        // A machine whose networks need no rules may lack iptables.
        let Ok(firewall) = read else { return };
        repair::check_rules(&mut self.attached, &firewall, &self.networks.cni);
        operator.follow(&firewall, &self.networks.cni, self.attached.iter().any(|one| one.lacks_rules));
        self.firewall = firewall;
    }

    async fn repair(&mut self, report: &mut Report) {
        let (networks, events) = (&self.networks, &mut report.repairs);
        // The plugin `bridge` would turn forwarding on, which is the operator's to decide.
        let can_reconnect = |one: &Attached| {
            one.lacks_bridge && forwards() && networks.lost_plugin(&one.attachment.network).is_none()
        };
        let has_work = self.attached.iter().any(|one| one.lacks_rules || can_reconnect(one));
        if !has_work || self.memory.operator.forbid_repair() || !self.backoff.admits(Instant::now()) {
            return;
        }
        self.failure =
            repair::put_back_rules(&mut self.attached, &self.firewall, &networks.cni, events).await.err();
        if self.failure.is_none() {
            let loose = self.attached.iter_mut().filter(|one| can_reconnect(one)).collect();
            self.failure = repair::put_back_bridges(loose, &networks.cni, events).await.err();
        }
        self.is_stale = true;
    }

    async fn check_forwarding(&self, devices: &[&str], report: &mut Report) {
        // A network manager can turn it off for one device.
        let of_devices = devices.iter().map(|device| format!("net/ipv4/conf/{device}/forwarding"));
        let off = Vec::from_iter(of_devices.filter(|setting| !is_on(setting)));
        if forwards() && off.is_empty() {
            return;
        }
        let bridged = self.attached.iter().filter(|one| one.attachment.bridge().is_some());
        let mut routed: Vec<_> = bridged.map(|one| one.member.mode.as_str()).collect();
        if let Some(docker) = &self.networks.docker
            && let Ok(bridge) = docker.bridge(&BridgeNetwork::default()).await
            // The bridge of a rootless engine is in another namespace.
            && bridge.translates && bridge_index(&bridge.device).is_some()
        {
            routed.extend(OF_ENGINE);
        }
        if routed.is_empty() {
            return;
        }
        if !forwards() {
            return report
                .add(&routed, "The kernel forwards no packets. Run `sysctl -w net.ipv4.ip_forward=1`");
        }
        for setting in off {
            report.add(
                &[],
                format!("The kernel forwards no packets from one device. Run `sysctl -w {setting}=1`"),
            );
        }
    }

    fn check_plugins(&mut self, modes: &[&str], report: &mut Report) {
        for mode in modes.iter().filter(|mode| **mode != "bridge" || !self.networks.has_engine()) {
            let network =
                self.offered.entry((*mode).to_owned()).or_insert_with(|| self.networks.by_plugins(mode));
            if let Some(text) = network.as_ref().and_then(|network| self.networks.lost_plugin(network)) {
                report.add(&[mode], text);
                // The operator may also take the plugin out of the network's configuration.
                self.offered.remove(*mode);
            }
        }
    }

    fn check_operator(&self, report: &mut Report) {
        for chain in &self.memory.operator.vanished {
            let filtered = self.offered.iter().filter(|(_, network)| {
                network.iter().flat_map(Network::programs).any(|name| name == "firewall")
            });
            let modes = if chain == OF_DOCKER {
                OF_ENGINE.to_vec()
            } else {
                filtered.map(|(mode, _)| mode.as_str()).collect()
            };
            let text = format!(
                "Your rules in the firewall's chain {chain} have vanished. Add them again, or go on without them \
                 with `iptables -N {chain}; iptables -A {chain} -m comment --comment none`"
            );
            report.add(&modes, text);
        }
    }

    /// A new allocation gets all that it needs, so no mode is broken for this alone.
    fn check_attached(&self, report: &mut Report) {
        for one in self.attached.iter().filter(|one| one.is_damaged()) {
            let (mode, what) = (&one.member.mode, if one.lacks_rules { "firewall rules" } else { "bridge" });
            let why = match &self.failure {
                _ if report.broken_modes.contains(mode) => continue,
                _ if !self.networks.cni.repairs => {
                    "client.repair_networks is off. Replace them with `drover alloc stop`".to_owned()
                }
                Some(error) => {
                    format!("the repair has failed: {error}. Replace them with `drover alloc stop`")
                }
                None => {
                    "wait for the next repair. Find the program that keeps changing the network".to_owned()
                }
            };
            report.add(
                &[],
                format!("Allocations of the network mode {mode} have lost their {what}, and {why}"),
            );
        }
    }
}

fn forwards() -> bool {
    is_on("net/ipv4/ip_forward")
}

#[expect(clippy::disallowed_methods, reason = "the path is in /proc")]
fn is_on(setting: &str) -> bool {
    !std::fs::read(format!("/proc/sys/{setting}")).is_ok_and(|value| value.starts_with(b"0"))
}
