//! Attributes an allocation's ports to its group or tasks. Older job files request ports in a task's `network` block,
//! so several tasks can have ports with the same label. Pure.

use model::job::{NetworkAsk, PortAsk};
use model::node::addresses::{PUBLIC_HOST_NETWORK, PUBLIC_IPV6_ATTRIBUTE};
use model::resources::AllocatedPort;
use model::{Allocation, Node};

/// The ports of an allocation with the task that asked for each; `None` for the group's.
pub(crate) fn with_owners(alloc: &Allocation) -> Vec<(&AllocatedPort, Option<&str>)> {
    let Some(group) = alloc.group() else { return Vec::new() };
    let of_group = group.networks.iter().map(|ask| (ask, None));
    let of_tasks = group
        .tasks
        .iter()
        .flat_map(|task| task.resources.networks.iter().map(move |ask| (ask, Some(task.name.as_str()))));
    let asks: Vec<(&NetworkAsk, Option<&str>)> = of_group.chain(of_tasks).collect();
    let owners = |ports: fn(&NetworkAsk) -> &Vec<PortAsk>| {
        asks.iter().flat_map(move |(ask, owner)| ports(ask).iter().map(move |_| *owner)).collect::<Vec<_>>()
    };
    // The scheduler chooses them in this order.
    let owners = [owners(|ask| &ask.reserved_ports), owners(|ask| &ask.dynamic_ports)].concat();
    let owners = owners.into_iter().chain(std::iter::repeat(None));
    alloc.resources.ports.iter().zip(owners).collect()
}

/// The ports that a task may use: its group's and its own.
pub(crate) fn of_task(alloc: &Allocation, task: &str) -> Vec<AllocatedPort> {
    let own = |owner: Option<&str>| owner.is_none_or(|owner| owner == task);
    with_owners(alloc).into_iter().filter(|(_, owner)| own(*owner)).map(|(port, _)| port.clone()).collect()
}

/// The ports that a task has asked for itself.
pub(crate) fn of_task_alone(alloc: &Allocation, task: &str) -> Vec<AllocatedPort> {
    let ports = with_owners(alloc).into_iter().filter(|(_, owner)| *owner == Some(task));
    ports.map(|(port, _)| port.clone()).collect()
}

/// Adds a copy of each public port on the node's IPv6 address, if the group asks for that.
pub(crate) fn with_ipv6_copies(
    mut ports: Vec<AllocatedPort>,
    alloc: &Allocation,
    node: &Node,
) -> Vec<AllocatedPort> {
    let is_asked = alloc
        .group()
        .and_then(|group| group.meta.get(proto::PUBLIC_IPV6_KEY))
        .is_some_and(|value| value == "true");
    let Some(ipv6) = node.attributes.get(PUBLIC_IPV6_ATTRIBUTE).filter(|_| is_asked) else { return ports };
    // On a machine with one address, the private ports have the same address as the public ones.
    let asks = alloc.group().into_iter().flat_map(model::resources::ports::asked);
    let public = asks
        .flat_map(|ask| ask.reserved_ports.iter().chain(&ask.dynamic_ports))
        .filter(|ask| model::resources::ports::network_name(ask, node) == PUBLIC_HOST_NETWORK);
    let labels = Vec::from_iter(public.map(|ask| &ask.label));
    let copies = ports.iter().filter(|port| labels.contains(&&port.label));
    let copies = Vec::from_iter(copies.map(|port| AllocatedPort { host_ip: ipv6.clone(), ..port.clone() }));
    ports.extend(copies);
    ports
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::{Job, Task, TaskGroup};
    use std::sync::Arc;

    #[test]
    fn only_public_ports_are_copied_to_ipv6_and_only_if_the_group_asks() {
        let mut node = Node::default();
        node.attributes.insert(PUBLIC_IPV6_ATTRIBUTE.into(), "2001:db8::1".into());
        let published = |asks: &str| {
            let ask = |label: &str| PortAsk {
                label: label.into(),
                host_network: label.into(),
                ..PortAsk::default()
            };
            let networks =
                vec![NetworkAsk { dynamic_ports: vec![ask("public"), ask("default")], ..Default::default() }];
            let mut group = TaskGroup { name: "g".into(), networks, ..TaskGroup::default() };
            group.meta.insert(proto::PUBLIC_IPV6_KEY.into(), asks.into());
            let job = Arc::new(Job { task_groups: vec![group].into(), ..Job::default() });
            let alloc = Allocation { job, task_group: "g".into(), ..Allocation::default() };
            let port = |label: &str| AllocatedPort {
                label: label.into(),
                host_ip: "10.0.0.1".into(),
                ..Default::default()
            };
            let ports = with_ipv6_copies(vec![port("public"), port("default")], &alloc, &node);
            Vec::from_iter(ports.iter().map(|port| format!("{}@{}", port.label, port.host_ip))).join(" ")
        };
        assert_eq!(published("true"), "public@10.0.0.1 default@10.0.0.1 public@2001:db8::1");
        assert_eq!(published("false"), "public@10.0.0.1 default@10.0.0.1");
    }

    #[test]
    fn tasks_with_ports_of_one_name_have_their_own() {
        let port = |label: &str| PortAsk { label: label.into(), ..PortAsk::default() };
        let task = |name: &str| {
            let mut task = Task { name: name.into(), ..Task::default() };
            task.resources.networks =
                vec![NetworkAsk { dynamic_ports: vec![port("http")], ..Default::default() }];
            task
        };
        let network = NetworkAsk {
            reserved_ports: vec![port("admin")],
            dynamic_ports: vec![port("all")],
            ..NetworkAsk::default()
        };
        let group = TaskGroup {
            name: "g".into(),
            networks: vec![network],
            tasks: vec![task("a"), task("b")],
            ..TaskGroup::default()
        };
        let job = Arc::new(Job { task_groups: vec![group].into(), ..Job::default() });
        let mut alloc = Allocation { job, task_group: "g".into(), ..Allocation::default() };
        let chosen = [("admin", 1), ("all", 2), ("http", 3), ("http", 4)];
        alloc.resources.ports = chosen
            .map(|(label, value)| AllocatedPort { label: label.into(), value, ..AllocatedPort::default() })
            .to_vec()
            .into();
        let of = |name: &str| of_task(&alloc, name).iter().map(|port| port.value).collect::<Vec<_>>();
        assert_eq!((of("a"), of("b")), (vec![1, 2, 3], vec![1, 2, 4]));
        assert_eq!(of_task_alone(&alloc, "b")[0].value, 4);
    }
}
