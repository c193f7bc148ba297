//! Saved connections, which users know as contexts (`docs/operate/contexts.md`).
//!
//! A context's token is sent only over a connection that the context's own CA and server name have verified.

mod choice;
pub(crate) mod discovery;
mod error;
mod learning;
mod store;

pub(crate) use choice::connection;
pub use error::ContextError;
pub(crate) use learning::Learning;
pub use store::Store;

use crate::args::Connection;
use serde::{Deserialize, Serialize};
use transport::ClientTls;

/// Chooses a context in place of the current one.
pub(crate) const VARIABLE: &str = "DROVER_CONTEXT";
/// The name that stands for no context.
pub(crate) const NONE: &str = "none";

/// What is saved under a name. It has no `Debug`, which would show the token.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Context {
    /// The URLs that the user gave. They are tried first, because a tunnel may be the only way to the servers.
    pub addresses: Vec<String>,
    /// The URLs that the cluster has named.
    pub servers: Vec<String>,
    /// The name that a certificate must have. Empty: the host of the address.
    pub server_name: String,
    /// Whether the context has a CA file. Without one, the host's trust store is used.
    pub has_ca: bool,
    /// Absolute paths, or empty.
    pub client_cert: String,
    pub client_key: String,
    pub token: String,
}

impl Context {
    /// All URLs, in the order to try them.
    pub(crate) fn urls(&self) -> Vec<&str> {
        let others = self.servers.iter().filter(|server| !self.addresses.contains(server));
        self.addresses.iter().chain(others).map(String::as_str).take(crate::http::ADDRESSES_MAX).collect()
    }

    /// Also drops a given address that was a server's and no longer is, or every command would wait for it first.
    fn replace_servers(&mut self, servers: Vec<String>) {
        let Some(first) = servers.first() else { return };
        self.addresses.retain(|address| servers.contains(address) || !self.servers.contains(address));
        if self.addresses.is_empty() {
            self.addresses.push(first.clone());
        }
        self.servers = servers;
    }

    /// The former servers stay as the last ones to try, because the one that has responded may be out of date itself.
    fn add_servers(&mut self, servers: Vec<String>) {
        let former = Vec::from_iter(self.servers.iter().filter(|known| !servers.contains(known)).cloned());
        self.replace_servers(servers);
        self.servers.extend(former);
        self.servers.truncate(crate::http::ADDRESSES_MAX);
    }

    fn connection(&self, ca_file: &std::path::Path) -> Connection {
        let tls = ClientTls {
            ca_cert: if self.has_ca { ca_file.display().to_string() } else { String::new() },
            client_cert: self.client_cert.clone(),
            client_key: self.client_key.clone(),
            server_name: self.server_name.clone(),
            ..ClientTls::default()
        };
        Connection { address: self.urls().join(","), token: self.token.clone(), tls, ..Connection::default() }
    }
}

/// The name that the certificates of a region's servers have, and those of its nodes lack.
pub fn server_name(region: &str) -> String {
    transport::Role::Server.name_in(region)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_is_no_longer_named_is_tried_last() {
        let list = |text: &str| text.split(' ').map(str::to_owned).collect();
        let mut context = Context { addresses: list("a"), servers: list("a b"), ..Context::default() };
        context.add_servers(list("b c"));
        assert_eq!(context.urls(), ["b", "c", "a"]);
    }

    #[test]
    fn a_former_server_is_forgotten_and_a_tunnel_is_kept() {
        let list = |text: &str| text.split(' ').map(str::to_owned).collect();
        for (given, tried) in [("a", "b c"), ("c", "c b"), ("a tunnel", "tunnel b c")] {
            let mut context =
                Context { addresses: list(given), servers: list("a b c"), ..Context::default() };
            context.replace_servers(list("b c"));
            assert_eq!(context.urls().join(" "), tried);
            assert!(!context.addresses.is_empty(), "the store would take it for damaged");
        }
    }
}
