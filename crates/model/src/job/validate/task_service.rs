//! Validates that a task's services are unique and refer to existing ports.

use std::collections::{BTreeMap, BTreeSet};

use gotext::quote;

use super::Faults;
use crate::job::{AddressMode, Service, Task};

pub(super) fn faults(task: &Task, group_ports: &BTreeSet<&str>) -> Faults {
    let mut faults = Faults::default();
    let mut seen = BTreeSet::new();
    let mut users: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for (number, service) in task.services.iter().enumerate() {
        let (name, own) = (quote(&service.name), service.faults());
        if !own.is_empty() {
            faults.add(format!("service[{number}] {name} validation failed: {own}"));
        }
        let only_groups = "only services defined in a \"group\" block can";
        if service.address_mode == AddressMode::Alloc {
            faults.add(format!(
                "service {name} cannot use address_mode=\"alloc\", {only_groups} use this mode"
            ));
        }
        if !seen.insert((&service.name, &service.port_label)) {
            faults.add(format!("service {name} is duplicate"));
        }
        if service.connect.is_some() {
            faults.add(format!("service {name} cannot have \"connect\" block, {only_groups}"));
        }
        for label in port_labels(service, &mut faults) {
            users.entry(label).or_default().insert(&service.name);
        }
    }
    users.retain(|label, _| !group_ports.contains(label));
    let networks = task.resources.networks.iter();
    for port in networks.flat_map(|network| network.reserved_ports.iter().chain(&network.dynamic_ports)) {
        users.remove(port.label.as_str());
    }
    // Interpolated labels can be checked only on the node.
    for (label, services) in users.into_iter().filter(|(label, _)| !label.is_empty() && !label.contains("${"))
    {
        let services = Vec::from_iter(services).join(", ");
        faults.add(format!("port label \"{label}\" referenced by services {services} does not exist"));
    }
    faults
}

/// The port labels that a service and its checks use. A numeric port is allowed only with the driver's address.
fn port_labels<'a>(service: &'a Service, faults: &mut Faults) -> Vec<&'a str> {
    let numeric = |port: &str| port.parse::<u16>().is_ok();
    let (mut labels, mut seen) = (Vec::new(), BTreeSet::new());
    if service.address_mode != AddressMode::Driver || !numeric(&service.port_label) {
        labels.push(service.port_label.as_str());
    }
    for check in &service.checks {
        let name = quote(&check.name);
        if !seen.insert(&check.name) {
            faults.add(format!("check {name} is duplicate"));
        }
        match if check.port_label.is_empty() { &service.port_label } else { &check.port_label }.as_str() {
            _ if !check.needs_port() => {}
            "" => faults.add(format!("check {name} is missing a port")),
            label if !numeric(label) => labels.push(label),
            _ if check.address_mode == AddressMode::Driver => {}
            port => faults.add(format!(
                "check {name} cannot use a numeric port {port} without setting address_mode=\"driver\""
            )),
        }
    }
    labels
}
