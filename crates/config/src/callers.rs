//! Who may call a port of an agent that asks for neither a token nor a certificate. See `docs/reference/callers.md`.
//!
//! The rule goes by the caller's address and not by the one that the agent binds to, because behind NAT the internet
//! arrives at a private address.

use std::net::{IpAddr, SocketAddr};

use ipnet::IpNet;
use runtime::network::{is_own, is_private};
use serde::Deserialize;
use thiserror::Error;

use super::{Acl, Config};

/// Stands for every user, and for every host name.
const ALL: &str = "*";

/// An entry of `trusted_networks`: a range, or one address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct TrustedNetwork(pub IpNet);

impl TryFrom<String> for TrustedNetwork {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let range = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
        range
            .map(TrustedNetwork)
            .map_err(|_| format!("{text:?} is neither an address nor a range such as 192.0.2.0/24"))
    }
}

/// A port that cannot tell who calls it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OpenPort {
    /// The HTTP API or Consul's, without ACLs.
    Api,
    /// The route that gives the first token to its first caller.
    Bootstrap,
    Dns,
    /// RPC without TLS, in a cluster without ACLs.
    Rpc,
    /// RPC without TLS, whose callers get past the cluster's ACLs.
    RpcUnderAcls,
}

impl OpenPort {
    /// Whom the port serves, as a sentence without its full stop.
    pub fn serves(self) -> &'static str {
        match self {
            OpenPort::Api => "Without ACLs, an agent's API serves only its machine and private addresses",
            OpenPort::Bootstrap => {
                "An agent gives the first token only to its machine and to private addresses"
            }
            OpenPort::Dns => "An agent's DNS serves only its machine and private addresses",
            OpenPort::Rpc => "Without TLS, a server's RPC serves only its machine and private addresses",
            OpenPort::RpcUnderAcls => "With ACLs and without TLS, a server's RPC serves only its own machine",
        }
    }
}

/// Why a caller is not served. Each text names the key that would let it in.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum RefusedCaller {
    #[error("{}. To let {address} in, add its range to trusted_networks in that agent's configuration.", port.serves())]
    Address { port: OpenPort, address: IpAddr },
    #[error(
        "On its machine, this agent serves only root and the user who has started it. To let the user {0} in, add that to \
         trusted_users in the agent's configuration."
    )]
    User(String),
    #[error(
        "This agent cannot tell which user of its machine calls it. To serve all of them, set trusted_users = [\"*\"] in its \
         configuration."
    )]
    UnknownUser,
    #[error(
        "This agent does not serve the host name {0:?}, because any web page could point a name at it. If the name is yours, \
         add it to trusted_hosts in the agent's configuration."
    )]
    Host(String),
}

#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("trusted_users: this machine has no user {0:?}")]
pub struct NoSuchUser(String);

/// The rule, with an agent's keys. The default has none of them.
#[derive(Debug, Clone, Default)]
pub struct Callers {
    networks: Vec<IpNet>,
    users: Users,
    /// In lower case: the agent's own names, and then `trusted_hosts`.
    hosts: Vec<String>,
    lists_hosts: bool,
}

#[derive(Debug, Clone, Default)]
enum Users {
    /// No key names any, so the port decides.
    #[default]
    Unnamed,
    All,
    Named(Vec<u32>),
}

impl Config {
    /// True for a server that accepts RPC without TLS.
    pub(crate) fn has_plain_rpc(&self) -> bool {
        self.server.enabled && (!self.tls.rpc || self.tls.rpc_upgrade_mode)
    }

    /// # Errors
    /// `trusted_users` has a name that this machine does not know.
    pub fn callers(&self) -> Result<Callers, NoSuchUser> {
        let users = match self.trusted_users.as_slice() {
            [] => Users::Unnamed,
            names if names.iter().any(|name| name == ALL) => Users::All,
            names => Users::Named(names.iter().map(|name| uid_of(name)).collect::<Result<_, _>>()?),
        };
        Ok(Callers { users, ..self.callers_of_other_machines() })
    }

    /// The part of the rule that is the same on every machine.
    pub fn callers_of_other_machines(&self) -> Callers {
        let advertised =
            gotext::split_host_port(&self.advertise.http).map_or(&*self.advertise.http, |(host, _)| host);
        let own =
            ["localhost", "*.localhost", advertised, &self.bind_addr, &self.node_name(), &super::host_name()]
                .map(str::to_owned);
        let bound = self.addresses.http.split_whitespace().map(str::to_owned);
        let hosts = own.into_iter().chain(bound).chain(self.trusted_hosts.iter().cloned());
        Callers {
            networks: self.trusted_ranges(),
            users: Users::Unnamed,
            hosts: hosts.map(|host| host.trim_end_matches('.').to_ascii_lowercase()).collect(),
            lists_hosts: !self.trusted_hosts.is_empty(),
        }
    }

