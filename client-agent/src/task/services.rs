//! Builds an allocation's service registrations and checks, with interpolation. Pure. Services with the provider
//! `consul` are also registered in Drover's catalogue.

mod address;
pub(crate) mod sidecar;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use drivers::network::AllocNetwork;
use drivers::{Root, TaskAddress};
use model::job::{AddressMode, Service, ServiceCheck, ServiceProvider, Task};
use model::service_registration::{CheckState, Details, registration_id};
use model::wire::Dict;
use model::{Allocation, Node, ServiceRegistration};
use sha2::{Digest, Sha256};
use workdir::AllocDir;

use crate::peers::services::{ActiveServices, CheckSpec, ForConsul, ServiceIdentity};
use crate::task::config::task_of;
use crate::task::env::{Place, task_env};
use crate::task::interpolate::{Budget, Variables};
use crate::task::scope::Scope;
use address::Addresses;

/// The parts of an allocation whose services should be registered.
#[derive(Clone, Default)]
pub(crate) struct Up {
    /// The group as a whole.
    pub(crate) group: bool,
    /// Tasks by name.
    pub(crate) tasks: BTreeSet<String>,
    /// The addresses that drivers have given to tasks.
    pub(crate) addresses: BTreeMap<String, TaskAddress>,
    /// The values of the tasks that have passed their hooks. For another task, only the job and the node give any.
    pub(crate) scopes: BTreeMap<String, Arc<Scope>>,
}

/// The services and checks of the parts in `up`.
pub(crate) fn active_services(
    alloc: &Allocation,
    node: &Node,
    region: &str,
    root: &AllocDir,
    network: &AllocNetwork,
    up: &Up,
    budget: &Budget,
) -> ActiveServices {
    let mut active = ActiveServices::default();
    let Some(group) = alloc.group() else { return active };
    let nothing = BTreeMap::new();
    let mut add = |of: &str, task: &Task, services: &[Service]| {
        let dirs = root.task(&task.name);
        let variables = Variables::of_node(node, region, budget);
        let scope = up.scopes.get(&task.name).cloned().unwrap_or_else(|| {
            let place =
                Place { variables, tokens: &nothing, dirs: &dirs, root: Root::Image, inner_ip: &network.ip };
            Arc::new(Scope { env: task_env(&nothing, alloc, task, &place), ..Scope::default() })
        });
        let addresses = Addresses::of(alloc, node, network, &task.name, up.addresses.get(&task.name));
        for service in services {
            let site = Site { alloc, addresses: &addresses, of, task: &task.name };
            let own = scope.over(variables).service(service);
            site.register(&own, &service.name, &mut active);
            if let Some(sidecar) = sidecar::of(group, service) {
                site.register_sidecar(
                    &own,
                    &scope.over(variables).service(&sidecar),
                    &network.ip,
                    &mut active,
                );
            }
        }
    };
    if up.group && !group.services.is_empty() {
        add(&format!("group-{}", group.name), &Task::default(), &group.services);
    }
    for task in &up.tasks {
        let task = task_of(alloc, task);
        if !task.services.is_empty() {
            add(&task.name, &task, &task.services);
        }
    }
    active
}

/// Rejects services on ports that the group does not have. The error is user-facing.
pub(crate) fn check(alloc: &Allocation) -> Result<(), String> {
    let Some(group) = alloc.group() else { return Ok(()) };
    let known = |label: &str| {
        label.is_empty()
            || label.contains("${")
            || label.parse::<u16>().is_ok()
            || alloc.resources.ports.iter().any(|port| port.label == label)
    };
    let wrong = group.services.iter().filter(|service| !known(&service.port_label)).map(|service| {
        let (name, port) = (&service.name, &service.port_label);
        format!(
            "\t* unable to get address for service {name:?}: invalid port {port:?}: port label not found\n"
        )
    });
    let wrong: Vec<String> = wrong.collect();
    match wrong.len() {
        0 => Ok(()),
        1 => Err(format!("1 error occurred:\n{}\n", wrong.concat())),
        count => Err(format!("{count} errors occurred:\n{}\n", wrong.concat())),
    }
}

struct Site<'a> {
    alloc: &'a Allocation,
    addresses: &'a Addresses<'a>,
    of: &'a str,
    task: &'a str,
}

