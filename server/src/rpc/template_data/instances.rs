//! The answers to an agent's queries about services, and about the nodes and addresses of DNS names.

use std::sync::Arc;

use catalog::node_address;
use model::{Node, ServiceRegistration};
use proto::v1::data_question::About;
use proto::v1::{Instance, TaggedAddress};
use state::State;

/// The registrations that a query is about and that the asking node reaches; none for other kinds.
pub(super) fn registrations<'a>(
    state: &'a State,
    caller: &Node,
    namespace: &str,
    about: &About,
) -> Vec<catalog::Instance<'a>> {
    let with_node = |found: &'a Arc<ServiceRegistration>| {
        catalog::Instance::of(state, found).filter(|one| one.is_reachable_from(state, caller))
    };
    match about {
        About::Service(name) => state.services_named(namespace, name).filter_map(with_node).collect(),
        About::DnsService(name) => state.services_everywhere(name).filter_map(with_node).collect(),
        _ => Vec::new(),
    }
}

/// Empty unless the query is about a service in DNS.
pub(super) fn implied_namespace<'a>(state: &'a State, about: &About) -> &'a str {
    if let About::DnsService(name) = about { catalog::implied_namespace(state, name, |_| true) } else { "" }
}

pub(super) fn answer(state: &State, caller: &Node, namespace: &str, about: &About) -> Vec<Instance> {
    // A node that is down gives way to its successor.
    let node = |wanted: &dyn Fn(&Node) -> bool| {
        state
            .nodes()
            .filter(|node| wanted(node))
            .min_by_key(|node| node.is_unreachable())
            .map(|node| of_node(node))
    };
    let instances = registrations(state, caller, namespace, about).into_iter();
    let found = match about {
        About::DnsNode(name) => node(&|node| node.name.eq_ignore_ascii_case(name)),
        About::DnsDatacenter(name) => node(&|node| node.datacenter.eq_ignore_ascii_case(name)),
        About::DnsAddress(address) => node(&|node| node_address(node) == address).or_else(|| {
            catalog::Instance::of(state, state.services().find(|found| found.address == *address)?)
                .map(for_dns)
        }),
        About::DnsService(_) => return instances.map(for_dns).collect(),
        _ => return instances.map(for_templates).collect(),
    };
    found.into_iter().collect()
}

pub(super) fn short_names(app: &app::App, state: &State, caller: &Node, namespace: &str) -> Vec<Instance> {
    let listing = app.short_names.of(state, namespace);
    let mut entries =
        Vec::from_iter(listing.names.entries(caller).into_iter().map(|(name, address)| ("", name, address)));
    entries.extend(listing.names.own_entries(caller));
    let instances = entries.into_iter().map(|(job, name, address)| Instance {
        name: name.to_owned(),
        address: address.to_string(),
        job_id: job.to_owned(),
        ..Instance::default()
    });
    instances.collect()
}

fn of_node(node: &Node) -> Instance {
    let (node_name, datacenter) = (node.name.clone(), node.datacenter.clone());
    Instance { node_name, datacenter, node_address: node_address(node).to_owned(), ..Instance::default() }
}

fn for_dns(one: catalog::Instance<'_>) -> Instance {
    Instance {
        name: one.service.service_name.clone(),
        namespace: one.service.namespace.clone(),
        address: one.address().to_owned(),
        port: one.service.port,
        tags: one.service.tags.clone(),
        status: one.health().as_str().to_owned(),
        weight: one.service.weight(one.health()).into(),
        ..of_node(one.node)
    }
}

fn for_templates(one: catalog::Instance<'_>) -> Instance {
    let tagged = one.service.tagged_addresses();
    let details = one.service.details.as_ref();
    Instance {
        passing_weight: details.map_or(0, |details| details.passing_weight.into()),
        warning_weight: details.map_or(0, |details| details.warning_weight.into()),
        tagged_addresses: tagged
            .map(|(tag, host, port)| TaggedAddress { tag: tag.into(), host: host.into(), port })
            .collect(),
        id: one.service.id.clone(),
        node_id: one.node.id.to_string(),
        address: one.service.address.clone(),
        job_id: one.service.job_id.clone(),
        alloc_id: one.service.alloc_id.to_string(),
        meta: one.service.consul_meta().into_iter().collect(),
        ..for_dns(one)
    }
}
