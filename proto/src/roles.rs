//! The role that each gRPC method and each kind of peer connection requires.

use tonic::Status;
use transport::{Peer, Role, log_refusal};

use crate::peer_connection::Topic;

/// Forwarding of HTTP requests, which the receiver authorizes itself.
const FORWARDING: [&str; 3] =
    ["/drover.v1.Server/Forward", "/drover.v1.Server/ForwardUpload", "/drover.v1.Server/Converse"];
/// What client agents may call besides. Every other method, a new one too, is for the servers of this region.
const OF_CLIENTS: [&str; 3] =
    ["/drover.v1.NodeAgent/Session", "/drover.v1.NodeAgent/Answer", "/drover.v1.Server/Identify"];
/// What the servers of other regions may call besides.
const OF_FOREIGN_SERVERS: [&str; 4] = [
    "/drover.v1.Federation/Exchange",
    "/drover.v1.Federation/Follow",
    "/drover.v1.Federation/Users",
    "/drover.v1.Federation/Standings",
];
/// Longest method name in the log, in characters.
const LOGGED_NAME_MAX: usize = 100;

/// Checks that `peer` may call the gRPC method at `path`.
///
/// # Errors
/// Permission denied. The reason is logged.
pub fn admit_call(peer: &Peer, path: &str) -> Result<(), Status> {
    let also: &[Role] = match path {
        _ if FORWARDING.contains(&path) => &[Role::Client, Role::ForeignServer],
        _ if OF_CLIENTS.contains(&path) => &[Role::Client],
        _ if OF_FOREIGN_SERVERS.contains(&path) => &[Role::ForeignServer],
        _ => &[],
    };
    require(peer, also, path)
}

pub(crate) fn admit_connection(peer: &Peer, topic: Topic) -> Result<(), Status> {
    match topic {
        Topic::Raft => require(peer, &[], "a raft connection"),
        Topic::Relay => require(peer, &[Role::Client, Role::ForeignServer], "a relay connection"),
        Topic::Enrollment => Ok(()),
    }
}

/// Admits the servers of this region, and the roles in `also`.
fn require(peer: &Peer, also: &[Role], what: &str) -> Result<(), Status> {
    if peer.role >= Role::Server || also.contains(&peer.role) {
        return Ok(());
    }
    let name = also.first().unwrap_or(&Role::Server).name_in("<region>");
    log_refusal(peer.ip, &format!("wrong role: {what:.LOGGED_NAME_MAX$} requires a certificate for {name}"));
    Err(Status::permission_denied("Permission denied"))
}
