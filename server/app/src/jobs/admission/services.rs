//! What admission says about a job's services: names in the mesh that it may not take, and ports that lead nowhere.

use std::collections::BTreeSet;

use acl::Capability;
use catalog::TRAEFIK_PREFIX;
use model::job::{AddressMode, CheckKind, Service};
use model::mesh::GATEWAY_TAKES_NO_CALLS;
use model::{Job, TaskGroup};
use sorting::Inserted;

use crate::App;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;
use crate::requests::message::namespace_or_default;

const CONNECT_TAG: &str = "traefik.consulcatalog.connect=true";

/// An allow holds no namespace for its source if 0.4.0 wrote it, or an operator while both names were free. To take
/// that name grants the calls, so another namespace than the destination's needs the permission for that.
pub(crate) fn may_take_names(app: &App, caller: &Caller, job: &Job) -> Result<(), ApiError> {
    let state = app.state();
    let new: BTreeSet<_> = job.mesh_names().filter(|name| !state.has_mesh_service(name)).inserted();
    if new.is_empty() || caller.rights.is_management() || app.mesh().is_consuls() {
        return Ok(());
    }
    for allow in state.intentions().filter(|one| one.allows && new.contains(&*one.source.name)) {
        let owner =
            namespace_or_default(Some(allow.destination.namespace.as_str()).filter(|name| !name.is_empty()));
        let is_own = owner == job.namespace || new.contains(&*allow.destination.name);
        if allow.source.namespace.is_empty()
            && !is_own
            && !caller.rights.namespace(owner, &[Capability::WriteIntentions])
        {
            let (name, namespace) = (&allow.source.name, &job.namespace);
            return Err(ApiError::BadRequest(format!(
                "an intention allows the service {name:?} to call one that {namespace:?} does not have. Choose another name, such as \
                 \"{name}-${{NOMAD_NAMESPACE}}\", or have the intention written again with -source-namespace={namespace}"
            )));
        }
    }
    Ok(())
}

pub(super) fn faults(job: &Job) -> impl Iterator<Item = String> {
    // In the node's network, a gateway would take a port that the scheduler has not given it.
    let in_nodes_network = job.task_groups.iter().filter(|group| !group.has_own_network());
    in_nodes_network.flat_map(TaskGroup::listeners_without_port).chain(calls_of_own_gateways(job))
}

fn calls_of_own_gateways(job: &Job) -> impl Iterator<Item = String> {
    let names = |is_gateway: bool| -> BTreeSet<_> {
        let services = job.mesh_services().filter(|service| service.gateway().is_some() == is_gateway);
        services.map(|service| service.name.as_str()).inserted()
    };
    let (gateways, others) = (names(true), names(false));
    let calls =
        job.mesh_services().flat_map(|service| service.destinations().map(move |name| (&service.name, name)));
    calls.filter(move |(_, name)| gateways.contains(name) && !others.contains(name)).map(|(source, name)| {
        format!("Service {source} cannot call its upstream {name}: {GATEWAY_TAKES_NO_CALLS}")
    })
}

pub(super) fn warnings(job: &Job, uses_consul: bool) -> Vec<String> {
    let mut warnings =
        Vec::from_iter(job.mesh_services().filter_map(|service| inherited_tags(service, uses_consul)));
    for group in job.task_groups.iter().filter(|group| group.has_own_network()) {
        warnings.extend(group.listeners_without_port());
        let fixed: BTreeSet<_> = group
            .networks
            .iter()
            .flat_map(|network| &network.reserved_ports)
            .map(|port| port.value)
            .inserted();
        let misses_group = |label: &str, mode: &AddressMode| {
            matches!(mode, AddressMode::Unset | AddressMode::Auto)
                && label.parse().is_ok_and(|port| !fixed.contains(&port))
        };
        for service in group.all_services().filter(|service| service.address.is_empty()) {
            let (name, port) = (&service.name, &service.port_label);
            for check in service.checks.iter().filter(|check| check.kind.ignoring_case() != CheckKind::Script)
            {
                let port = if check.port_label.is_empty() { port } else { &check.port_label };
                if misses_group(port, &check.address_mode) {
                    let remedy = if service.sidecar().is_some() {
                        "expose = true"
                    } else {
                        "address_mode = \"alloc\""
                    };
                    warnings.push(format!(
                        "Service {name:?}: the check {:?} asks port {port} of the node, and not of the group's network; \
                         give it {remedy}, or the label of a port",
                        check.name
                    ));
                }
            }
            if service.sidecar().is_some()
                && has_plain_route(service)
                && misses_group(port, &service.address_mode)
            {
                warnings.push(format!(
                    "Service {name:?}: its tags send Traefik to port {port} of the node, unless Traefik calls through the mesh; \
                     add the tag \"{CONNECT_TAG}\", or use the label of a port"
                ));
            }
        }
    }
    warnings
}

fn has_plain_route(service: &Service) -> bool {
    let has = |wanted: &str| service.tags.iter().any(|tag| tag.eq_ignore_ascii_case(wanted));
    service.tags.iter().any(|tag| tag.starts_with(TRAEFIK_PREFIX))
        && !has(CONNECT_TAG)
        && !has("traefik.enable=false")
}

/// Drover's own lists hide a sidecar from Traefik, but Consul's do not, and Fabio reads no list.
fn inherited_tags(service: &Service, uses_consul: bool) -> Option<String> {
    service.sidecar().filter(|sidecar| sidecar.tags.is_empty())?;
    let (reader, tag) = if uses_consul && has_plain_route(service) {
        ("Traefik, unless that has connectByDefault", "traefik.enable=false")
    } else {
        service.tags.iter().find(|tag| tag.starts_with("urlprefix-")).map(|_| ("Fabio", "sidecar"))?
    };
    Some(format!(
        "Service {:?}: its sidecar gets the same tags, which breaks its route in {reader}; write tags = [{tag:?}] in sidecar_service",
        service.name
    ))
}
