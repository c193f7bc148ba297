//! Gives each check with `expose = true` a path in its sidecar, and a port if it names none.

use std::collections::BTreeMap;

use sorting::Inserted;

use super::Present;
use crate::job::connect::ExposePath;
use crate::job::{CheckKind, Service, ServiceCheck, TaskGroup};

const GRPC_PATH: &str = "/grpc.health.v1.Health/Check";

impl TaskGroup {
    pub(super) fn expose_checks(&mut self, present: &mut Present) {
        let ports = self.fixed_ports();
        let [network] = &mut self.networks[..] else { return };
        for service in self.services.iter_mut().filter(|service| service.sidecar().is_some()) {
            let (Some(local_path_port), mut paths) = (local_port(&ports, service), Vec::new()) else {
                continue;
            };
            let generated = format!("svc_{}_ck_", service.name);
            for (number, check) in service.checks.iter_mut().filter(|check| is_exposed(check)).enumerate() {
                if check.port_label.is_empty() {
                    check.port_label = format!("{generated}{number:06x}");
                    present.add_port(network, check.port_label.clone());
                }
                let is_grpc = check.kind.ignoring_case() == CheckKind::Grpc;
                paths.push(ExposePath {
                    listener_port: check.port_label.clone(),
                    local_path_port,
                    path: if is_grpc { GRPC_PATH.to_owned() } else { check.path.clone() },
                    protocol: check.protocol.clone(),
                });
            }
            let mut sidecar = service.connect.as_mut().and_then(|connect| connect.sidecar_service.as_mut());
            // A job that is read, edited and registered again has the paths of its former checks.
            if let Some(expose) = sidecar.as_mut().and_then(|sidecar| sidecar.proxy.as_mut()?.expose.as_mut())
            {
                let current: BTreeMap<_, _> = paths.iter().map(|path| (&path.listener_port, path)).inserted();
                expose.paths.0.retain(|path| {
                    !path.listener_port.starts_with(&generated)
                        || current.get(&path.listener_port) == Some(&path)
                });
            }
            if let Some(sidecar) = sidecar.filter(|_| !paths.is_empty()) {
                super::add(
                    &mut sidecar.proxy.get_or_insert_default().expose.get_or_insert_default().paths.0,
                    paths,
                );
            }
        }
    }

    /// An exposed check whose service has no port that is known before it is placed.
    pub(in crate::job) fn check_without_local_port(&self) -> Option<(&Service, &ServiceCheck)> {
        let ports = std::cell::LazyCell::new(|| self.fixed_ports());
        let mut lacking = self
            .services
            .iter()
            .filter(|service| service.sidecar().is_some() && local_port(&ports, service).is_none());
        lacking.find_map(|service| Some((service, service.checks.iter().find(|check| is_exposed(check))?)))
    }

    /// By label, the number inside the group's network, or 0.
    fn fixed_ports(&self) -> BTreeMap<String, i64> {
        let all = self
            .networks
            .iter()
            .flat_map(|network| network.reserved_ports.iter().chain(&network.dynamic_ports));
        all.map(|port| (port.label.clone(), if port.to > 0 { port.to } else { port.value })).inserted()
    }
}

fn is_exposed(check: &ServiceCheck) -> bool {
    check.expose && matches!(check.kind.ignoring_case(), CheckKind::Http | CheckKind::Grpc)
}

fn local_port(ports: &BTreeMap<String, i64>, service: &Service) -> Option<i64> {
    ports
        .get(&service.port_label)
        .copied()
        .or_else(|| service.port_label.parse().ok())
        .filter(|port| *port > 0)
}
