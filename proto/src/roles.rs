//! The role that each gRPC method and each kind of peer connection requires.

use tonic::Status;
use transport::{Peer, Role, log_refusal};

use crate::peer_connection::Topic;

/// What client agents may call: their session, and forwarding of HTTP requests, which the receiver authorizes itself.
/// Every other method, a new one too, is for servers.
const CLIENT_METHODS: [&str; 5] = [
    "/drover.v1.NodeAgent/Session",
    "/drover.v1.Server/Forward",
    "/drover.v1.Server/ForwardUpload",
    "/drover.v1.Server/Converse",
    "/drover.v1.Server/Identify",
];
/// Longest method name in the log, in characters.
const LOGGED_NAME_MAX: usize = 100;

/// Checks that `peer` may call the gRPC method at `path`.
///
/// # Errors
/// Permission denied. The reason is logged.
pub fn admit_call(peer: Peer, path: &str) -> Result<(), Status> {
    require(peer, if CLIENT_METHODS.contains(&path) { Role::Client } else { Role::Server }, path)
}

pub(crate) fn admit_connection(peer: Peer, topic: Topic) -> Result<(), Status> {
    match topic {
        Topic::Raft => require(peer, Role::Server, "a raft connection"),
        Topic::Relay => require(peer, Role::Client, "a relay connection"),
    }
}

fn require(peer: Peer, role: Role, what: &str) -> Result<(), Status> {
    if peer.role >= role {
        return Ok(());
    }
    let name = role.name_in("<region>");
    log_refusal(peer.ip, &format!("wrong role: {what:.LOGGED_NAME_MAX$} requires a certificate for {name}"));
    Err(Status::permission_denied("Permission denied"))
}
