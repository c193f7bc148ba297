//! The sum of what allocations use.

use model::resources::fit::ResourceAmount;
use model::resources::used::Used;
use model::resources::{AllocatedDevice, AllocatedPort, AllocatedResources, TaskResources};

#[test]
fn only_the_same_device_core_or_unshared_port_collides() {
    let holding = |id: &str, core: u16, value: u16, shared: bool| {
        let device = AllocatedDevice { device_ids: vec![id.into()], ..Default::default() };
        let task = TaskResources { cores: vec![core], devices: vec![device], ..Default::default() };
        let port = AllocatedPort { value, shared, ..AllocatedPort::default() };
        AllocatedResources { tasks: [("t".into(), task)].into(), disk_mb: 0, ports: vec![port].into() }
    };
    let others = [
        ("a", 2, 81, false),
        ("b", 1, 81, false),
        ("b", 2, 80, false),
        ("b", 2, 80, true),
        ("b", 2, 81, false),
    ];
    let found = others.map(|(id, core, port, shared)| {
        holding("a", 1, 80, false).collide_with(&holding(id, core, port, shared))
    });
    assert_eq!(found, [true, true, true, false, false]);
}

#[test]
fn remove_undoes_add() {
    let device = AllocatedDevice { name: "x".into(), device_ids: vec!["1".into()], ..Default::default() };
    let task = TaskResources { cpu_shares: 5, memory_mb: 6, cores: vec![3, 1], ..Default::default() };
    let port = AllocatedPort { value: 80, host_ip: "::1".into(), ..AllocatedPort::default() };
    let first = AllocatedResources {
        tasks: [("a".into(), TaskResources { devices: vec![device], ..task })].into(),
        disk_mb: 7,
        ports: vec![port].into(),
    };
    let second = AllocatedResources { disk_mb: 1, ports: first.ports.clone(), ..Default::default() };
    let mut used = Used::default();
    used.add(&first);
    used.add(&second);
    assert_eq!((used.cores.clone(), used.devices.len()), (vec![1, 3], 1));
    used.remove(&first);
    assert_eq!(used.room, ResourceAmount { disk_mb: 1, ..ResourceAmount::default() });
    used.remove(&second);
    assert_eq!(used, Used::default());
}
