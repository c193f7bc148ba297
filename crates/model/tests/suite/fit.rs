//! Whether allocations fit on a node.

use model::node::{DeviceInstance, Node, NodeDevice, NodeResources};
use model::resources::fit::{Dimension, ResourceAmount, admit, all_fit};
use model::resources::used::Used;
use model::resources::{AllocatedDevice, AllocatedResources, Span, TaskResources};

fn node() -> Node {
    let instance = DeviceInstance { id: "0".into(), healthy: true };
    let device = NodeDevice { name: "x".into(), instances: vec![instance], ..NodeDevice::default() };
    let resources = NodeResources { cpu_cores: 2, devices: vec![device], ..NodeResources::default() };
    Node { resources, ..Node::default() }
}

fn holding(task: TaskResources) -> AllocatedResources {
    AllocatedResources { tasks: [("a".into(), task)].into(), ..AllocatedResources::default() }
}

#[test]
fn tasks_that_never_run_together_are_not_summed() {
    let task =
        |span, cpu_shares, memory_mb| TaskResources { span, cpu_shares, memory_mb, ..Default::default() };
    let tasks = [
        ("init", task(Span::Before, 500, 10)),
        ("side", task(Span::BeforeAndMain, 100, 10)),
        ("main", task(Span::Main, 200, 100)),
        ("tidy", task(Span::After, 50, 300)),
    ];
    let tasks = tasks.map(|(name, task)| (name.to_owned(), task)).into();
    let resources = AllocatedResources { tasks, disk_mb: 7, ports: model::Rare::EMPTY };
    assert_eq!(ResourceAmount::of_alloc(&resources), ResourceAmount { cpu: 600, memory_mb: 300, disk_mb: 7 });
}

#[test]
fn no_core_and_no_device_is_handed_out_twice() {
    let core = holding(TaskResources { cores: vec![1], ..TaskResources::default() });
    let device = AllocatedDevice { name: "x".into(), device_ids: vec!["0".into()], ..Default::default() };
    let device = holding(TaskResources { devices: vec![device], ..TaskResources::default() });
    assert_eq!(all_fit(&node(), [&core, &device].into_iter()), Ok(()));
    assert_eq!(all_fit(&node(), [&core, &core].into_iter()), Err(Dimension::Cores));
    assert!(all_fit(&node(), [&device, &device].into_iter()).is_err());
    assert!(all_fit(&Node::default(), [&device].into_iter()).is_err());
    let mut used = Used::default();
    assert_eq!(admit(&node(), &mut used, &core), Ok(()));
    assert_eq!(admit(&node(), &mut used, &device), Ok(()));
    assert_eq!(admit(&node(), &mut used, &core), Err(Dimension::Cores));
    assert!(admit(&node(), &mut used, &device).is_err());
}
