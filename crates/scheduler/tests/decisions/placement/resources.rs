//! Assignment of cores, devices and oversubscribed memory, and node preferences.

use model::id::NodeId;
use model::job::{RequestedDevice, Resources, Spread};
use model::node::{DeviceInstance, NodeDevice, NodeNetwork, NodeResources};
use model::node_pool::PoolScheduler;
use model::operator::SchedulerAlgorithm;
use model::{AllocatedResources, Job, Node, NodePool, Task, TaskGroup};
use scheduler::stack::{Choice, PlacementHints, Refused};
use state::{Command, Operation};
use test_cluster::Cluster;

use super::planning::{checked, choose, driver, run, run_plan};

pub(crate) fn node(cpu_shares: i64, memory_mb: i64) -> Node {
    let network = NodeNetwork {
        mode: "host".into(),
        ip: "10.0.0.1".into(),
        aliases: vec!["default".into()],
        ..NodeNetwork::default()
    };
    let resources = NodeResources {
        cpu_shares,
        cpu_cores: 4,
        memory_mb,
        disk_mb: 10_000,
        networks: vec![network],
        ..NodeResources::default()
    };
    Node {
        datacenter: "dc1".into(),
        node_pool: "default".into(),
        drivers: [("mock_driver".into(), driver())].into(),
        resources,
        ..Node::default()
    }
}

pub(crate) fn job(id: &str, count: i64, cpu: i64, memory_mb: i64) -> Job {
    let resources = Resources { cpu, memory_mb, ..Resources::default() };
    let task = Task { name: "t".into(), driver: "mock_driver".into(), resources, ..Task::default() };
    let group = TaskGroup { name: "g".into(), count, tasks: vec![task], ..TaskGroup::default() };
    Job {
        id: id.into(),
        namespace: "default".into(),
        datacenters: vec!["dc1".into()],
        node_pool: "default".into(),
        priority: 50,
        task_groups: vec![group].into(),
        ..Job::default()
    }
}

fn place(cluster: &mut Cluster, job: &Job, hints: &PlacementHints) -> Vec<Result<Choice, Refused>> {
    cluster.submit(job.clone());
    let job = cluster.state.job(&job.key()).unwrap();
    choose(cluster, job, job.task_groups[0].count as usize, hints).0
}

fn nodes(found: &[Result<Choice, Refused>]) -> Vec<NodeId> {
    found.iter().map(|choice| choice.as_ref().unwrap().node_id).collect()
}

#[test]
fn cores_are_chosen_and_count_as_cpu() {
    let mut cluster = checked();
    cluster.add_node(node(4000, 4000));
    let mut job = job("pinned", 3, 0, 10);
    job.task_groups[0].tasks[0].resources.cores = 2;
    let found = place(&mut cluster, &job, &PlacementHints::default());
    let cores: Vec<_> =
        found.iter().filter_map(|choice| Some(choice.as_ref().ok()?.given.cores["t"].clone())).collect();
    assert_eq!(cores, [[0, 1], [2, 3]]);
    assert_eq!(found[2], Err(Refused::Exhausted));
    let given = &found[0].as_ref().unwrap().given;
    assert_eq!(AllocatedResources::of_group(&job.task_groups[0], given).tasks["t"].cpu_shares, 2000);
}

#[test]
fn devices_are_given_by_their_ids() {
    let mut node = node(4000, 4000);
    let instances = ["x", "y"].map(|id| DeviceInstance { id: id.into(), healthy: true }).into();
    node.resources.devices = vec![NodeDevice { kind: "gpu".into(), instances, ..NodeDevice::default() }];
    let mut cluster = checked();
    cluster.add_node(node);
    let mut job = job("render", 3, 10, 10);
    let ask = RequestedDevice { name: "gpu".into(), count: Some(1), ..RequestedDevice::default() };
    job.task_groups[0].tasks[0].resources.devices = vec![ask].into();
    let eval = cluster.submit(job.clone());
    let decision = cluster.decide(&eval);
    let metric = decision.eval.failed_tg_allocs.get("g").unwrap();
    assert_eq!(metric.dimension_exhausted["devices: no devices match request"], 1);
    let mut ids: Vec<_> = decision
        .plan
        .placements
        .iter()
        .map(|placement| placement.given.devices["t"][0].device_ids[0].clone())
        .collect();
    ids.sort();
    assert_eq!(ids, ["x", "y"]);
    run_plan(&mut cluster, decision.plan, decision.eval);
}

