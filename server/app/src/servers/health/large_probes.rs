//! Finds a path between the leader and another server that carries small packets and drops those of full size.
//!
//! These probes have connections of their own, because a lost packet holds up all that follows it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use proto::v1::AliveBatch;
use proto::v1::server_client::ServerClient;
use raft::Member;
use sorting::Inserted;
use transport::Lane;

use crate::{App, Servers};

/// More than a jumbo frame holds.
const BYTES: usize = 10_000;
/// The pause between two probes, and the time limit of one.
const PAUSE: Duration = Duration::from_secs(5);
const LOSSES_MIN: u32 = 3;

/// Never returns.
pub(crate) async fn run(app: Arc<App>) {
    let mut losses = BTreeMap::<u64, u32>::new();
    loop {
        tokio::time::sleep(PAUSE).await;
        let mut peers =
            if app.leads() { app.raft.members() } else { Vec::from_iter(app.servers().known_leader()) };
        peers.retain(|peer| peer.id != app.raft.server_id() && app.servers().reachable(peer.id));
        let answers = futures::future::join_all(peers.iter().map(|peer| arrives(&app, peer))).await;
        let lost = peers
            .iter()
            .zip(answers)
            .filter(|(peer, has_arrived)| !has_arrived && app.servers().reachable(peer.id));
        losses =
            lost.map(|(peer, _)| (peer.id, losses.get(&peer.id).map_or(1, |count| count + 1))).inserted();
        let lasting = losses.iter().filter(|(_, count)| **count >= LOSSES_MIN).map(|(id, _)| *id);
        app.health.large_probes_lost.store(Arc::new(lasting.collect()));
    }
}

async fn arrives(app: &App, peer: &Member) -> bool {
    let channels = &app.peers.for_large_probes;
    let Ok(channel) = channels.get(&peer.rpc_addr, Lane::Bulk) else { return false };
    // Every release ignores the nodes of a probe.
    let probe = AliveBatch {
        server_id: app.raft.server_id(),
        probe: true,
        node_ids: vec!["-".repeat(BYTES)],
        ..AliveBatch::default()
    };
    let answer =
        tokio::time::timeout(app.raft.stretched(PAUSE), ServerClient::new(channel).alive(probe)).await;
    let has_arrived = matches!(answer, Ok(Ok(_)));
    if !has_arrived {
        channels.forget(&peer.rpc_addr);
    }
    has_arrived
}

impl Servers<'_> {
    /// The leader, if large probes between it and this server are lost in either direction.
    pub(crate) fn leader_beyond_large_probes(self, server: u64) -> Option<Member> {
        let loses =
            |from, to| self.reachable(from) && self.seen(from).condition.large_probes_lost.contains(&to);
        self.known_leader().filter(|leader| loses(leader.id, server) || loses(server, leader.id))
    }
}