    pub(super) fn warnings_about_callers(&self) -> Vec<String> {
        let trusts_all = self.trusted_networks.iter().any(|range| range.0.prefix_len() == 0);
        let is_open = trusts_all && (!self.acl.enabled || self.has_plain_rpc());
        let open = is_open.then_some(
            "trusted_networks has every address, so each caller that reaches this agent controls the cluster; turn on TLS and \
             ACLs. To open only the tasks' ports, set client.guard_private_ports = false instead",
        );
        // This is no error, because the files may be meant for another machine.
        open.map(str::to_owned)
            .into_iter()
            .chain(self.callers().err().map(|unknown| unknown.to_string()))
            .collect()
    }

    pub fn trusted_ranges(&self) -> Vec<IpNet> {
        self.trusted_networks.iter().map(|network| network.0).collect()
    }
}

impl Acl {
    /// What a server's RPC port is to a peer without TLS.
    pub fn open_rpc_port(&self) -> OpenPort {
        if self.enabled { OpenPort::RpcUnderAcls } else { OpenPort::Rpc }
    }
}

impl Callers {
    /// Decides on a caller's address alone.
    ///
    /// # Errors
    /// The port does not serve that address.
    pub fn admit_address(&self, port: OpenPort, address: IpAddr) -> Result<(), RefusedCaller> {
        let address = address.to_canonical();
        if self.serves_other_machine(port, address) || is_own(address) {
            Ok(())
        } else {
            Err(RefusedCaller::Address { port, address })
        }
    }

    /// The same for an address that is not the agent's own.
    pub fn serves_other_machine(&self, port: OpenPort, address: IpAddr) -> bool {
        port != OpenPort::RpcUnderAcls && is_private(address)
            || self.networks.iter().any(|range| range.contains(&address))
    }

    /// Decides on a TCP connection: on its address, and on its user if it comes from this machine.
    ///
    /// # Errors
    /// The port does not serve that caller.
    #[cfg(target_os = "linux")]
    pub fn admit_connection(
        &self,
        port: OpenPort,
        from: SocketAddr,
        to: SocketAddr,
    ) -> Result<(), RefusedCaller> {
        self.admit_address(port, from.ip())?;
        let named = match &self.users {
            Users::Named(named) => named.as_slice(),
            // Otherwise any task in the machine's network could act as a server.
            Users::Unnamed if port == OpenPort::RpcUnderAcls => &[],
            Users::Unnamed | Users::All => return Ok(()),
        };
        // A local caller may choose any of the machine's addresses as its own.
        if !is_own(from.ip().to_canonical()) {
            return Ok(());
        }
        match runtime::network::LocalSocket::of_connection(from, to) {
            Ok(Some(socket)) if named.contains(&socket.uid) || runs_the_agent(socket.uid) => Ok(()),
            Ok(Some(socket)) => Err(RefusedCaller::User(name_of(socket.uid))),
            Ok(None) | Err(_) => Err(RefusedCaller::UnknownUser),
        }
    }

    /// True if `trusted_hosts` is set, which turns the check of host names on for every request.
    pub fn lists_hosts(&self) -> bool {
        self.lists_hosts
    }

    /// Decides on the header `Host` of a request.
    ///
    /// # Errors
    /// It has a domain name that is neither the agent's nor listed.
    pub fn admit_host(&self, header: &str) -> Result<(), RefusedCaller> {
        let host = gotext::split_host_port(header).map_or(header, |(host, _)| host);
        // No page of the internet has a name without a dot, and hand-written clients often make one up.
        if !host.contains('.') || host.parse::<IpAddr>().is_ok() {
            return Ok(());
        }
        let name = host.trim_end_matches('.').to_ascii_lowercase();
        let covers =
            |entry: &String| entry.strip_prefix(ALL).map_or(*entry == name, |end| name.ends_with(end));
        if self.hosts.iter().any(covers) { Ok(()) } else { Err(RefusedCaller::Host(name)) }
    }
}

