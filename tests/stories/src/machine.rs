//! A modelled machine with its client agent: it follows the servers' list of allocations and reports what changes.

use std::collections::BTreeMap;

use model::node::{DriverInfo, DynamicVolume, HostVolume, NodeNetwork, NodeResources};
use model::{AllocId, ClientStatus, DesiredStatus, Node, NodeId};
use state::Command;

use crate::identity::{Agent, Rival};
use crate::job::number;
use crate::process::Process;
use crate::world::World;

/// The name of the host volume that a node with the word `disk` has.
pub(crate) const HOST_VOLUME: &str = "disk";

pub(crate) struct Machine {
    pub(crate) id: NodeId,
    pub(crate) node: Node,
    /// Since when it has had no contact with the servers, ns. Its tasks go on.
    pub(crate) silent_since_ns: Option<i64>,
    /// When it was last out of contact, or unknown to the servers, ns.
    pub(crate) last_away_ns: i64,
    pub(crate) dead: bool,
    /// The index of the allocations when the agent last read its list.
    followed_index: u64,
    pub(crate) processes: BTreeMap<AllocId, Process>,
    /// Those whose end it has reported. It keeps them for as long as the servers list them.
    pub(crate) ended: BTreeMap<AllocId, Process>,
    /// The node has changed or a backup was restored, and the agent has not registered since.
    pub(crate) has_changed: bool,
    pub(crate) agent: Agent,
    /// The other machines that have this node's id, and do not hold it.
    pub(crate) copies: Vec<Rival>,
}

impl Machine {
    pub(crate) fn new<'a>(id: NodeId, name: &str, words: impl Iterator<Item = &'a str>) -> Self {
        let driver = DriverInfo { detected: true, healthy: true, ..DriverInfo::default() };
        let mut node = Node {
            id,
            name: name.into(),
            datacenter: "dc1".into(),
            node_pool: "default".into(),
            drivers: [("raw_exec".to_owned(), driver)].into(),
            resources: NodeResources {
                cpu_shares: 1_000,
                memory_mb: 1_000,
                disk_mb: 1_000,
                ..Default::default()
            },
            meta: [("rack".to_owned(), name.to_owned())].into(),
            ..Node::default()
        };
        for word in words {
            match word.split_once('=').unwrap_or((word, "")) {
                ("cpu", mhz) => node.resources.cpu_shares = number(mhz),
                ("rack", rack) => drop(node.meta.insert("rack".into(), rack.into())),
                ("ports", _) => {
                    let (mode, ip, aliases) = ("host".into(), "192.0.2.1".into(), vec!["default".into()]);
                    node.resources.networks.push(NodeNetwork { mode, ip, aliases, ..NodeNetwork::default() });
                    (node.resources.min_dynamic_port, node.resources.max_dynamic_port) = (20_000, 21_000);
                }
                ("elsewhere", _) => node.datacenter = "dc2".into(),
                ("disk", kind) => add_host_volume(&mut node, kind == "dynamic"),
                ("csi", _) => crate::storage::install_plugin(&mut node),
                (other, _) => panic!("no word of a node: {other}"),
            }
        }
        node.attributes.insert("drover.feature_level".into(), model::FeatureLevel::KNOWN.to_string());
        let processes = BTreeMap::new();
        Machine {
            id,
            node,
            silent_since_ns: None,
            last_away_ns: 0,
            dead: false,
            followed_index: 0,
            processes,
            ended: BTreeMap::new(),
            has_changed: false,
            agent: Agent::new(id.0),
            copies: Vec::new(),
        }
    }

    pub(crate) fn enter_epoch(&mut self) {
        (self.followed_index, self.has_changed) = (0, true);
    }

    pub(crate) fn connected(&self) -> bool {
        self.silent_since_ns.is_none()
    }
}

impl World {
    pub(crate) fn register_machine(&mut self, at: usize) {
        let holder = Some(Box::new(self.holder_entry(at)));
        let (node, seed) = (Box::new(Node { holder, ..self.machines[at].node.clone() }), self.seed());
        self.apply(Command::RegisterNode { node, seed });
    }

