//! Nodes: the list, and the status of one.

use super::bytes;
use crate::output;
use api::allocations::Allocation;
use api::nodes::{Node, NodeStub};
use model::ClientStatus;
use model::node::{CONSUL_ADDRESS_ATTRIBUTE, CONSUL_FOUND_ATTRIBUTE, services_go_to};
use sorting::SliceOrder;
use std::collections::BTreeMap;

const MIB: u64 = 1024 * 1024;

/// Optional columns of the node list.
#[derive(Debug, Clone, Default)]
pub struct Columns {
    /// Long ids, address and version.
    pub verbose: bool,
    pub os: bool,
    /// Running allocations by node id.
    pub running: Option<BTreeMap<String, usize>>,
}

/// The rows of the list, heading included.
pub fn rows(nodes: &[NodeStub], columns: Columns) -> Vec<Vec<String>> {
    let mut heading = vec!["ID", "Node Pool", "DC", "Name", "Class"];
    if columns.os {
        heading.push("OS");
    }
    if columns.verbose {
        heading.extend(["Address", "Version"]);
    }
    heading.extend(["Drain", "Eligibility", "Status"]);
    if columns.running.is_some() {
        heading.push("Running Allocs");
    }
    let mut rows: Vec<Vec<String>> = vec![heading.into_iter().map(str::to_owned).collect()];
    let mut nodes: Vec<&NodeStub> = nodes.iter().collect();
    nodes.order_by_key(|node| std::cmp::Reverse(node.create_index));
    for node in nodes {
        let mut row = vec![
            output::id(&node.id, columns.verbose).to_owned(),
            node.node_pool.clone(),
            node.datacenter.clone(),
            node.name.clone(),
            node.node_class.clone(),
        ];
        if columns.os {
            let os = node.attributes.as_ref().and_then(|all| all.get("os.name"));
            row.push(os.cloned().unwrap_or_default());
        }
        if columns.verbose {
            row.extend([node.address.clone(), node.version.clone()]);
        }
        row.extend([node.drain.to_string(), node.scheduling_eligibility.clone(), node.status.to_string()]);
        if let Some(running) = &columns.running {
            row.push(running.get(&node.id).copied().unwrap_or(0).to_string());
        }
        rows.push(row);
    }
    rows
}

fn names<T>(map: &Option<BTreeMap<String, T>>) -> String {
    map.iter().flatten().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(",")
}

/// The node's key-value block. `csi_volumes` are the ids of those that it uses.
pub fn block(node: &Node, csi_volumes: &[String], short: bool) -> String {
    let volumes: Vec<&str> = node.host_volumes.keys().map(String::as_str).collect();
    let drivers: Vec<String> = node
        .drivers
        .iter()
        .filter(|(_, driver)| driver.detected)
        .map(|(name, driver)| if driver.healthy { name.clone() } else { format!("{name} (unhealthy)") })
        .collect();
    let mut pairs = vec![
        ("ID", node.id.clone()),
        ("Name", node.name.clone()),
        ("Node Pool", node.node_pool.clone()),
        ("Class", node.node_class.clone()),
        ("DC", node.datacenter.clone()),
        ("Drain", node.drain.to_string()),
        ("Eligibility", node.scheduling_eligibility.clone()),
        ("Status", node.status.to_string()),
        ("CSI Controllers", names(&node.csi_controller_plugins)),
        ("CSI Drivers", names(&node.csi_node_plugins)),
        ("Host Volumes", volumes.join(",")),
        ("Host Networks", names(&node.host_networks)),
        ("CSI Volumes", csi_volumes.join(",")),
    ];
    if !node.status_description.is_empty() {
        pairs.insert(8, ("Status Description", node.status_description.clone()));
    }
    let [in_use, unused] = [CONSUL_ADDRESS_ATTRIBUTE, CONSUL_FOUND_ATTRIBUTE]
        .map(|name| node.attributes.get(name).map(String::as_str));
    if in_use.or(unused).is_some() {
        pairs.push(("Services", services_go_to(in_use, unused)));
    }
    let name = if short { "Drivers" } else { "Driver Status" };
    pairs.push((name, drivers.join(",")));
    pairs.extend(driver_notes(node).into_iter().map(|note| ("Driver Note", note)));
    output::key_values(&pairs)
}

/// What the detected drivers say of their health beyond "Healthy", each text once.
fn driver_notes(node: &Node) -> Vec<String> {
    let mut by_text: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (name, driver) in node.drivers.iter().filter(|(_, driver)| driver.detected) {
        by_text.entry(&driver.health_description).or_default().push(name);
    }
    by_text.retain(|text, _| !matches!(*text, "" | "Healthy"));
    by_text.into_iter().map(|(text, names)| format!("{}: {text}", names.join(", "))).collect()
}

/// The table of the node's events, the newest first.
pub fn events(node: &Node) -> String {
    let mut rows = vec![["Time", "Subsystem", "Message"].map(str::to_owned)];
    for event in node.events.iter().rev() {
        rows.push([
            output::absolute_text(Some(&event.timestamp)),
            event.subsystem.clone(),
            event.message.clone(),
        ]);
    }
    output::list(&rows)
}

