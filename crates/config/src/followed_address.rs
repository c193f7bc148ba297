//! The addresses that a machine replaces in its configuration when their devices get others.

use std::collections::BTreeMap;
use std::net::IpAddr;

use runtime::network::is_private;
use serde::Deserialize;

use super::Config;

/// The addresses that each of a machine's devices has now.
pub type DeviceAddresses = BTreeMap<String, Vec<IpAddr>>;

/// An entry of `follow_addresses`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct FollowedAddress {
    device: String,
    /// As the other keys have it.
    address: IpAddr,
}

impl TryFrom<String> for FollowedAddress {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let parts = text.split_once('=').and_then(|(device, address)| Some((device, address.parse().ok()?)));
        let (device, address) = parts.ok_or_else(|| format!("{text:?} is not of the form eth0=10.0.0.1"))?;
        Ok(FollowedAddress { device: device.to_owned(), address })
    }
}

impl std::fmt::Display for FollowedAddress {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{}={}", self.device, self.address)
    }
}

impl FollowedAddress {
    /// `None` unless the machine has the address, and no other of its kind on that device, as with a floating address.
    pub fn find(address: IpAddr, devices: &DeviceAddresses) -> Option<FollowedAddress> {
        let (device, _) = devices.iter().find(|(_, own)| own.contains(&address))?;
        Some(FollowedAddress { device: device.clone(), address })
            .filter(|one| one.only_of_its_kind(devices).is_some())
    }

    /// `None` while the machine has the address. Only its device's one address of that kind replaces it, so that nothing
    /// is guessed, and no private port moves to a public address.
    pub fn replacement(&self, devices: &DeviceAddresses) -> Option<IpAddr> {
        self.only_of_its_kind(devices).filter(|_| !devices.values().flatten().any(|own| *own == self.address))
    }

    /// The only address of its device that has its family, and is private or public as it is.
    fn only_of_its_kind(&self, devices: &DeviceAddresses) -> Option<IpAddr> {
        let kind = |address: IpAddr| {
            let is_link_local = match address {
                IpAddr::V4(v4) => v4.is_link_local(),
                IpAddr::V6(v6) => v6.is_unicast_link_local(),
            };
            (address.is_ipv4(), is_private(address), is_link_local)
        };
        let mut alike = devices.get(&self.device)?.iter().filter(|other| kind(**other) == kind(self.address));
        alike.next().copied().filter(|_| alike.next().is_none())
    }
}

impl Config {
    /// Replaces each followed address that the machine has lost, there and in the keys that name it. Returns a sentence
    /// for each.
    pub fn follow_devices(&mut self, devices: &DeviceAddresses) -> Vec<String> {
        let mut sentences = Vec::new();
        for followed in self.follow_addresses.clone() {
            if let Some(new) = followed.replacement(devices) {
                let FollowedAddress { device, address } = followed;
                self.replace_address(address, new);
                sentences.push(format!(
                    "{device} has lost the address {address}, so the agent uses its new one, {new}"
                ));
            }
        }
        sentences
    }

    /// Changes only the keys that `cluster init` and `join` write.
    fn replace_address(&mut self, former: IpAddr, new: IpAddr) {
        let host_bits = if former.is_ipv4() { "/32" } else { "/128" };
        let replace = |word: &str| match word.strip_suffix(host_bits).unwrap_or(word).parse() {
            Ok::<IpAddr, _>(address) if address == former => {
                format!("{new}{}", if word.ends_with(host_bits) { host_bits } else { "" })
            }
            _ => word.to_owned(),
        };
        let ranges = self.client.host_network.values_mut().map(|network| &mut network.cidr);
        let others = [&mut self.bind_addr, &mut self.addresses.http, &mut self.client.network_interface];
        for value in ranges.chain(others) {
            *value = Vec::from_iter(value.split(' ').map(replace)).join(" ");
        }
        let followed = self.follow_addresses.iter_mut().filter(|followed| followed.address == former);
        followed.for_each(|followed| followed.address = new);
    }
}

#[cfg(test)]
mod tests {
    const TEXT: &str = r#"
        follow_addresses = ["eth1=10.0.0.1"]
        bind_addr = "10.0.0.1"
        addresses { http = "10.0.0.1 10.0.0.11" }
        client { host_network "public" { cidr = "10.0.0.1/32" } }"#;

    #[test]
    fn only_an_unambiguous_address_of_the_same_kind_is_followed() {
        for (of_eth1, expected) in [
            ("10.0.0.2 fe80::1 169.254.0.1 203.0.113.1", "10.0.0.2"),
            ("10.0.0.1 10.0.0.2", "10.0.0.1"),
            ("10.0.0.2 10.0.0.3", "10.0.0.1"),
            ("203.0.113.1", "10.0.0.1"),
        ] {
            let mut config = crate::parse(TEXT, "agent.hcl".as_ref()).unwrap();
            let addresses = of_eth1.split(' ').map(|address| address.parse().unwrap()).collect();
            config.follow_devices(&[("eth1".to_owned(), addresses)].into());
            let found =
                [&config.bind_addr, &config.addresses.http, &config.client.host_network["public"].cidr];
            assert_eq!(
                found,
                [expected, &format!("{expected} 10.0.0.11"), &format!("{expected}/32")],
                "{of_eth1}"
            );
        }
    }
}
