//! When an allocation takes over the data of another group.

use std::sync::Arc;

use model::job::VolumeRequest;
use model::{Allocation, Job, NodeId, Task, TaskGroup};
use serde_json::{Value, json};

fn container(name: &str, config: Value) -> TaskGroup {
    let config = serde_json::from_value(config).unwrap();
    let task = Task { driver: "docker".into(), config, ..Task::default() };
    TaskGroup { name: name.into(), count: 1, tasks: vec![task], ..TaskGroup::default() }
}

fn with_volume(name: &str, count: i64, request: &VolumeRequest) -> TaskGroup {
    let mut group = TaskGroup { name: name.into(), count, ..TaskGroup::default() };
    group.volumes.insert("v".into(), request.clone());
    group
}

/// An allocation of the first of its version's groups.
fn alloc(groups: &[&TaskGroup], index: u64, node: u128) -> Allocation {
    let task_groups = groups.iter().map(|group| (*group).clone()).collect();
    Allocation {
        name: format!("db.{}[{index}]", groups[0].name),
        task_group: groups[0].name.clone(),
        node_id: NodeId(uuid::Uuid::from_u128(node)),
        job: Arc::new(Job { task_groups, ..Job::default() }),
        ..Allocation::default()
    }
}

fn passes(before: &[&TaskGroup], after: &[&TaskGroup], node: u128) -> bool {
    alloc(after, 0, node).data_taken_from(&alloc(before, 0, 1)).is_some()
}

#[test]
fn a_containers_paths_and_volumes_pass_where_the_new_group_can_reach_them() {
    let bind = |mount: &str| json!({"volumes": [mount]});
    let named = |driver: &str| json!({"volume_driver": driver, "volumes": ["db:/d"]});
    for (before, after, on_each_node) in [
        (bind("/srv/db:/d"), bind("/srv/db/:/data"), [true, false]),
        (bind("/srv/db:/d"), bind("/srv/other:/d"), [false, false]),
        (bind("/srv/db:/d"), bind("/srv/db:/d:ro"), [false, false]),
        (named("local"), named("local"), [true, false]),
        (named("pxd"), named("pxd"), [true, true]),
    ] {
        let case = format!("{before} to {after}");
        let (first, second) = (container("first", before), container("second", after));
        assert_eq!([1, 2].map(|node| passes(&[&first], &[&second], node)), on_each_node, "{case}");
    }
}

#[test]
fn groups_share_what_either_version_gives_to_both() {
    let [first, second] = ["first", "second"].map(|name| container(name, json!({"volumes": ["/srv:/d"]})));
    assert!(passes(
        &[&first, &container("second", json!({}))],
        &[&second, &container("first", json!({}))],
        1
    ));
    let idle = |group: &TaskGroup| TaskGroup { count: 0, ..group.clone() };
    assert!(passes(&[&first, &idle(&second)], &[&second, &idle(&first)], 1));
    assert!(!passes(&[&first, &second], &[&second], 1));
    assert!(!passes(&[&first], &[&second, &first], 1));
}

#[test]
fn between_nodes_only_the_data_of_a_single_writer_passes() {
    let shared =
        VolumeRequest { kind: "host".into(), source: "db".into(), shared: true, ..VolumeRequest::default() };
    let each = VolumeRequest { per_alloc: true, ..shared.clone() };
    let many = VolumeRequest { access_mode: "single-node-multi-writer".into(), ..shared.clone() };
    for (request, count, index, expected) in [
        (&shared, 1, 0, true),
        (&shared, 3, 0, false),
        (&each, 3, 0, true),
        (&each, 3, 1, false),
        (&many, 1, 0, false),
    ] {
        let former = alloc(&[&with_volume("first", count, request)], 0, 1);
        let new = alloc(&[&with_volume("second", count, request)], index, 2);
        assert_eq!(new.data_taken_from(&former).is_some(), expected, "{request:?}, {count}, {index}");
    }
}
