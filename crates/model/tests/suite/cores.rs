//! Cores are assigned to tasks.

use model::job::{Resources, Task, TaskGroup};
use model::node::{Node, NodeResources, ReservedResources};
use model::resources::cores::assign;
use model::resources::fit::Dimension;
use model::resources::used::Used;

fn group(cores: i64) -> TaskGroup {
    let resources = Resources { cores, ..Resources::default() };
    TaskGroup {
        tasks: vec![Task { name: "main".into(), resources, ..Task::default() }],
        ..TaskGroup::default()
    }
}

#[test]
fn a_core_is_given_once_and_never_a_reserved_one() {
    let node = Node {
        resources: NodeResources { cpu_cores: 4, cpu_shares: 8000, ..NodeResources::default() },
        reserved: ReservedResources { cores: [0].into(), ..ReservedResources::default() },
        ..Node::default()
    };
    let used = Used { cores: vec![2], ..Used::default() };
    assert_eq!(assign(&node, &used, &group(2)).unwrap()["main"], [1, 3]);
    assert_eq!(assign(&node, &used, &group(3)), Err(Dimension::Cores));
    assert_eq!(node.core_mhz(), 2000);
}
