//! `server force-leave`: remove a failed server from the cluster.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use serde_json::{Value, json};

flags! {
    #[derive(Debug)]
    struct ServerForceLeave {
        general: General,
        /// Also remove the server from the member list
        prune: bool,
        /// The server's name.
        node: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("force-leave", "Remove a failed server from the cluster", run)
        .usage("[options] <server>")
        .example("server3.global")
        .arity(Arity::one("<node>"))
}

async fn run(args: &ServerForceLeave, _console: Console) -> Result<u8, Failure> {
    let mut query = vec![("node", args.node.as_str())];
    if args.prune {
        query.push(("prune", "1"));
    }
    client(&args.general)?
        .put::<_, Value>("/v1/agent/force-leave", &query, &json!(null))
        .await
        .map_err(|e| Failure::because(&format!("Error force-leaving server {}", args.node), &e))?;
    Ok(0)
}
