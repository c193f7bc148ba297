//! Ports are assigned to groups.

use model::job::{NetworkAsk, PortAsk, TaskGroup};
use model::node::{Node, NodeNetwork, NodeResources};
use model::resources::ports::PortsInUse;
use model::resources::{AllocatedPort, AllocatedResources};

fn node() -> Node {
    let network = NodeNetwork {
        mode: "host".into(),
        ip: "10.0.0.1".into(),
        aliases: vec!["default".into()],
        ..NodeNetwork::default()
    };
    let resources = NodeResources {
        networks: vec![network],
        min_dynamic_port: 20_000,
        max_dynamic_port: 20_001,
        ..Default::default()
    };
    Node { resources, ..Node::default() }
}

fn dynamic(label: &str) -> PortAsk {
    PortAsk { label: label.into(), ..PortAsk::default() }
}

fn group(ask: NetworkAsk) -> TaskGroup {
    TaskGroup { networks: vec![ask], ..TaskGroup::default() }
}

fn fixed(port: PortAsk) -> TaskGroup {
    group(NetworkAsk { reserved_ports: vec![port], ..NetworkAsk::default() })
}

fn taking(ports: Vec<AllocatedPort>) -> PortsInUse {
    let mut used = PortsInUse::default();
    used.take(&AllocatedResources { ports: ports.into(), ..AllocatedResources::default() });
    used
}

#[test]
fn dynamic_ports_differ_and_run_out() {
    let ask = |labels: &[&str]| {
        let dynamic_ports = labels.iter().map(|l| dynamic(l)).collect();
        group(NetworkAsk { dynamic_ports, ..NetworkAsk::default() })
    };
    let used = PortsInUse::default();
    let two = used.assign(&node(), &ask(&["a", "b"]), 7).unwrap();
    assert_ne!(two[0].value, two[1].value);
    assert!(used.assign(&node(), &ask(&["a", "b", "c"]), 7).is_err());
}

#[test]
fn a_port_may_name_its_network_through_the_node() {
    let mut node = node();
    let other = NodeNetwork {
        ip: "10.9.9.1".into(),
        aliases: vec!["a".into()],
        ..node.resources.networks[0].clone()
    };
    node.resources.networks.push(other);
    let group = fixed(PortAsk { value: 80, host_network: "${meta.net}".into(), ..PortAsk::default() });
    assert!(PortsInUse::default().assign(&node, &group, 0).is_err());
    node.meta.insert("net".into(), "a".into());
    assert_eq!(PortsInUse::default().assign(&node, &group, 0).unwrap()[0].host_ip, "10.9.9.1");
}

#[test]
fn a_static_port_is_given_once() {
    let web = PortAsk { label: "web".into(), value: 80, ..PortAsk::default() };
    let ports = PortsInUse::default().assign(&node(), &fixed(web.clone()), 0).unwrap();
    let used = taking(ports);
    let error = used.assign(&node(), &fixed(web.clone()), 0).unwrap_err();
    assert_eq!(error.to_string(), "network: reserved port collision web=80");
    let careless = PortAsk { ignore_collision: true, ..web };
    assert!(used.assign(&node(), &fixed(careless), 0).unwrap()[0].shared);
}

#[test]
fn reserved_ports_are_never_assigned() {
    let mut node = node();
    node.reserved.ports = [8500].into();
    let lan = model::node::HostNetwork { reserved_ports: "22,9100-9102".into(), ..Default::default() };
    node.host_networks.insert("default".into(), lan);
    let ask = |value| fixed(PortAsk { value, ..PortAsk::default() });
    let taken = |value| PortsInUse::default().assign(&node, &ask(value), 0).is_err();
    assert!(taken(8500) && taken(22) && taken(9101) && !taken(9103));
}

#[test]
fn a_task_cannot_have_more_bandwidth_than_there_is() {
    let resources = model::job::Resources {
        networks: vec![NetworkAsk { mbits: 100_000, ..NetworkAsk::default() }],
        ..Default::default()
    };
    let task = model::job::Task { resources, ..Default::default() };
    let group = TaskGroup { tasks: vec![task], ..TaskGroup::default() };
    let error = PortsInUse::default().assign(&node(), &group, 0).unwrap_err();
    assert_eq!(error.to_string(), "network: bandwidth exceeded");
}
