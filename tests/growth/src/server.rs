//! A server whose stages are metered: a cluster, its leader and one node that has room for everything.

use std::collections::BTreeMap;
use std::hint::black_box;

use controllers::heartbeat::HeartbeatTimes;
use controllers::leader::{Leader, Now, Settings, Verdict};
use controllers::volumes::Volumes;
use model::csi::{NodeInfo, PluginInfo, Volume};
use model::id::{NodeId, Seed};
use model::node::{DeviceInstance, DriverInfo, NodeDevice, NodeNetwork, NodeResources};
use model::{AllocUpdate, ClientStatus, FeatureLevel, Job, Node};
use state::{Command, Operation, Outcome, VolumeChange};
use test_cluster::{Cluster, Setup};
use uuid::Uuid;

use crate::meter::Meter;
use crate::subject::Played;

const NOW: Now = Now { ticks_ns: 0, wall_ns: 1 << 60 };
const NODE: NodeId = NodeId(Uuid::max());

pub(crate) struct Server<'a> {
    pub(crate) cluster: Cluster,
    pub(crate) meter: &'a mut Meter,
    leader: Leader,
    volumes: Volumes,
}

impl<'a> Server<'a> {
    pub(crate) fn new(meter: &'a mut Meter, devices: Vec<NodeDevice>) -> Self {
        let cluster = Cluster::new(Setup { start_ns: NOW.wall_ns, step_ns: 0, ..Setup::default() });
        let seed = Seed(Uuid::max());
        let heartbeats = HeartbeatTimes { ttl_ms: 1_000, grace_ms: 1_000, failover_ms: 1_000 };
        let leader = Leader::new(&cluster.state, Settings { heartbeats, follow_up_ns: 1, seed }, NOW);
        let mut server = Server { volumes: Volumes::new(&cluster.state), cluster, meter, leader };
        server.apply("node", Command::RegisterNode { node: Box::new(node(devices)), seed });
        server
    }

    /// Applies a command, and all that the leader does about it at once.
    pub(crate) fn submit(&mut self, command: Command) -> Played {
        if let Outcome::Refused(refusal) = self.apply("apply", command) {
            return Err(refusal.to_string());
        }
        while let Some(assignment) = self.leader.assign(&self.cluster.state, 1, |_| true, NOW) {
            let context = scheduler::Context { now_ns: NOW.wall_ns, seed: self.seed() };
            let draft = self.meter.stage("schedule", || assignment.draft(&self.cluster.state, &context));
            let step = self.meter.stage("check plan", || assignment.check(draft?, &self.cluster.state));
            let verdict = step.map(|step| Verdict::of(self.apply("apply plan", step.command), step.trimmed));
            self.leader.on_verdict(assignment, verdict.unwrap_or_else(|early| early), NOW);
        }
        let changes = self.meter.stage("lead", || self.volumes.take(&self.cluster.state, 0)).writes;
        self.apply(
            "attach",
            Command::Operate { operation: Operation::ChangeAttachments { tenure: 1, changes } },
        );
        Ok(())
    }

    /// The node reports this status for all of the job's allocations that have not ended.
    pub(crate) fn report(&mut self, job: &Job, client_status: ClientStatus) -> Played {
        self.meter.stage("grant", || black_box(self.cluster.state.volumes_for_agent(NODE)));
        let (key, healthy) = (job.key(), Some(client_status != ClientStatus::Failed));
        let updates = self.cluster.state.allocs_of_job(&key).filter(|alloc| alloc.occupies()).map(|alloc| {
            AllocUpdate {
                id: alloc.id,
                deployment_id: alloc.deployment_id,
                client_status,
                healthy,
                ..AllocUpdate::default()
            }
        });
        let updates: Vec<_> = updates.collect();
        self.meter.reported += updates.len();
        self.submit(Command::UpdateAllocs { node_id: NODE, updates, seed: self.seed() })?;
        self.meter.stage("tick", || self.leader.on_tick(&self.cluster.state, NOW));
        for order in self.leader.take_orders(&self.cluster.state, NOW) {
            self.apply("apply order", order.command);
            order.topic.into_iter().for_each(|topic| self.leader.on_done(topic, self.cluster.state.index()));
        }
        let Some(job) = self.cluster.state.job(&key) else { return Ok(()) };
        self.meter.stage("explain", || black_box(scheduler::explain::notices(&self.cluster.state, job)));
        self.meter
            .stage("explain groups", || black_box(scheduler::explain::explain(&self.cluster.state, job)));
        self.meter
            .stage("rebalance", || black_box(scheduler::rebalance::plan(&self.cluster.state, |_| true)));
        self.meter.stage("autoscale", || {
            black_box(controllers::autoscale::status(&self.cluster.state, job, true, 0))
        });
        Ok(())
    }

