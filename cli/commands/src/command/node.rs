//! `node`: interact with nodes.

mod admit;
mod config;
mod copies;
pub(super) mod drain;
mod eligibility;
mod identity;
mod intro;
mod meta;
mod pool;
mod reclaim;
mod repair;
pub(super) mod status;

use crate::args::help_pointer;
use crate::command::shared::agent_self;
use crate::console::Failure;
use crate::definition::{Command, Completion};
use crate::find;
use crate::http::ApiClient;

pub(super) fn command() -> Command {
    let subcommands = vec![
        status::command(),
        drain::command(),
        eligibility::command(),
        admit::command(),
        config::command(),
        meta::command(),
        pool::command(),
        identity::command(),
        intro::command(),
        copies::command(),
        reclaim::command(),
        repair::command(),
    ];
    Command::group("node", "Interact with nodes", subcommands).completes(Completion::Ids(&["nodes"]))
}

fn usage(sentence: &str, command: &str) -> Failure {
    Failure::new(format!("{sentence}\n{}", help_pointer(&format!("node {command}"))))
}

/// Resolves `-self` or a prefix to a node ID.
async fn target(
    client: &ApiClient,
    own: bool,
    prefix: Option<&str>,
    command: &str,
) -> Result<String, Failure> {
    if own {
        let id = agent_self(client).await?.node_id().map(str::to_owned);
        return id.ok_or_else(|| Failure::new("The queried agent is not a client"));
    }
    match prefix {
        // `drain` and `eligibility` word their errors differently from `node status`.
        Some(prefix) => match find::node(client, prefix).await {
            Ok(node) => Ok(node.id),
            Err(failure) => {
                let error_prefix = if command == "drain" {
                    "Error updating drain specification"
                } else {
                    "Error updating scheduling eligibility"
                };
                Err(Failure::new(
                    find::or_id(failure).message.replace("Error querying node info", error_prefix),
                ))
            }
        },
        None => Err(usage("Node ID must be specified if -self isn't being used", command)),
    }
}
