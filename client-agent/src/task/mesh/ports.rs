//! The addresses on which a proxy listens, and the variables that tell the group's tasks of them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use drivers::Root;
use model::job::Service;
use model::{Allocation, Node};
use sidecar::settings::Ports;
use sorting::Inserted;

use crate::task::config::TaskSite;
use crate::task::context::TaskContext;
use crate::task::env::alloc_env;
use crate::task::interpolate::{Budget, Variables};
use crate::task::scope::Scope;

/// The tagged address of a sidecar inside its bridge.
pub(crate) const BRIDGE_TAG: &str = "bridge";

/// What a label or a number means inside the group's network.
pub(crate) fn inside(alloc: &Allocation, label: &str) -> Option<u16> {
    let port = alloc.resources.ports.iter().find(|port| port.label == label);
    port.map(|port| u16::try_from(port.to).ok().filter(|to| *to > 0).unwrap_or(port.value))
        .or_else(|| label.parse().ok())
}

/// Where the proxy reaches its service. `label` is the service's port after interpolation.
pub(crate) fn local<'a>(alloc: &Allocation, service: &'a Service, label: &str) -> (&'a str, u16) {
    let address =
        service.proxy().map(|proxy| proxy.local_service_address.as_str()).filter(|given| !given.is_empty());
    let port = service
        .proxy()
        .and_then(|proxy| u16::try_from(proxy.local_service_port).ok())
        .filter(|given| *given > 0);
    (address.unwrap_or("127.0.0.1"), port.or_else(|| inside(alloc, label)).unwrap_or(0))
}

/// The ports to which the group's sidecars pass calls on, but for those that the job publishes.
pub(crate) fn behind_proxies(alloc: &Allocation, node: &Node, region: &str) -> BTreeSet<u16> {
    let (budget, mut ports) = (Budget::default(), BTreeSet::new());
    let services = alloc.group().into_iter().flat_map(|group| group.mesh_services());
    for service in services.filter(|service| service.sidecar().is_some()) {
        let env = alloc_env(alloc, node, region, &budget);
        let label = Variables::new(&env, node, region, &budget).text(&service.port_label);
        ports.insert(local(alloc, service, &label).1);
        let exposed = service.proxy().and_then(|proxy| proxy.expose.as_ref());
        let paths = exposed.into_iter().flat_map(|expose| expose.paths.iter());
        ports.extend(paths.filter_map(|path| u16::try_from(path.local_path_port).ok()));
    }
    let published = alloc.resources.ports.iter().filter_map(|port| inside(alloc, &port.label));
    ports.difference(&published.chain([0]).inserted()).copied().inserted()
}

pub(super) fn of(context: &TaskContext, site: &TaskSite, service: &Service) -> Result<Ports, String> {
    let (node, budget, alloc) = (context.node.now(), Budget::default(), &site.alloc);
    let scope = Scope::before_templates(&context.inputs, site, Root::Host, &budget);
    let variables = scope.over(Variables::of_node(&node, context.node.region(), &budget));
    let has_ipv6 = alloc.resources.ports.iter().any(|port| port.host_ip.contains(':'));
    let any = if has_ipv6 { IpAddr::from(Ipv6Addr::UNSPECIFIED) } else { Ipv4Addr::UNSPECIFIED.into() };
    let listener = |label: &str| {
        inside(alloc, label)
            .map(|port| SocketAddr::new(any, port))
            .ok_or_else(|| format!("the group has no port {label:?}"))
    };
    let parsed =
        |text: String| text.parse().map_err(|_| format!("{text:?} is not an IP address with a port"));
    let (address, port) = local(alloc, service, &variables.text(&service.port_label));
    let mut ports = Ports {
        inbound: service.sidecar_port().as_deref().map(listener).transpose()?,
        local: gotext::host_port(&variables.text(address), port),
        metrics: service.metrics_address().map(|text| parsed(variables.text(text))).transpose()?,
        ..Ports::default()
    };
    for upstream in service.upstreams() {
        let address = parsed(gotext::host_port(upstream.bind_address(), upstream.local_bind_port))?;
        ports.upstreams.insert(address, upstream.destination_name.clone());
    }
    if let Some(gateway) = service.gateway() {
        let is_on_node = alloc.group().is_some_and(|group| !group.has_own_network());
        for (port, name) in gateway.routes() {
            let port = u16::try_from(port).map_err(|_| format!("{port} is not a port"))?;
            let granted = alloc.resources.ports.iter().find(|own| is_on_node && own.value == port);
            let addresses = gateway
                .bind_addresses(port.into(), granted.and_then(|own| own.host_ip.parse().ok()).unwrap_or(any));
            ports
                .upstreams
                .extend(addresses.into_iter().map(|ip| (SocketAddr::new(ip, port), name.to_owned())));
        }
    }
    for exposed in service
        .proxy()
        .and_then(|proxy| proxy.expose.as_ref())
        .into_iter()
        .flat_map(|expose| expose.paths.iter())
    {
        let written = variables.text(&exposed.path);
        let path = format!("/{}", written.split('?').next().unwrap_or_default().trim_start_matches('/'));
        let port = u16::try_from(exposed.local_path_port).ok().filter(|given| *given > 0).unwrap_or(port);
        ports.exposed.entry(listener(&exposed.listener_port)?).or_default().insert(path, port);
    }
    Ok(ports)
}

/// `NOMAD_UPSTREAM_…`, with each name as it is written and with underscores.
pub(crate) fn upstream_variables(alloc: &Allocation) -> BTreeMap<String, String> {
    let mut variables = BTreeMap::new();
    for upstream in
        alloc.group().into_iter().flat_map(|group| group.mesh_services()).flat_map(Service::upstreams)
    {
        let (name, ip, port) =
            (&upstream.destination_name, upstream.bind_address(), upstream.local_bind_port);
        for (part, value) in
            [("ADDR", gotext::host_port(ip, port)), ("IP", ip.to_owned()), ("PORT", port.to_string())]
        {
            for name in [name, &name.replace(['-', '.'], "_")] {
                variables.insert(format!("NOMAD_UPSTREAM_{part}_{name}"), value.clone());
            }
        }
    }
    variables
}