    /// One second of a machine.
    pub(crate) fn run_machine(&mut self, at: usize) {
        self.try_copies(at);
        let known = self.state.node(self.machines[at].id).is_some();
        let connected = self.machines[at].connected();
        if !known || !connected {
            self.machines[at].last_away_ns = self.now_ns;
        }
        if connected && (std::mem::take(&mut self.machines[at].has_changed) || !known) {
            self.register_machine(at);
        }
        let connected = connected && self.send_inventory(at);
        if connected {
            self.follow_servers(at);
        }
        self.bring_volumes(at);
        let unmounted = self.mount_volumes(at, connected);
        let lack_files = self.set_up_files(at);
        let Machine { processes, node, silent_since_ns, .. } = &mut self.machines[at];
        let busy: Vec<AllocId> =
            processes.iter().filter(|(_, process)| !process.ended()).map(|(id, _)| *id).collect();
        // Without its driver, the agent neither starts, ends nor sees a task. Its checks and deadlines go on.
        let has_driver = node.driver_healthy("raw_exec");
        for process in processes.values_mut().filter(|process| !process.ended()) {
            if !has_driver {
                process.take_turn(self.now_ns, &node.name, false);
                process.judge(self.now_ns, &node.name);
                continue;
            }
            let lacks_secret = self.accidents.lost_secrets.contains(&process.alloc.job_id);
            process.suffer(self.now_ns, lacks_secret);
            let waits = unmounted.contains(&process.alloc.id)
                || lack_files.contains(&process.alloc.id)
                || lacks_secret
                || node.holds_back(&process.alloc)
                || self.accidents.jammed.contains(&node.name)
                || node.faults.cannot_write().is_some()
                || busy.contains(&process.alloc.previous_allocation)
                || process.alloc.preempted_allocations.iter().any(|id| busy.contains(id));
            if let Some(secret) = self.outside.secrets.get(&process.alloc.job_id).filter(|_| connected) {
                process.render(*secret);
            }
            process.take_turn(self.now_ns, &node.name, true);
            process.run(self.now_ns, waits, *silent_since_ns, &mut self.flaked);
            process.judge(self.now_ns, &node.name);
        }
        for process in processes.values_mut() {
            process.is_end_withheld = node.withholds_end(&process.alloc);
        }
        self.write_files(at);
        let news = self.machines[at].processes.values().any(Process::has_news);
        if connected && news && !self.is_late() {
            let Machine { id, processes, node, .. } = &mut self.machines[at];
            let changed = processes.values_mut().filter(|process| process.has_news());
            let updates: Vec<_> = changed
                .map(|process| process.report(self.now_ns, &node.name))
                .map(|update| as_the_leader_takes(update, node, self.now_ns))
                .collect();
            let (node_id, seed) = (*id, self.seed());
            self.checker.before_reports(&updates);
            self.apply(Command::UpdateAllocs { node_id, updates, seed });
        }
    }

    fn follow_servers(&mut self, at: usize) {
        let machine = &mut self.machines[at];
        let index = self.state.table_index(state::Table::Allocs);
        let followed_index = std::mem::replace(&mut machine.followed_index, index);
        if followed_index == index {
            return;
        }
        machine.ended.retain(|id, process| {
            self.state.alloc(*id).map(|alloc| process.hear(alloc, followed_index == 0)).is_some()
        });
        machine.processes.values_mut().for_each(|process| process.listed = false);
        for alloc in self.state.allocs_for_agent(machine.id) {
            if alloc.client_status.terminal() && !machine.processes.contains_key(&alloc.id) {
                continue;
            }
            let process = machine.processes.entry(alloc.id).or_insert_with(|| Process::new(alloc.clone()));
            process.listed = true;
            process.hear(alloc, followed_index == 0);
        }
        for process in machine.processes.values_mut() {
            // A clone learns that the work has ended on the other machine.
            let is_over =
                matches!(process.alloc.client_status, ClientStatus::Complete | ClientStatus::Failed);
            if !process.listed || is_over || process.alloc.desired_status != DesiredStatus::Run {
                process.stop(self.now_ns);
            }
        }
        let over = machine
            .processes
            .extract_if(.., |_, process| process.ended() && !(process.listed && process.unreported));
        machine.ended.extend(over.filter(|(_, process)| process.listed));
    }
}

fn add_host_volume(node: &mut Node, is_dynamic: bool) {
    let name = HOST_VOLUME.to_owned();
    node.host_volumes.insert(name.clone(), HostVolume { name: name.clone(), ..HostVolume::default() });
    if is_dynamic {
        let mut volume = DynamicVolume {
            id: node.id.text(),
            name: name.clone(),
            namespace: "default".into(),
            ..DynamicVolume::default()
        };
        volume.fill();
        node.dynamic_volumes.insert(name, volume);
    }
}

/// An agent counts in the servers' time. Here one whose clock is ahead fails to, and the leader has to correct that.
fn as_the_leader_takes(mut update: model::AllocUpdate, node: &Node, now_ns: i64) -> model::AllocUpdate {
    let ahead_ns = node.faults.clock_skew_seconds * crate::SECOND_NS;
    if ahead_ns > 0 {
        update.modify_time_ns += ahead_ns;
        for task in update.task_states.values_mut() {
            let own = [&mut task.started_at_ns, &mut task.last_restart_ns, &mut task.finished_at_ns];
            let times = task.events.iter_mut().map(|event| &mut event.time_ns).chain(own);
            times.filter(|time_ns| **time_ns != 0).for_each(|time_ns| *time_ns += ahead_ns);
        }
        update.limit_times(now_ns);
    }
    update
}
