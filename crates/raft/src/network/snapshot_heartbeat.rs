//! Sends heartbeats during a snapshot transfer, because openraft sends none.
//!
//! Without them the follower would consider the leader dead. An election would restart the transfer, and a server that
//! was away for long might never catch up.

use std::convert::Infallible;

use openraft::error::RaftError;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse};

use crate::log_types::Vote;
use crate::network::method::Method;
use crate::network::peers::{Peers, call};
use crate::type_config::TypeConfig;

/// Sends heartbeats to the follower at `addr` until dropped. Replies are ignored, because the snapshot's reply says the
/// same.
pub(super) async fn send_heartbeats(peers: &Peers, addr: &str, follower: u64, vote: Vote) -> Infallible {
    loop {
        let heartbeat = AppendEntriesRequest::<TypeConfig> {
            vote,
            prev_log_id: None,
            entries: Vec::new(),
            leader_commit: None,
        };
        let beat = async {
            let _: Result<Result<AppendEntriesResponse<u64>, RaftError<u64>>, _> =
                call(peers, addr, follower, Method::AppendEntries, heartbeat, peers.heartbeat).await;
        };
        tokio::join!(beat, tokio::time::sleep(peers.heartbeat));
    }
}
