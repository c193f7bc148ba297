//! Tracks the addresses of servers. A name may resolve to several addresses.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use runtime::Mint;
use sorting::{Inserted, SliceOrder};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::options::DEFAULT_SERVER_PORT;
use crate::peers::consul::servers::ServerDirectory;

/// How long a round waits for names, before and after a server has told its peers. A later round has the slow ones.
const FIRST_LOOKUP_WAIT: Duration = Duration::from_secs(2);
const LOOKUP_WAIT: Duration = Duration::from_millis(300);
/// Most addresses that are remembered.
const SERVERS_MAX: usize = 256;

/// Configured servers and those learned from the cluster.
pub(super) struct Servers {
    configured: watch::Receiver<Vec<String>>,
    directory: Option<ServerDirectory>,
    learned: BTreeSet<String>,
    /// The next round does not ask Consul, so that a slow one does not delay a failover.
    just_learned: bool,
    /// The server of the last session. It may have ended that because it has no leader.
    pub(super) left: Option<SocketAddr>,
    mint: Mint,
}

impl Servers {
    pub(super) fn new(
        configured: watch::Receiver<Vec<String>>,
        directory: Option<ServerDirectory>,
        mint: Mint,
    ) -> Self {
        Servers { configured, directory, learned: BTreeSet::new(), just_learned: false, left: None, mint }
    }

    /// Stores the server list received from a server.
    pub(super) fn learn(&mut self, servers: &[String]) {
        if !servers.is_empty() {
            // Replace the list, so that removed servers are not tried forever.
            self.learned = servers.iter().take(SERVERS_MAX).cloned().inserted();
            self.just_learned = true;
        }
    }

    /// All resolved addresses, deduplicated and shuffled, with the server that was left at the end.
    pub(super) async fn addresses(&mut self) -> Vec<SocketAddr> {
        let mut addresses = BTreeSet::new();
        let mut configured = self.configured.borrow().clone();
        let asks = !std::mem::take(&mut self.just_learned) && configured.is_empty();
        // The program asks a cloud for such an entry, and adds the answer to the list.
        configured.retain(|entry| !cloud::LookUp::is_one(entry));
        if let Some(directory) = self.directory.as_ref().filter(|_| asks) {
            match directory.find().await {
                Ok(found) => configured.extend(found),
                Err(error) => tracing::warn!(error, "cannot find servers through Consul"),
            }
        }
        let limit = if self.learned.is_empty() { FIRST_LOOKUP_WAIT } else { LOOKUP_WAIT };
        let lookups = configured.iter().chain(&self.learned).map(|server| async move {
            let address = transport::with_port(server, DEFAULT_SERVER_PORT);
            (server, timeout(limit, transport::addresses_of(&address)).await)
        });
        for (server, found) in futures::future::join_all(lookups).await {
            match found {
                Ok(Ok(found)) => addresses.extend(found.into_iter().take(SERVERS_MAX)),
                Ok(Err(error)) => tracing::warn!(server, %error, "cannot resolve a server's name"),
                Err(_) => tracing::warn!(server, "the lookup of a server's name is slow; it goes on"),
            }
        }
        let place = |address| if Some(address) == self.left { u64::MAX } else { self.mint.below(u64::MAX) };
        let mut shuffled: Vec<_> = addresses.into_iter().map(|address| (place(address), address)).collect();
        shuffled.order();
        shuffled.into_iter().map(|(_, address)| address).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn learned_servers_are_tried_too_and_none_twice() {
        let (_, configured) = watch::channel(vec!["127.0.0.1:1".into(), "127.0.0.1:2".into()]);
        let mut servers = Servers::new(configured, None, Mint::seeded(1));
        servers.learn(&["127.0.0.1:2".into(), "127.0.0.1:3".into()]);
        servers.left = "127.0.0.1:1".parse().ok();
        let mut ports: Vec<u16> = servers.addresses().await.iter().map(SocketAddr::port).collect();
        assert_eq!(ports[2], 1, "the server that was left comes last");
        ports.sort_unstable();
        assert_eq!(ports, [1, 2, 3]);
    }
}
