//! An instance whose agent is away gets the calls that no other can take, until it is stopped or replaced.

use catalog::routes::{Routes, Rules};
use model::mesh::Entrance;
use model::node::{DriverInfo, NodeEvent, NodeNetwork};
use model::service_registration::{CheckState, Details, Health};
use model::{
    AllocId, AllocUpdate, ClientStatus, JobKey, Node, NodeId, NodeStatus, ServiceRegistration, TaskRunState,
    TaskState,
};
use serde_json::{Value, json};
use state::Command;
use test_cluster::Cluster;

const NONE: [&str; 0] = [];

/// The job `db`, which is in the mesh and has the host `db.test`.
struct Site {
    cluster: Cluster,
}

fn job(id: &str, count: usize, disconnect: &Value) -> model::Job {
    let network = json!({"ReservedPorts": [{"Label": "sql", "Value": 5432}]});
    let task = json!({"Name": "t", "Driver": "exec"});
    let group = json!({"Name": "g", "Count": count, "Disconnect": disconnect, "Networks": [network], "Tasks": [task]});
    let job: api::job::Job = api::json::from_value(&json!({"ID": id, "TaskGroups": [group]})).unwrap();
    job.into_model().unwrap()
}

impl Site {
    fn with(addresses: &[&str], disconnect: &Value) -> (Site, Vec<NodeId>) {
        let mut site = Site { cluster: Cluster::default() };
        let nodes = Vec::from_iter(addresses.iter().map(|address| site.add_node(address)));
        site.cluster.register(job("db", addresses.len(), disconnect));
        for node in &nodes {
            site.report(*node, Health::Passing);
        }
        (site, nodes)
    }

    fn add_node(&mut self, ip: &str) -> NodeId {
        let mut node = Node { datacenter: "dc1".into(), node_pool: "default".into(), ..Node::default() };
        (node.resources.cpu_shares, node.resources.memory_mb, node.resources.disk_mb) = (9_000, 9_000, 9_000);
        let (mode, aliases) = ("host".into(), vec!["default".into()]);
        node.resources.networks = vec![NodeNetwork { mode, ip: ip.into(), aliases, ..Default::default() }];
        node.drivers
            .insert("exec".into(), DriverInfo { detected: true, healthy: true, ..DriverInfo::default() });
        let id = self.cluster.add_node(node);
        self.cluster.work();
        id
    }

    fn alloc_on(&self, node: NodeId) -> AllocId {
        self.cluster.state.allocs_of_node(node).find(|alloc| alloc.occupies()).unwrap().id
    }

    fn report(&mut self, node: NodeId, health: Health) {
        let id = self.alloc_on(node);
        let details = Details {
            checks: vec![CheckState { id: "check".into(), health, ..Default::default() }],
            entrance: Some(Box::new(Entrance::Native)),
            ..Default::default()
        };
        let service = ServiceRegistration {
            id: id.text(),
            service_name: "db".into(),
            tags: vec!["https=db.test".into()],
            address: catalog::node_address(self.cluster.state.node(node).unwrap()).into(),
            port: 5432,
            details: Some(details),
            ..Default::default()
        };
        let task = TaskState { state: TaskRunState::Running, started_at_ns: 1, ..Default::default() };
        self.cluster.report(AllocUpdate {
            id,
            client_status: ClientStatus::Running,
            task_states: [("t".into(), task)].into_iter().collect(),
            services: Some(vec![service]),
            ..Default::default()
        });
    }

    fn set_status(&mut self, node_id: NodeId, status: NodeStatus) {
        let (event, seed) = (NodeEvent::default(), self.cluster.seed());
        self.cluster.apply(Command::SetNodeStatus { tenure: 1, node_id, status, event, seed });
        self.cluster.work();
    }

    fn in_mesh(&self) -> Vec<&str> {
        let offered =
            catalog::mesh_instances_for(&self.cluster.state, catalog::Asker::default(), "db").into_iter();
        let called = offered.filter(|one| one.is_last_resort || one.instance.health() != Health::Critical);
        called.map(|one| one.instance.service.address.as_str()).collect()
    }

    fn in_ingress(&self) -> Vec<String> {
        let allowed = "default".parse().unwrap();
        let rules =
            Rules { allowed: &allowed, limit: 10, sees_namespace: &|_| true, logins: &|_, _| Ok(Vec::new()) };
        let routes = Routes::of(&self.cluster.state, &rules);
        let backends =
            routes.hosts.get("db.test").into_iter().flat_map(|host| host.routes[""].backends.iter());
        backends.map(|backend| backend.address.replace(":5432", "")).collect()
    }

