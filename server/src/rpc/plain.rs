//! Applies [the rule on callers](config::Callers) to the peers of an RPC port that come without TLS.

use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use config::{Callers, OpenPort};
use futures::future::join_all;
use model::NodeStatus;
use transport::PlainGuard;

use super::agent::admit;

/// A name that takes longer has no address to check.
const LOOK_UP_LIMIT: Duration = Duration::from_secs(2);
/// The most peers that an error lists.
const LISTED_MAX: usize = 10;

/// The servers and nodes of the cluster that this server would refuse.
#[derive(Debug, thiserror::Error)]
pub struct RefusedPeers {
    peers: Vec<String>,
    port: OpenPort,
}

impl fmt::Display for RefusedPeers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (listed, others) = self.peers.split_at(self.peers.len().min(LISTED_MAX));
        write!(f, "this server would refuse {}", listed.join(", "))?;
        if !others.is_empty() {
            write!(f, " and {} more", others.len())?;
        }
        write!(f, ". {}. Turn TLS on, or add their ranges to trusted_networks.", self.port.serves())
    }
}

pub(super) fn guard(callers: Arc<Callers>, port: OpenPort) -> PlainGuard {
    Arc::new(move |from, to| callers.admit_connection(port, from, to).map_err(|refusal| refusal.to_string()))
}

/// The entries of `retry_join`, each in words and with its address.
pub fn seeds(addresses: &[String]) -> Vec<(String, String)> {
    addresses.iter().map(|seed| ("the server".to_owned(), seed.clone())).collect()
}

/// The other servers, those of other regions and the nodes that are not down, each in words and with its address.
pub(crate) async fn stored_peers(raft: &raft::Raft) -> Vec<(String, String)> {
    let (state, own) = (raft.state(), raft.server_id());
    let members = raft.stored_members().await.into_iter().filter(|member| member.id != own);
    let members = members.map(|member| (format!("the server {:?}", member.name), member.rpc_addr));
    let foreign = state.regions().flat_map(|region| &region.servers).filter(|server| server.id != own);
    let foreign = foreign.map(|server| (format!("the server {:?}", server.name), server.rpc_addr.clone()));
    let nodes = state.nodes().filter(|node| node.status != NodeStatus::Down);
    let nodes = nodes.map(|node| (format!("the node {:?}", node.name), admit::last_caller(node).to_owned()));
    members.chain(foreign).chain(nodes).collect()
}

/// Checks peers, each given in words and with its `host` or `host:port`.
///
/// # Errors
/// The port would refuse some of them.
pub async fn check_peers(
    callers: &Callers,
    port: OpenPort,
    peers: Vec<(String, String)>,
) -> Result<(), RefusedPeers> {
    let found = join_all(peers.iter().map(|(_, address)| addresses_of(address))).await;
    let refused = peers.iter().zip(found).filter_map(|((peer, address), found)| {
        // A peer with several addresses may call from any of them, so one that is served is enough.
        let verdict = found.into_iter().map(|ip| callers.admit_address(port, ip)).reduce(Result::or)?;
        verdict.is_err().then(|| format!("{peer} at {address}"))
    });
    let peers = Vec::from_iter(refused);
    if peers.is_empty() { Ok(()) } else { Err(RefusedPeers { peers, port }) }
}

async fn addresses_of(address: &str) -> Vec<IpAddr> {
    let address = transport::with_port(address, 1);
    let found = tokio::time::timeout(LOOK_UP_LIMIT, transport::addresses_of(&address)).await;
    found.into_iter().flatten().flatten().map(|found| found.ip()).collect()
}
