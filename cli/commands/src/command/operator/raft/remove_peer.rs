//! `operator raft remove-peer`: remove a server from the Raft configuration.

use super::{RaftPeer, named};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use serde_json::Value;

pub(super) fn command() -> Command {
    Command::new("remove-peer", "Remove a server from the Raft configuration", run)
        .example("-peer-id=1043836838591936")
        .arity(Arity::none())
}

async fn run(args: &RaftPeer, console: Console) -> Result<u8, Failure> {
    let Some((how, peer)) = named(args) else { return Err(Failure::new("Missing peer id required")) };
    client(&args.general)?
        .delete::<Value>("/v1/operator/raft/peer", &[(how, peer)])
        .await
        .map_err(|e| Failure::because("Error removing peer", &e))?;
    console.line(format!("Removed peer with {how} {peer:?}"));
    Ok(0)
}
