//! `node`: interact with nodes.

mod config;
mod drain;
mod eligibility;
mod identity;
mod intro;
mod meta;
mod pool;
pub(super) mod status;

use crate::console::Failure;
use crate::definition::{Command, Completion};
use crate::find;
use crate::http::ApiClient;
use serde_json::Value;

pub(super) fn command() -> Command {
    let subcommands = vec![
        status::command(),
        drain::command(),
        eligibility::command(),
        config::command(),
        meta::command(),
        pool::command(),
        identity::command(),
        intro::command(),
    ];
    Command::group("node", "Interact with nodes", subcommands).completes(Completion::Ids(&["nodes"]))
}

fn usage(sentence: &str, command: &str) -> Failure {
    Failure::new(format!("{sentence}\nFor additional help try 'drover node {command} -help'"))
}

/// Resolves `-self` or a prefix to a node ID.
async fn target(
    client: &ApiClient,
    own: bool,
    prefix: Option<&str>,
    command: &str,
) -> Result<String, Failure> {
    if own {
        let (agent, _) = client
            .get::<Value>("/v1/agent/self", &[])
            .await
            .map_err(|e| Failure::because("Error querying agent info", &e))?;
        let id = agent["stats"]["client"]["node_id"].as_str().unwrap_or_default();
        if id.is_empty() {
            return Err(Failure::new("The queried agent is not a client"));
        }
        return Ok(id.to_owned());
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
