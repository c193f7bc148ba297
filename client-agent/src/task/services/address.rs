//! Chooses the address and the port of a service or a check by its `address_mode`. Pure.

use drivers::TaskAddress;
use drivers::network::AllocNetwork;
use model::job::AddressMode;
use model::resources::AllocatedPort;
use model::{Allocation, Node};

use crate::task::ports;

/// The addresses at which one task, or a group, can be reached.
pub(super) struct Addresses<'a> {
    node_ip: &'a str,
    /// Empty on the host network.
    alloc_ip: &'a str,
    driver: Option<&'a TaskAddress>,
    /// The task's ports come first, because other tasks may use the same labels.
    ports: Vec<AllocatedPort>,
}

impl<'a> Addresses<'a> {
    /// `task` is empty for the group's services.
    pub(super) fn of(
        alloc: &Allocation,
        node: &'a Node,
        network: &'a AllocNetwork,
        task: &str,
        driver: Option<&'a TaskAddress>,
    ) -> Self {
        let node_ip = node.resources.networks.first().map_or("", |network| &network.ip);
        let ports = [ports::of_task_alone(alloc, task), alloc.resources.ports.to_vec()].concat();
        Addresses { node_ip, alloc_ip: &network.ip, driver, ports }
    }

    /// `label` is a port's label or a number. By default the driver decides.
    pub(super) fn of_service(&self, label: &str, mode: &AddressMode) -> (String, i64) {
        let advertised = matches!(mode, AddressMode::Unset | AddressMode::Auto)
            && self.driver.is_some_and(|driver| driver.advertise);
        self.of_check(label, if advertised { &AddressMode::Driver } else { mode })
    }

    /// By default a check goes to the node's address.
    pub(super) fn of_check(&self, label: &str, mode: &AddressMode) -> (String, i64) {
        let port = self.ports.iter().find(|port| port.label == label);
        let outside = port.map_or_else(|| label.parse().unwrap_or(0), |port| i64::from(port.value));
        let inside = port.map(|port| port.to).filter(|to| *to > 0).unwrap_or(outside);
        match (mode, self.driver) {
            (AddressMode::Driver, Some(driver)) => {
                (driver.ip.clone(), driver.ports.get(label).copied().unwrap_or(inside))
            }
            (AddressMode::Driver | AddressMode::Alloc, _) if !self.alloc_ip.is_empty() => {
                (self.alloc_ip.to_owned(), inside)
            }
            // On the host network, every mode gives the node's address.
            _ => (port.map_or(self.node_ip, |port| &port.host_ip).to_owned(), outside),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_mode_gives_its_address() {
        let port = |label: &str, value, to| AllocatedPort {
            label: label.into(),
            value,
            to,
            host_ip: "public".into(),
            shared: false,
        };
        let ports = vec![port("http", 20_001, 80), port("old", 20_002, 0)];
        let bridged =
            TaskAddress { ip: "box".into(), advertise: false, ports: [("old".into(), 8080)].into() };
        let routed = TaskAddress { advertise: true, ..bridged.clone() };
        let cases = [
            ("", Some(&bridged), "auto", "http", "public:20001"),
            ("", Some(&bridged), "driver", "http", "box:80"),
            ("", Some(&bridged), "driver", "old", "box:8080"),
            ("", Some(&bridged), "driver", "81", "box:81"),
            ("", Some(&routed), "auto", "http", "box:80"),
            ("", Some(&routed), "host", "http", "public:20001"),
            ("", None, "driver", "81", "node:81"),
            ("group", None, "auto", "81", "node:81"),
            ("group", None, "alloc", "81", "group:81"),
            ("group", None, "alloc", "old", "group:20002"),
            ("group", None, "driver", "http", "group:80"),
        ];
        for (alloc_ip, driver, mode, label, expected) in cases {
            let addresses = Addresses { node_ip: "node", alloc_ip, driver, ports: ports.clone() };
            let (ip, port) = addresses.of_service(label, &mode.into());
            assert_eq!(format!("{ip}:{port}"), expected, "{mode} {label}");
        }
        let addresses = Addresses { node_ip: "node", alloc_ip: "", driver: Some(&routed), ports };
        assert_eq!(addresses.of_check("http", &AddressMode::Unset), ("public".to_owned(), 20_001));
    }
}