fn uid_of(name: &str) -> Result<u32, NoSuchUser> {
    let found = || Some(nix::unistd::User::from_name(name).ok()??.uid.as_raw());
    // An image may have no /etc/passwd.
    let root = (name == "root").then_some(0);
    root.or(name.parse().ok()).or_else(found).ok_or_else(|| NoSuchUser(name.to_owned()))
}

#[cfg(target_os = "linux")]
fn name_of(uid: u32) -> String {
    nix::unistd::User::from_uid(uid.into()).ok().flatten().map_or_else(|| uid.to_string(), |user| user.name)
}

/// True for root, for the agent's own user, and for the one who has become that with `sudo`, `doas` or `su`.
#[cfg(target_os = "linux")]
fn runs_the_agent(uid: u32) -> bool {
    let is_named_by = |text: Option<String>| text.is_some_and(|text| text.trim().parse() == Ok(uid));
    uid == 0
        || uid == nix::unistd::geteuid().as_raw()
        || is_named_by(std::env::var("SUDO_UID").ok())
        || is_named_by(std::fs::read_to_string("/proc/self/loginuid").ok())
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn callers(text: &str) -> Callers {
        crate::parse(text, "agent.hcl".as_ref()).unwrap().callers().unwrap()
    }

    #[test]
    fn a_port_serves_private_addresses_unless_that_gets_past_acls() {
        let (usual, opened) =
            (callers(""), callers(r#"trusted_networks = ["198.51.100.0/24", "10.254.0.7"]"#));
        for (address, expected) in [
            ("127.0.0.9", [true, true, true]),
            ("::ffff:127.0.0.1", [true, true, true]),
            ("10.254.0.7", [true, false, true]),
            ("::ffff:10.254.0.8", [true, false, false]),
            ("100.127.0.1", [true, false, false]),
            ("fd77::1", [true, false, false]),
            ("100.128.0.1", [false, false, false]),
            ("198.51.100.77", [false, false, true]),
            ("2001:db8::77", [false, false, false]),
        ] {
            let cases = [
                (&usual, OpenPort::Api),
                (&usual, OpenPort::RpcUnderAcls),
                (&opened, OpenPort::RpcUnderAcls),
            ];
            let served =
                cases.map(|(callers, port)| callers.admit_address(port, address.parse().unwrap()).is_ok());
            assert_eq!(served, expected, "{address}");
        }
    }

    #[test]
    fn only_addresses_and_known_names_are_hosts() {
        let callers =
            callers("name = \"Alpha.example\"\ntrusted_hosts = [\"drover.example\", \"*.corp.example\"]");
        let served = "127.0.0.1:4646 [::1]:4646 [::1] LOCALHOST:1 localhost. a.localhost agent alpha.example drover.example:443 a.corp.example";
        for host in served.split(' ') {
            assert_eq!(callers.admit_host(host), Ok(()), "{host}");
        }
        for host in
            "pages.example:4646 example. 127.0.0.1.example localhost.example a.drover.example mycorp.example"
                .split(' ')
        {
            assert_matches!(callers.admit_host(host), Err(RefusedCaller::Host(_)), "{host}");
        }
    }

    #[test]
    fn a_wrong_entry_names_its_key() {
        let wrong = crate::parse(r#"trusted_networks = ["10.0.0.0/33"]"#, "agent.hcl".as_ref()).unwrap_err();
        assert!(wrong.to_string().contains("trusted_networks"), "{wrong}");
        let config = crate::parse(r#"trusted_users = ["no-such-user"]"#, "agent.hcl".as_ref()).unwrap();
        assert!(config.callers().unwrap_err().to_string().starts_with("trusted_users"));
        assert_eq!(config.warnings_about_callers().len(), 1);
        let config = crate::parse(
            "data_dir = \"/d\"\nserver { enabled = true }\ntrusted_hosts = [\"https://a.example:8443\"]",
            "agent.hcl".as_ref(),
        )
        .unwrap();
        assert!(config.validate().unwrap_err().to_string().contains("trusted_hosts"));
    }

    #[test]
    fn to_trust_every_address_gets_a_warning_on_any_agent_that_it_opens() {
        for (agent, warnings) in [
            ("client { enabled = true }", 1),
            ("client { enabled = true }\nacl { enabled = true }", 0),
            ("server { enabled = true }\nacl { enabled = true }", 1),
        ] {
            let text = format!("trusted_networks = [\"0.0.0.0/0\"]\n{agent}");
            let config = crate::parse(&text, "agent.hcl".as_ref()).unwrap();
            assert_eq!(config.warnings_about_callers().len(), warnings, "{agent}");
        }
    }
}
