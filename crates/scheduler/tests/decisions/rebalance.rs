//! The moves that `operator rebalance` lists.

use model::{AllocUpdate, ClientStatus, Node, NodeId};
use serde_json::{Value, json};
use state::{Command, Seed};
use test_cluster::Cluster;

use crate::fixtures::{job, one_node};

fn node(rack: &str) -> Node {
    let mut node = Node { name: rack.into(), ..one_node() };
    node.meta.insert("rack".into(), rack.into());
    node
}

/// Runs a service without deployments. `more` has further fields of its group.
fn run(cluster: &mut Cluster, id: &str, count: i64, cpu: i64, more: &Value) {
    let task = json!({"Name": "t", "Driver": "raw_exec", "Resources": {"CPU": cpu, "MemoryMB": 10}});
    let mut group = json!({"Name": "g", "Count": count, "Update": {"MaxParallel": 0}, "Tasks": [task]});
    group.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    cluster.register(job(&json!({"ID": id, "TaskGroups": [group]})).unwrap());
    cluster.settle();
}

fn relabel(cluster: &mut Cluster, id: NodeId, rack: &str) {
    let (node, seed) = (Node { id, secret_hash: "hash".into(), ..node(rack) }.into(), Seed(cluster.mint()));
    cluster.apply(Command::RegisterNode { node, seed });
}

/// Each move as `JOB to NODE`, and the sentences about groups that stay.
fn listed(cluster: &Cluster) -> (Vec<String>, Vec<String>) {
    let plan = scheduler::rebalance::plan(&cluster.state, |_| true);
    let name = |node| &cluster.state.node(node).unwrap().name;
    (
        plan.moves
            .iter()
            .map(|planned| format!("{} to {}", planned.alloc.job_id, name(planned.to)))
            .collect(),
        plan.skipped,
    )
}

fn rack_is(rack: &str) -> Value {
    json!([{"LTarget": "${meta.rack}", "Operand": "=", "RTarget": rack}])
}

#[test]
fn a_spread_takes_the_fewest_moves() {
    let targets = json!([{"Value": "b", "Percent": 70}]);
    for (targets, to_b, to_c) in [(Value::Null, 3, 3), (targets, 7, 0)] {
        let mut cluster = Cluster::default();
        cluster.add_node(node("a"));
        run(
            &mut cluster,
            "web",
            10,
            100,
            &json!({"Spreads": [{"Attribute": "${meta.rack}", "SpreadTarget": targets}]}),
        );
        assert_eq!(listed(&cluster), (vec![], vec![]));
        cluster.add_node(node("b"));
        cluster.add_node(node("c"));
        let (mut moves, _) = listed(&cluster);
        moves.sort();
        assert_eq!(moves, [vec!["web to b"; to_b], vec!["web to c"; to_c]].concat());
    }
}

#[test]
fn a_broken_constraint_is_mended_once_there_is_a_node_for_it() {
    let mut cluster = Cluster::default();
    let first = cluster.add_node(node("a"));
    run(&mut cluster, "web", 1, 100, &json!({"Constraints": rack_is("a")}));
    relabel(&mut cluster, first, "b");
    let (moves, skipped) = listed(&cluster);
    assert!(moves.is_empty() && skipped[0].contains("breaks the constraint ${meta.rack} = a"), "{skipped:?}");
    cluster.add_node(node("a"));
    assert_eq!(listed(&cluster), (vec!["web to a".to_owned()], vec![]));
}

#[test]
fn a_move_comes_after_the_one_that_makes_room_for_it() {
    let mut cluster = Cluster::default();
    cluster.add_node(node("a"));
    run(&mut cluster, "first", 1, 7_000, &json!({"Affinities": rack_is("b")}));
    cluster.add_node(node("b"));
    run(&mut cluster, "second", 1, 7_000, &json!({"Affinities": rack_is("c")}));
    cluster.add_node(node("c"));
    assert_eq!(listed(&cluster).0, ["second to c", "first to b"]);
}

#[test]
fn a_group_with_data_on_its_node_stays() {
    let mut cluster = Cluster::default();
    cluster.add_node(node("a"));
    run(&mut cluster, "db", 1, 100, &json!({"Affinities": rack_is("b"), "EphemeralDisk": {"Sticky": true}}));
    cluster.add_node(node("b"));
    let why = "Group \"g\" of job \"db\" stays as it is, because its disk is sticky.".to_owned();
    assert_eq!(listed(&cluster), (vec![], vec![why]));
}

#[test]
fn a_group_that_lacks_an_allocation_stays() {
    let mut cluster = Cluster::default();
    cluster.add_node(node("a"));
    let never = json!({"Attempts": 0, "Unlimited": false});
    run(
        &mut cluster,
        "web",
        4,
        100,
        &json!({"Spreads": [{"Attribute": "${meta.rack}"}], "ReschedulePolicy": never}),
    );
    cluster.add_node(node("b"));
    assert_eq!(listed(&cluster).0.len(), 2);
    let id = cluster.state.allocs().next().unwrap().id;
    cluster.report(AllocUpdate { id, client_status: ClientStatus::Failed, ..AllocUpdate::default() });
    let (moves, skipped) = listed(&cluster);
    assert!(moves.is_empty() && skipped[0].contains("allocations are missing"), "{moves:?} {skipped:?}");
}

#[test]
fn a_container_with_a_bind_mount_stays() {
    let with_docker = |rack| {
        let mut node = node(rack);
        node.drivers.insert("docker".into(), node.drivers["raw_exec"].clone());
        node
    };
    let mut cluster = Cluster::default();
    cluster.add_node(with_docker("a"));
    let task = json!({"Name": "t", "Driver": "docker", "Config": {"volumes": ["/srv/db:/data"]}});
    run(&mut cluster, "db", 1, 100, &json!({"Affinities": rack_is("b"), "Tasks": [task]}));
    cluster.add_node(with_docker("b"));
    let (moves, skipped) = listed(&cluster);
    assert!(moves.is_empty() && skipped[0].contains("writes to a host path"), "{moves:?} {skipped:?}");
}