    /// Nodes that are down return one by one, while the log takes none of the leader's orders.
    pub(crate) fn hear_lost_nodes_again(&mut self, count: usize) -> Played {
        let ids: Vec<_> = (1..=count).map(|number| NodeId(Uuid::from_u128(number as u128))).collect();
        for &node_id in &ids {
            let seed = self.seed();
            let node = Box::new(Node { id: node_id, ..Node::default() });
            let status = model::NodeStatus::Down;
            self.apply("register", Command::RegisterNode { node, seed });
            self.apply(
                "lose",
                Command::SetNodeStatus { tenure: 1, node_id, status, event: Default::default(), seed },
            );
        }
        let orders: usize = self.meter.stage("take orders", || {
            let one_pass = |id: &NodeId| {
                self.leader.on_heard(*id, NOW);
                self.leader.take_orders(&self.cluster.state, NOW).len()
            };
            ids.iter().map(one_pass).sum()
        });
        if orders == count { Ok(()) } else { Err(format!("{orders} orders for {count} nodes")) }
    }

    /// Registers the volumes that the job names and the cluster lacks.
    pub(crate) fn provide_volumes(&mut self, job: &Job) -> Played {
        for claim in job.task_groups.iter().flat_map(|group| group.csi_claims(0)) {
            if self.cluster.state.csi_volume(&claim.key(&job.namespace)).is_none() {
                let (namespace, capabilities) = (job.namespace.clone(), vec![claim.capability()]);
                self.put_volume(Volume {
                    namespace,
                    id: claim.source,
                    plugin_id: "p".into(),
                    capabilities,
                    ..Volume::default()
                })?;
            }
        }
        Ok(())
    }

    pub(crate) fn put_volume(&mut self, volume: Volume) -> Played {
        let volume = Box::new(Volume { external_id: volume.id.clone(), ..volume });
        let change = VolumeChange::Put { volume, cas: 0, seed: self.seed() };
        self.submit(Command::Operate { operation: Operation::ChangeVolume { change } })
    }

    fn seed(&self) -> Seed {
        Seed(Seed(Uuid::nil()).uuid(self.cluster.state.index()))
    }

    fn apply(&mut self, stage: &str, command: Command) -> Outcome {
        // A server's readers hold the state before, so whatever a command changes is copied first.
        let _before = self.cluster.state.clone();
        let applied = self.meter.stage(stage, || self.cluster.commit(command));
        self.meter.stage("store", || {
            applied.dirty.iter().for_each(|key| drop(black_box(self.cluster.state.row(key))))
        });
        self.meter.stage("lead", || {
            self.leader.on_events(
                &self.cluster.state,
                applied.events.iter().map(|event| (applied.index, event)),
                NOW,
            );
            applied.events.iter().for_each(|event| self.volumes.note(&self.cluster.state, event));
        });
        applied.outcome
    }
}

/// A machine's devices do not grow with a job.
pub(crate) fn devices() -> Vec<NodeDevice> {
    let instances = (0..8).map(|id| DeviceInstance { id: id.to_string(), healthy: true }).collect();
    vec![NodeDevice {
        vendor: "v".into(),
        kind: "gpu".into(),
        name: "m".into(),
        instances,
        ..NodeDevice::default()
    }]
}

fn node(devices: Vec<NodeDevice>) -> Node {
    let attributes = [
        ("driver.raw_exec", "1"),
        ("drover.feature_level", &FeatureLevel::KNOWN.to_string()),
        ("nomad.service_discovery", "true"),
        ("nomad.version", "1.11.0"),
        ("plugins.secrets.plugin10001.version", "1"),
        ("vault.version", "1.0.0"),
    ];
    let network = NodeNetwork {
        mode: "host".into(),
        ip: "192.0.2.1".into(),
        aliases: vec!["default".into()],
        ..NodeNetwork::default()
    };
    let mounts = NodeInfo { id: "host".into(), ..NodeInfo::default() };
    Node {
        id: NODE,
        secret_hash: "hash".into(),
        datacenter: "dc10001".into(),
        node_pool: "default".into(),
        attributes: attributes.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect(),
        meta: BTreeMap::from([("rack".to_owned(), "r".to_owned())]),
        drivers: [(
            "raw_exec".to_owned(),
            DriverInfo { detected: true, healthy: true, ..Default::default() },
        )]
        .into(),
        csi_nodes: [("p".to_owned(), PluginInfo { healthy: true, node: Some(mounts), ..Default::default() })]
            .into(),
        resources: NodeResources {
            cpu_shares: 1 << 30,
            memory_mb: 1 << 30,
            disk_mb: 1 << 30,
            networks: vec![network],
            min_dynamic_port: 20_000,
            max_dynamic_port: 60_000,
            devices,
            ..NodeResources::default()
        },
        ..Node::default()
    }
}