#[test]
fn memory_oversubscription_needs_to_be_enabled() {
    let mut greedy = job("greedy", 1, 10, 100);
    greedy.task_groups[0].tasks[0].resources.memory_max_mb = 1000;
    let max = |cluster: &mut Cluster| {
        let found = place(cluster, &greedy, &PlacementHints::default());
        AllocatedResources::of_group(&greedy.task_groups[0], &found[0].as_ref().unwrap().given).tasks["t"]
            .memory_max_mb
    };
    let mut cluster = checked();
    cluster.add_node(node(1000, 500));
    assert_eq!(max(&mut cluster), 0);
    cluster.configure(|config| config.memory_oversubscription = true);
    assert_eq!(max(&mut cluster), 1000);
}

#[test]
fn pool_algorithm_overrides_the_clusters() {
    let mut cluster = checked();
    for _ in 0..2 {
        cluster.add_node(Node { node_pool: "own".into(), ..node(1000, 1000) });
    }
    let filler = Job { node_pool: "own".into(), ..job("filler", 1, 500, 500) };
    run(&mut cluster, &filler);
    let full = cluster.state.allocs().next().unwrap().node_id;
    let probe = Job { node_pool: "own".into(), ..job("probe", 1, 100, 100) };
    assert_eq!(nodes(&place(&mut cluster, &probe, &PlacementHints::default())), [full]);
    let scheduler = PoolScheduler { algorithm: Some(SchedulerAlgorithm::Spread), ..PoolScheduler::default() };
    let pool = NodePool { scheduler: Some(scheduler), ..NodePool::of_nodes("own") };
    cluster.apply(Command::Operate { operation: Operation::PutNodePool { pool: Box::new(pool) } });
    assert_ne!(nodes(&place(&mut cluster, &probe, &PlacementHints::default())), [full]);
}

#[test]
fn hints_prefer_and_avoid_nodes() {
    let mut cluster = checked();
    let (big, small) = (cluster.add_node(node(4000, 4000)), cluster.add_node(node(1000, 1000)));
    let probe = job("probe", 1, 500, 500);
    // Binpack fills the small one.
    assert_eq!(nodes(&place(&mut cluster, &probe, &PlacementHints::default())), [small]);
    let hints = PlacementHints { prefer: Some(big), ..PlacementHints::default() };
    assert_eq!(nodes(&place(&mut cluster, &probe, &hints)), [big]);
    let hints = PlacementHints { avoid: vec![small], ..PlacementHints::default() };
    assert_eq!(nodes(&place(&mut cluster, &probe, &hints)), [big]);
    let hints = PlacementHints { avoid: vec![big, small], ..PlacementHints::default() };
    assert_eq!(nodes(&place(&mut cluster, &probe, &hints)), [small], "somewhere it has to run");
    let hints = PlacementHints { only: Some(big), ..PlacementHints::default() };
    assert_eq!(nodes(&place(&mut cluster, &probe, &hints)), [big]);
}

#[test]
fn five_best_scores_are_reported_with_their_parts() {
    let mut cluster = checked();
    for rack in 0..8 {
        let mut node = node(1000 + 100 * rack, 4000);
        node.meta.insert("rack".into(), format!("r{rack}"));
        cluster.add_node(node);
    }
    let mut probe = job("probe", 4, 100, 100);
    probe.spreads = vec![Spread { attribute: "${meta.rack}".into(), ..Spread::default() }].into();
    cluster.submit(probe.clone());
    let probe = cluster.state.job(&probe.key()).unwrap();
    let (found, scores) = choose(&cluster, probe, 4, &PlacementHints::default());
    assert_eq!(scores.len(), 5);
    assert!(scores.is_sorted_by(|one, other| one.norm_score >= other.norm_score));
    let parts: Vec<&str> = scores[0].scores.keys().map(String::as_str).collect();
    let names =
        ["allocation-spread", "binpack", "job-anti-affinity", "node-affinity", "node-reschedule-penalty"];
    assert_eq!(parts, names);
    let mut racks = nodes(&found);
    racks.sort();
    racks.dedup();
    assert_eq!(racks.len(), 4, "each on a rack of its own");
}