/// The table of the node's devices with the allocations that hold them; `None` if it has no device.
pub fn devices(node: &Node, allocs: &[Allocation], verbose: bool) -> Option<String> {
    let mut holders = BTreeMap::new();
    for alloc in allocs.iter().filter(|alloc| {
        matches!(alloc.client_status.known(), Some(ClientStatus::Pending | ClientStatus::Running))
    }) {
        for group in alloc.allocated_resources.tasks.values().flat_map(|task| task.devices.iter().flatten()) {
            let name = [&group.vendor, &group.kind, &group.name].map(String::as_str);
            holders.extend(group.device_ids.iter().map(|id| ((name, id), output::id(&alloc.id, verbose))));
        }
    }
    let mut rows = vec![["Device", "ID", "Healthy", "Alloc ID", "Attributes"].map(str::to_owned)];
    for group in node.node_resources.devices.as_ref()? {
        let name = [&group.vendor, &group.kind, &group.name].map(String::as_str);
        let attributes: Vec<_> =
            group.attributes.iter().map(|(key, value)| format!("{key}={}", value.text)).collect();
        for own in &group.instances {
            let holder = holders.get(&(name, &own.id)).copied().unwrap_or_default();
            rows.push([
                name.join("/"),
                own.id.clone(),
                own.healthy.to_string(),
                holder.to_owned(),
                attributes.join(", "),
            ]);
        }
    }
    Some(output::list(&rows))
}

/// The resources of running allocations against the node's capacity.
pub fn allocated(node: &Node, allocs: &[Allocation]) -> String {
    let (has, kept) = (&node.node_resources, &node.reserved_resources);
    let (mut cpu, mut memory, mut disk) = (0, 0, 0);
    let positive = |value: i64| u64::try_from(value).unwrap_or(0);
    for alloc in allocs.iter().filter(|alloc| {
        !matches!(
            alloc.client_status.known(),
            Some(ClientStatus::Complete | ClientStatus::Failed | ClientStatus::Lost)
        )
    }) {
        for task in alloc.allocated_resources.tasks.values() {
            cpu += positive(task.cpu.cpu_shares);
            memory += positive(task.memory.memory_mb);
        }
        disk += positive(alloc.allocated_resources.shared.disk_mb);
    }
    let offered = |has: i64, kept: i64| positive(has.saturating_sub(kept));
    let size = |mib: u64| bytes(mib.saturating_mul(MIB));
    output::list(&[
        ["CPU", "Memory", "Disk"].map(str::to_owned),
        [
            format!("{cpu}/{} MHz", offered(has.cpu.cpu_shares, kept.cpu.cpu_shares)),
            format!("{}/{}", size(memory), size(offered(has.memory.memory_mb, kept.memory.memory_mb))),
            format!("{}/{}", size(disk), size(offered(has.disk.disk_mb, kept.disk.disk_mb))),
        ],
    ])
}

#[cfg(test)]
mod tests {
    use super::*;
    use api::nodes::Driver;

    #[test]
    fn what_drivers_say_of_their_health_is_shown_once() {
        let names = ["docker", "exec", "raw_exec"].map(str::to_owned);
        let drivers = ["Healthy", "Healthy, but no limits", "Healthy, but no limits"].map(|text| Driver {
            detected: true,
            health_description: text.into(),
            ..Driver::default()
        });
        let node = Node { drivers: names.into_iter().zip(drivers).collect(), ..Node::default() };
        assert_eq!(driver_notes(&node), ["exec, raw_exec: Healthy, but no limits"]);
    }

    #[test]
    fn output_matches_nomad() {
        let stub = NodeStub {
            id: "b08ef1e9-44c3-05be-dc50-951a897f323e".to_owned(),
            node_pool: "default".to_owned(),
            datacenter: "dc1".to_owned(),
            name: "n1".to_owned(),
            scheduling_eligibility: "eligible".to_owned(),
            status: "ready".into(),
            ..NodeStub::default()
        };
        let columns = Columns { running: Some(BTreeMap::new()), ..Columns::default() };
        assert_eq!(
            output::list(&rows(&[stub], columns)),
            "ID        Node Pool  DC   Name  Class   Drain  Eligibility  Status  Running Allocs\n\
             b08ef1e9  default    dc1  n1    <none>  false  eligible     ready   0"
        );
        let driver = |detected| Driver { detected, healthy: detected, ..Driver::default() };
        let node = Node {
            id: "b08ef1e9-44c3-05be-dc50-951a897f323e".to_owned(),
            drivers: BTreeMap::from([
                ("raw_exec".to_owned(), driver(true)),
                ("docker".to_owned(), driver(false)),
            ]),
            ..Node::default()
        };
        let text = block(&node, &[], true);
        assert!(text.starts_with("ID              = b08ef1e9-44c3-05be-dc50-951a897f323e\n"));
        assert!(text.ends_with("\nCSI Volumes     = <none>\nDrivers         = raw_exec"));
    }
}
