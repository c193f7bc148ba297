//! `operator raft transfer-leadership`: transfer leadership to another server.

use super::{RaftPeer, named};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use serde_json::{Value, json};

pub(super) fn command() -> Command {
    Command::new("transfer-leadership", "Transfer leadership to another server", run)
        .example("-peer-address=10.0.0.2:4647")
        .arity(Arity::none())
}

async fn run(args: &RaftPeer, console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error transferring leadership to peer";
    let Some((how, peer)) = named(args) else {
        return Err(Failure::new(format!(
            "{error_prefix}: an address or id is required for the destination peer"
        )));
    };
    if args.peer_id.is_some() && args.peer_address.is_some() {
        return Err(Failure::new(format!("{error_prefix}: give either an address or an id, not both")));
    }
    client(&args.general)?
        .put::<_, Value>("/v1/operator/raft/transfer-leadership", &[(how, peer)], &json!(null))
        .await
        .map_err(|e| Failure::because(error_prefix, &e))?;
    console.line(format!("Transferred leadership to peer with {how} {peer:?}"));
    Ok(0)
}
