//! Ingress gateways for TCP: where they listen, and which of their keys Drover's proxy does not follow.

use std::collections::BTreeSet;
use std::net::IpAddr;

use sorting::Inserted;

use super::gateway::CONNECT_TIMEOUT;
use crate::job::TaskGroup;
use crate::job::connect::Proxy;
use crate::job::gateway::{BindAddress, Gateway, GatewayTls, Listener};
use crate::mesh::is_name;

impl Gateway {
    /// Each listener's port, with the service to which it leads.
    pub fn routes(&self) -> impl Iterator<Item = (i64, &str)> {
        self.listeners()
            .filter_map(|listener| Some((listener.port, listener.services.first()?.name.as_str())))
    }

    /// The addresses of a listener: those named with its port, or else all that are named. `usual` counts too, unless the
    /// job turns it off and names others.
    pub fn bind_addresses(&self, port: i64, usual: IpAddr) -> Vec<IpAddr> {
        let has_own = self.named_addresses().any(|bound| bound.port == port);
        let named = self.named_addresses().filter(|bound| bound.port == port || !has_own);
        let mut all = Vec::from_iter(named.filter_map(|bound| bound.address.parse::<IpAddr>().ok()));
        if all.is_empty() || self.proxy.as_ref().is_none_or(|proxy| !proxy.envoy_gateway_no_default_bind) {
            all.push(usual);
        }
        // The kernel refuses a single address beside all of them. `::` covers IPv4 too.
        match all.iter().filter(|address| address.is_unspecified()).max() {
            Some(&any) if usual.is_unspecified() => vec![any.max(usual)],
            Some(&any) => vec![any],
            None => all,
        }
    }

    fn listeners(&self) -> impl Iterator<Item = &Listener> {
        self.ingress.iter().flat_map(|ingress| &ingress.listeners)
    }

    fn named_addresses(&self) -> impl Iterator<Item = &BindAddress> {
        self.proxy.iter().flat_map(|proxy| proxy.envoy_gateway_bind_addresses.values())
    }

    pub(super) fn unbuilt_keys(&self) -> Vec<(bool, &'static str)> {
        let has_tls =
            |tls: &Option<GatewayTls>| tls.as_ref().is_some_and(|tls| *tls != GatewayTls::default());
        let mut keys = vec![
            (self.mesh.is_some(), "connect.gateway.mesh"),
            (self.terminating.is_some(), "connect.gateway.terminating"),
            (self.ingress.as_ref().is_some_and(|ingress| has_tls(&ingress.tls)), "gateway.ingress.tls"),
            (
                self.proxy.as_ref().is_some_and(|proxy| proxy.envoy_gateway_bind_tagged_addresses),
                "envoy_gateway_bind_tagged_addresses",
            ),
            (
                self.named_addresses().any(|bound| bound.address.parse::<IpAddr>().is_err()),
                "an address in envoy_gateway_bind_addresses that is not an IP address",
            ),
        ];
        let mut ports = BTreeSet::new();
        for listener in self.listeners() {
            if listener.protocol != "tcp" {
                keys.push((true, "a gateway's listener whose protocol is not \"tcp\""));
                continue;
            }
            keys.extend([
                (listener.services.len() > 1, "a gateway's listener with several services"),
                (listener.port > 65_535, "a gateway's listener with a port above 65535"),
                (!ports.insert(listener.port), "a gateway with two listeners on one port"),
            ]);
            for service in &listener.services {
                keys.extend([
                    (!is_name(&service.name), "a listener's service whose name is not a plain name"),
                    (has_tls(&service.tls), "listener.service.tls"),
                    (service.request_headers.is_some(), "listener.service.request_headers"),
                    (service.response_headers.is_some(), "listener.service.response_headers"),
                    (service.max_connections.is_some(), "listener.service.max_connections"),
                    (service.max_pending_requests.is_some(), "listener.service.max_pending_requests"),
                    (service.max_concurrent_requests.is_some(), "listener.service.max_concurrent_requests"),
                ]);
            }
        }
        keys
    }

    pub(super) fn idle_keys(&self) -> Vec<String> {
        let Some(proxy) = &self.proxy else { return Vec::new() };
        let options = proxy.config.keys().filter(|key| *key != Proxy::METRICS_KEY);
        let others = [
            proxy
                .connect_timeout
                .is_some_and(|timeout| timeout != CONNECT_TIMEOUT)
                .then_some("connect_timeout"),
            (!proxy.envoy_dns_discovery_type.is_empty()).then_some("envoy_dns_discovery_type"),
        ];
        let others = others.into_iter().flatten().map(|key| format!("gateway.proxy.{key}"));
        options.map(|key| format!("gateway.proxy.config.{key}")).chain(others).collect()
    }
}

impl TaskGroup {
    /// False if its tasks are in the node's network.
    pub fn has_own_network(&self) -> bool {
        self.networks.iter().any(|network| !matches!(network.mode.as_str(), "" | "host"))
    }

    /// Says what to add for each listener of a gateway to which no port of the group leads.
    pub fn listeners_without_port(&self) -> Vec<String> {
        let mut texts = Vec::new();
        let declared = std::cell::LazyCell::new(|| -> BTreeSet<_> {
            let all = self
                .networks
                .iter()
                .flat_map(|network| network.reserved_ports.iter().chain(&network.dynamic_ports));
            let is_mapped = self.has_own_network();
            all.map(|port| if port.to > 0 && is_mapped { port.to } else { port.value }).inserted()
        });
        for service in &self.services {
            for (port, _) in service
                .gateway()
                .into_iter()
                .flat_map(Gateway::routes)
                .filter(|(port, _)| !declared.contains(port))
            {
                texts.push(format!(
                    "The gateway {:?} listens on {port}, which is no port of the group {:?}; add a port with static = {port} to its network",
                    service.name, self.name
                ));
            }
        }
        texts
    }
}
