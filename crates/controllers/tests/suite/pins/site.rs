//! Two nodes with the same static volumes, and a job that has started on `a` and prefers `b`.

use controllers::drain::{Drainer, Drains};
use controllers::gc::{Ages, Thresholds, candidates};
use model::alloc::task_state::TaskState;
use model::id::{AllocId, JobKey, NodeId};
use model::job::{ReschedulePolicy, VolumeRequest};
use model::node::{DriverInfo, HostVolume, NodeEvent, NodeResources};
use model::{AllocUpdate, ClientStatus, DrainStrategy, FeatureLevel, Job, Node, NodeStatus, Task, TaskGroup};
use state::{Command, Operation};
use test_cluster::{Checks, Cluster, Setup};

const MINUTE_NS: i64 = 60_000_000_000;

pub(super) fn key() -> JobKey {
    JobKey::new("default", "db")
}

/// A protected group that writes the volume `data`.
pub(super) fn db(change: impl FnOnce(&mut TaskGroup)) -> Job {
    let mut group = TaskGroup {
        name: "g".into(),
        count: 1,
        protected: true,
        tasks: vec![Task { name: "t".into(), driver: "exec".into(), ..Task::default() }],
        reschedule_policy: Some(ReschedulePolicy { unlimited: true, ..ReschedulePolicy::default() }),
        ..TaskGroup::default()
    };
    let likes_b =
        serde_json::json!({"LTarget": "${node.datacenter}", "Operand": "=", "RTarget": "b", "Weight": 100});
    group.affinities.push(serde_json::from_value(likes_b).unwrap());
    group.volumes.insert(
        "v".into(),
        VolumeRequest { kind: "host".into(), source: "data".into(), ..VolumeRequest::default() },
    );
    change(&mut group);
    Job {
        namespace: "default".into(),
        id: "db".into(),
        node_pool: "default".into(),
        datacenters: vec!["*".to_owned()],
        task_groups: vec![group].into(),
        ..Job::default()
    }
}

/// A version that replaces the allocations.
pub(super) fn changed(mut job: Job) -> Job {
    job.meta.insert("release".into(), "2".into());
    job
}

fn id_of(node: &str) -> NodeId {
    NodeId(uuid::Uuid::from_bytes([node.as_bytes()[0]; 16]))
}

pub(super) struct Site {
    pub(super) cluster: Cluster,
}

impl Site {
    pub(super) fn with(job: Job) -> Site {
        Site::at_level(FeatureLevel::KNOWN, job)
    }

    pub(super) fn at_level(level: FeatureLevel, job: Job) -> Site {
        let mut site =
            Site { cluster: Cluster::new(Setup { level, checks: Checks::Invariants, ..Setup::default() }) };
        site.join("a");
        site.run(job);
        site.join("b");
        site
    }

    pub(super) fn join(&mut self, name: &str) {
        self.register_node(name, &["data", "data[0]", "other"]);
    }

    pub(super) fn register_node(&mut self, name: &str, volumes: &[&str]) {
        let memory_mb = if name == "a" { 1_000 } else { 2_000 };
        self.cluster.add_node(Node {
            id: id_of(name),
            name: name.into(),
            datacenter: name.into(),
            node_pool: "default".into(),
            drivers: [("exec".into(), DriverInfo { detected: true, healthy: true, ..DriverInfo::default() })]
                .into(),
            host_volumes: volumes.iter().map(|name| ((*name).to_owned(), HostVolume::default())).collect(),
            resources: NodeResources {
                cpu_shares: 1_000,
                memory_mb,
                disk_mb: 9_000,
                ..NodeResources::default()
            },
            ..Node::default()
        });
        // No leader is there to wake a blocked evaluation.
        if self.cluster.state.job(&key()).is_some() {
            let eval = self.cluster.eval(&db(|_| {})).into();
            self.apply(Command::EvaluateJob { eval });
        }
    }

    pub(super) fn lose(&mut self, node: &str) {
        let (node_id, event, seed) = (id_of(node), NodeEvent::default(), self.cluster.seed());
        self.apply(Command::SetNodeStatus { tenure: 1, node_id, status: NodeStatus::Down, event, seed });
    }