    /// The mesh and the ingress must agree.
    #[track_caller]
    fn called(&self) -> Vec<&str> {
        assert_eq!(self.in_mesh(), self.in_ingress());
        self.in_mesh()
    }
}

/// No block, so that the allocation is lost; a stand-in for an unknown one; and no replacement at all.
fn disconnect_blocks() -> [Value; 3] {
    [Value::Null, json!({"LostAfter": 3_600_000_000_000_u64}), json!({"Replace": false})]
}

#[test]
fn the_only_instance_is_called_until_its_job_is_stopped() {
    for disconnect in disconnect_blocks() {
        let (mut site, nodes) = Site::with(&["10.0.0.1"], &disconnect);
        site.set_status(nodes[0], NodeStatus::Down);
        assert_eq!(site.called(), ["10.0.0.1"], "{disconnect}");
        site.cluster.submit(model::Job { stop: true, ..job("db", 1, &disconnect) });
        assert_eq!(site.called(), NONE, "{disconnect}");
    }
}

#[test]
fn it_gets_no_call_once_an_operator_has_stopped_it() {
    for disconnect in disconnect_blocks() {
        let (mut site, nodes) = Site::with(&["10.0.0.1"], &disconnect);
        let alloc = site.cluster.state.allocs_of_node(nodes[0]).next().unwrap().id;
        site.set_status(nodes[0], NodeStatus::Down);
        assert_eq!(catalog::intentions::lack_of_instances(&site.cluster.state, "db"), None, "{disconnect}");
        let stop = model::alloc::DesiredTransition { migrate: Some(true), ..Default::default() };
        site.cluster.apply(Command::TransitionAllocs { transitions: vec![(alloc, stop)], evals: Vec::new() });
        assert_eq!(site.called(), NONE, "{disconnect}");
    }
}

#[test]
fn it_gets_no_call_once_its_replacement_has_started_even_if_that_fails_its_check() {
    for disconnect in &disconnect_blocks()[..2] {
        let (mut site, nodes) = Site::with(&["10.0.0.1"], disconnect);
        site.set_status(nodes[0], NodeStatus::Down);
        let second = site.add_node("10.0.0.2");
        // A stand-in waits for the delay of the `reschedule` block.
        site.cluster.now_ns += 60_000_000_000;
        site.cluster.register(job("db", 1, disconnect));
        assert_eq!(site.called(), ["10.0.0.1"], "{disconnect}");
        site.report(second, Health::Critical);
        assert_eq!(site.called(), NONE, "{disconnect}");
    }
}

#[test]
fn a_silent_node_gets_no_call_while_another_instance_is_healthy() {
    for disconnect in disconnect_blocks() {
        let (mut site, nodes) = Site::with(&["10.0.0.1", "10.0.0.2"], &disconnect);
        site.set_status(nodes[0], NodeStatus::Down);
        assert_eq!(site.called(), ["10.0.0.2"], "{disconnect}");
        site.report(nodes[1], Health::Critical);
        assert_eq!(site.called(), ["10.0.0.1"], "{disconnect}");
    }
}

#[test]
fn one_that_had_failed_its_check_stays_out() {
    let (mut site, nodes) = Site::with(&["10.0.0.1"], &Value::Null);
    site.report(nodes[0], Health::Critical);
    site.set_status(nodes[0], NodeStatus::Down);
    assert_eq!(site.called(), NONE);
}

#[test]
fn a_lost_one_is_in_no_list_and_is_forgotten_when_its_node_returns() {
    let (mut site, nodes) = Site::with(&["10.0.0.1"], &Value::Null);
    site.set_status(nodes[0], NodeStatus::Down);
    assert_eq!(site.cluster.state.services().count(), 0);
    assert!(site.cluster.state.mesh_instances("db").is_empty());
    site.set_status(nodes[0], NodeStatus::Ready);
    site.set_status(nodes[0], NodeStatus::Down);
    assert_eq!(site.called(), NONE);
}

#[test]
fn visitors_do_not_reach_another_job_at_the_address_of_a_dead_machine() {
    let (mut site, nodes) = Site::with(&["10.0.0.1"], &json!({"Replace": false}));
    site.set_status(nodes[0], NodeStatus::Down);
    let successor = site.add_node("10.0.0.1");
    assert_eq!(site.in_ingress(), ["10.0.0.1"]);
    site.cluster.register(job("other", 1, &Value::Null));
    assert_eq!(
        site.cluster.state.alloc(site.alloc_on(successor)).unwrap().job_key(),
        JobKey::new("default", "other")
    );
    assert_eq!(site.in_ingress(), NONE);
}
