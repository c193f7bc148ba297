//! The answers for a template's `datacenters`, `nodes` and `node` in a cluster without Consul.
//!
//! They are those of Consul's read API. But where that gives a caller without rights a shorter list, a template is
//! refused, because the list would become a file.

use std::hash::{Hash, Hasher};

use acl::{Capability, Rights, Scope};
use catalog::{Catalog, node_address};
use model::{Node, NodeId};
use proto::v1::Told;
use proto::v1::data_question::About;
use state::State;

const DENIED: &str = "Permission denied: attach a policy with node { policy = \"read\" } to the job";

/// Takes in all that the answer shows, without making it. Each change of a variable or a service comes here.
pub(super) fn digest(state: &State, rights: &Rights, own: NodeId, about: &About, hasher: &mut impl Hasher) {
    let is_allowed = may_see(state, rights, own, about);
    is_allowed.hash(hasher);
    if !is_allowed {
        return;
    }
    for node in state.nodes().filter(|node| is_meant(node, own, about)) {
        node.datacenter.hash(hasher);
        if !matches!(about, About::Datacenters(_)) {
            (node.id, &node.name, node_address(node), &node.meta, node.is_unreachable()).hash(hasher);
        }
        if matches!(about, About::Node(_)) {
            let services = state.allocs_of_node(node.id).flat_map(|alloc| state.services_of_alloc(alloc.id));
            for service in services.filter(|service| rights.services(&service.namespace)) {
                (&service.id, service.changed_index()).hash(hasher);
            }
        }
    }
}

/// `own` is the node that asks.
pub(super) fn answer(state: &State, rights: &Rights, own: NodeId, about: &About) -> Told {
    if !may_see(state, rights, own, about) {
        return super::denied(DENIED);
    }
    let catalog = Catalog {
        state,
        local: None,
        caller: state.node(own).map(|node| &**node),
        sees_namespace: &|namespace| rights.services(namespace),
        sees_nodes: true,
        implies_namespace: false,
        own_services: None,
        leader: String::new(),
        servers: Vec::new(),
    };
    let json = match about {
        About::Datacenters(_) => catalog.datacenters(),
        About::Nodes(_) => catalog.nodes_for_templates(),
        _ => {
            // Of several nodes with one name, the task's own comes first, and one that is down last.
            let meant = state.nodes().filter(|node| is_meant(node, own, about));
            let found = meant.min_by_key(|node| (node.id != own, node.is_unreachable()));
            found.map(|node| catalog.node_for_templates(node)).unwrap_or_default()
        }
    };
    Told { json: json.to_string(), ..Told::default() }
}

fn is_meant(node: &Node, own: NodeId, about: &About) -> bool {
    match about {
        About::Node(name) if name.is_empty() => node.id == own,
        About::Node(name) => {
            node.name.eq_ignore_ascii_case(name) || name.parse().is_ok_and(|id: NodeId| id == node.id)
        }
        _ => true,
    }
}

/// A task knows its own node from its environment anyway. It has no rights at all until this server has its allocation.
fn may_see(state: &State, rights: &Rights, own: NodeId, about: &About) -> bool {
    let is_own =
        matches!(about, About::Node(_)) && state.node(own).is_some_and(|node| is_meant(node, own, about));
    rights.cluster(Scope::Node, Capability::Read) || is_own && *rights != Rights::default()
}