    pub(super) fn drain(&mut self, node: &str, drain: DrainStrategy) {
        let (node_id, drain, seed) = (id_of(node), Some(drain), self.cluster.seed());
        let (meta, accessor_id, mark_eligible) = Default::default();
        let operation = Operation::DrainNode { node_id, drain, mark_eligible, meta, accessor_id, seed };
        self.apply(Command::Operate { operation });
    }

    pub(super) fn run(&mut self, job: Job) {
        self.cluster.submit(job);
        self.settle();
    }

    pub(super) fn stop(&mut self, purge: bool) {
        let eval = self.cluster.eval(&db(|_| {})).into();
        self.apply(Command::DeregisterJob { job: key(), purge, eval, origin: None });
    }

    pub(super) fn report(&mut self, index: u64, client_status: ClientStatus) {
        self.cluster.report(AllocUpdate { id: self.alloc(index), client_status, ..AllocUpdate::default() });
        self.settle();
    }

    /// Deletes the first claim.
    pub(super) fn release(&mut self) {
        let seed = self.cluster.seed();
        let (node, claim) = self.cluster.state.claims().next().unwrap();
        for operation in self.cluster.state.release_of_claim(node, &claim, seed) {
            self.apply(Command::Operate { operation });
        }
    }

    /// Allocations, evaluations and then jobs and nodes go in rounds of their own.
    pub(super) fn collect(&mut self) {
        for _ in 0..3 {
            let what = candidates(&self.cluster.state, &Ages::at(self.cluster.now_ns), &Thresholds::now());
            self.apply(Command::Collect { tenure: 1, what });
        }
    }

    pub(super) fn apply(&mut self, command: Command) {
        self.cluster.apply(command);
        self.settle();
    }

    /// Lets the scheduler, the nodes and the drainer work for a few minutes.
    fn settle(&mut self) {
        for _ in 0..3 {
            self.cluster.work();
            let pending =
                self.cluster.state.allocs().filter(|alloc| alloc.client_status == ClientStatus::Pending);
            for id in pending.map(|alloc| alloc.id).collect::<Vec<_>>() {
                let task = TaskState { started_at_ns: self.cluster.now_ns, ..TaskState::default() };
                let (client_status, task_states) = (ClientStatus::Running, [("t".to_owned(), task)].into());
                self.cluster.report(AllocUpdate { id, client_status, task_states, ..AllocUpdate::default() });
            }
            let stopping = self.cluster.state.allocs().filter(|alloc| alloc.is_stopping());
            for id in stopping.map(|alloc| alloc.id).collect::<Vec<_>>() {
                self.cluster.report(AllocUpdate {
                    id,
                    client_status: ClientStatus::Complete,
                    ..AllocUpdate::default()
                });
            }
            self.cluster.now_ns += 6 * MINUTE_NS;
            let (seed, state) = (self.cluster.seed(), &self.cluster.state);
            let Drains { allocs, nodes, .. } = Drainer::new(state).decide(state, self.cluster.now_ns, 100);
            self.cluster.apply(Command::Operate {
                operation: Operation::AdvanceDrains { tenure: 1, allocs, nodes, seed, seen_index: None },
            });
        }
    }

    pub(super) fn alloc(&self, index: u64) -> AllocId {
        self.cluster
            .state
            .allocs()
            .find(|alloc| !alloc.terminal() && alloc.index() == Some(index))
            .unwrap()
            .id
    }

    /// The index and the node of each allocation that should run, as in `0a 1b`.
    pub(super) fn running(&self) -> String {
        let live = self.cluster.state.allocs().filter(|alloc| !alloc.terminal());
        listed(live.map(|alloc| format!("{}{}", alloc.index().unwrap(), alloc.node_name)).collect())
    }

    /// The same for each claim.
    pub(super) fn claims(&self) -> String {
        listed(
            self.cluster
                .state
                .claims()
                .map(|(node, claim)| {
                    format!("{}{}", claim.index(), self.cluster.state.node(node).unwrap().name)
                })
                .collect(),
        )
    }
}

fn listed(mut words: Vec<String>) -> String {
    sorting::SliceOrder::order(&mut words[..]);
    words.join(" ")
}
