//! `operator raft list-peers`: list the Raft peers.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::view;
use api::agent::RaftConfiguration;

flags! {
    #[derive(Debug)]
    struct RaftListPeers {
        general: General,
        /// Allow any server to respond, not only the leader
        stale: bool,
    }
}

pub(super) fn command() -> Command {
    Command::new("list-peers", "List the Raft peers", run).example("-stale").arity(Arity::none())
}

async fn run(args: &RaftListPeers, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let stale = if args.stale { "true" } else { "false" };
    let (answer, _) = client
        .get_typed::<RaftConfiguration>("/v1/operator/raft/configuration", &[("stale", stale)])
        .await
        .map_err(|e| Failure::because("Error: failed to retrieve raft configuration", &e))?;
    console.line(view::server::peers(&answer.servers));
    Ok(0)
}
