//! Generates the task and the proxy bind addresses of Consul Connect gateways.

use super::Present;
use crate::job::TaskGroup;
use crate::job::defaults::SECOND_NS;
use crate::job::gateway::{BindAddress, Gateway, GatewayProxy};
use crate::wire::{Map, Ns};

pub(super) const CONNECT_TIMEOUT: Ns = Ns(5 * SECOND_NS);
const ANY_ADDRESS: &str = "0.0.0.0";

impl TaskGroup {
    /// Adds the task of every gateway, and fills its proxy, unless they are there already.
    pub(super) fn add_gateways(&mut self, present: &mut Present) {
        let bridged = self.networks.first().is_some_and(|network| network.mode == "bridge");
        for service in &mut self.services {
            let Some(connect) = &mut service.connect else { continue };
            let Some(gateway) = connect.gateway.as_mut().filter(|_| connect.sidecar_service.is_none()) else {
                continue;
            };
            gateway.fill_proxy(bridged);
            let listeners = gateway.ingress.iter_mut().flat_map(|ingress| &mut ingress.listeners);
            for listener in listeners.filter(|listener| listener.protocol.is_empty()) {
                "tcp".clone_into(&mut listener.protocol);
            }
        }
        for service in &self.services {
            let Some(prefix) = service.gateway().map(Gateway::prefix) else { continue };
            if present.kinds.insert(format!("{prefix}:{}", service.name)) {
                let task = self.envoy_of(service);
                self.tasks.push(task);
            }
            if prefix == "connect-mesh"
                && let Some(network) = self.networks.first_mut()
            {
                present.add_port(network, format!("{prefix}-{}-lan", service.name));
            }
        }
    }
}

impl Gateway {
    pub(super) fn prefix(&self) -> &'static str {
        match (&self.terminating, &self.mesh) {
            (Some(_), _) => "connect-terminating",
            (None, Some(_)) => "connect-mesh",
            (None, None) => crate::mesh::INGRESS,
        }
    }

    fn fill_proxy(&mut self, bridged: bool) {
        let mut addresses = Map::default();
        let mut listen = |name: &str, port: i64| {
            let address = BindAddress { address: ANY_ADDRESS.to_owned(), port, ..BindAddress::default() };
            addresses.insert(name.to_owned(), address);
        };
        for listener in self.ingress.iter().flat_map(|ingress| &ingress.listeners) {
            for service in &listener.services {
                listen(&service.name, listener.port);
            }
        }
        // -1 stands for a dynamic port.
        if self.terminating.is_some() {
            listen("default", -1);
        }
        if self.mesh.is_some() {
            listen("lan", -1);
            listen("wan", -1);
        }
        let proxy = self.proxy.get_or_insert_with(GatewayProxy::default);
        proxy.connect_timeout.get_or_insert(CONNECT_TIMEOUT);
        if bridged
            && proxy.envoy_gateway_bind_addresses.is_empty()
            && !proxy.envoy_gateway_bind_tagged_addresses
        {
            proxy.envoy_gateway_no_default_bind = true;
            proxy.envoy_gateway_bind_addresses = addresses;
        }
    }
}