impl Site<'_> {
    /// The service is interpolated already.
    fn register(&self, service: &Service, written_name: &str, active: &mut ActiveServices) {
        let (name, label, given) =
            (service.name.clone(), service.port_label.clone(), service.address.clone());
        let mode = if given.is_empty() { &service.address_mode } else { &AddressMode::Host };
        let (address, port) = self.addresses.of_service(&label, mode);
        let canary = self.alloc.deployment_status.is_some_and(|status| status.canary);
        let tags =
            if canary && !service.canary_tags.is_empty() { &service.canary_tags } else { &service.tags };
        let mut details = self.details(service, canary);
        for check in service.checks.iter() {
            let spec = self.check(service, &name, &label, check);
            let (id, ServiceCheck { name, kind, notes, .. }) = (spec.id.clone(), spec.check.clone());
            details.checks.push(CheckState { id, name, kind, notes, ..CheckState::default() });
            active.checks.insert(spec.id.clone(), spec);
        }
        let id = registration_id(self.alloc.id, self.of, &name, &label);
        if service.provider != ServiceProvider::Nomad {
            let identity = service.identity.as_ref().map(|_| ServiceIdentity {
                task: self.task.to_owned(),
                written_name: written_name.to_owned(),
                name: name.clone(),
            });
            let enable_tag_override = service.enable_tag_override;
            active.for_consul.insert(id.clone(), ForConsul { enable_tag_override, identity });
        }
        active.registrations.push(ServiceRegistration {
            id,
            details: Some(details),
            service_name: name.clone(),
            tags: tags.0.clone(),
            address: if given.is_empty() { address } else { given },
            port,
            ..ServiceRegistration::default()
        });
    }

    fn details(&self, service: &Service, canary: bool) -> Details {
        let texts = |map: &Dict| map.0.clone();
        let weights = service.weights.clone().unwrap_or_default();
        let weight = |weight: i64| u16::try_from(weight.max(0)).unwrap_or(u16::MAX);
        Details {
            meta: texts(if canary && !service.canary_meta.0.is_empty() {
                &service.canary_meta
            } else {
                &service.meta
            }),
            tagged_addresses: texts(&service.tagged_addresses),
            passing_weight: weight(weights.passing),
            warning_weight: weight(weights.warning),
            entrance: service.is_native().then(|| Box::new(model::mesh::Entrance::Native)),
            ..Details::default()
        }
    }

    fn check(&self, service: &Service, name: &str, label: &str, check: &ServiceCheck) -> CheckSpec {
        let mut check = check.clone();
        if check.name.is_empty() {
            check.name = format!("service: {name:?} check");
        }
        let own_label = check.port_label.clone();
        let label = if own_label.is_empty() { label } else { &own_label };
        let (mut address, port) = self.addresses.of_check(label, &check.address_mode);
        if check.address_mode == AddressMode::Unset && !service.address.is_empty() {
            address.clone_from(&service.address);
        }
        let task = [&check.task_name, &service.task_name].into_iter().find(|task| !task.is_empty());
        let task = task.map_or(self.task, String::as_str).to_owned();
        check.check_restart = check.check_restart.or_else(|| service.check_restart.clone());
        // Include the probe's parameters, to distinguish unnamed checks.
        let asks: [&str; 6] =
            [&check.name, check.kind.as_str(), label, &check.path, &check.grpc_service, &check.command];
        let named = format!("{}\0{}\0{name}\0{asks:?}\0{:?}", self.alloc.id, self.of, check.args);
        let digest = Sha256::digest(named.as_bytes());
        let id = hex::encode(&digest[..16]);
        CheckSpec {
            id,
            group: self.alloc.name.clone(),
            task,
            of_group: self.task.is_empty(),
            service: name.to_owned(),
            address,
            port,
            proxy_task: None,
            inside: None,
            of_consul: service.provider != ServiceProvider::Nomad,
            check,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::resources::AllocatedPort;

    fn service(name: &str, label: &str, provider: &str) -> Service {
        let check = ServiceCheck { kind: "tcp".into(), ..ServiceCheck::default() };
        Service {
            name: name.into(),
            port_label: label.into(),
            provider: provider.into(),
            tags: model::wire::List(vec!["in-${node.datacenter}".into()]),
            checks: model::wire::List(vec![check]),
            ..Service::default()
        }
    }

    #[test]
    fn services_of_running_parts_are_registered() {
        let mut group = model::TaskGroup { name: "g".into(), ..Default::default() };
        group.services =
            model::wire::List(vec![service("web", "http", "nomad"), service("old", "http", "consul")]);
        let mut task = Task { name: "t".into(), ..Task::default() };
        task.services = model::wire::List(vec![service("${NOMAD_TASK_NAME}-metrics", "9100", "nomad")]);
        group.tasks.push(task);
        let job = model::Job { id: "j".into(), task_groups: vec![group].into(), ..Default::default() };
        let mut alloc = Allocation { name: "j.g[0]".into(), task_group: "g".into(), ..Allocation::default() };
        alloc.job = Arc::new(job);
        alloc.resources.ports = vec![AllocatedPort {
            label: "http".into(),
            value: 20_001,
            to: 80,
            host_ip: "10.0.0.1".into(),
            shared: false,
        }]
        .into();
        let node = Node { datacenter: "dc1".into(), ..Node::default() };
        let look = |group, tasks: &[&str]| {
            let up =
                Up { group, tasks: tasks.iter().map(|task| (*task).to_owned()).collect(), ..Up::default() };
            active_services(
                &alloc,
                &node,
                "global",
                &AllocDir::default(),
                &AllocNetwork::default(),
                &up,
                &Budget::default(),
            )
        };
        assert_eq!(look(false, &[]), ActiveServices::default());
        let all = look(true, &["t"]);
        let shown: Vec<_> =
            all.registrations.iter().map(|r| (r.service_name.as_str(), r.address.as_str(), r.port)).collect();
        assert_eq!(
            shown,
            [("web", "10.0.0.1", 20_001), ("old", "10.0.0.1", 20_001), ("t-metrics", "", 9100)]
        );
        assert!(all.registrations[0].id.ends_with("-group-g-web-http"), "{}", all.registrations[0].id);
        assert!(all.registrations[2].id.ends_with("-t-t-metrics-9100"), "{}", all.registrations[1].id);
        assert_eq!(all.registrations[0].tags, ["in-dc1"]);
        assert_eq!(all.checks.len(), 3);
        assert!(all.checks.values().all(|check| check.id.len() == 32));
    }
}
