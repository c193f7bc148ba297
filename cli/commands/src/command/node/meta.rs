//! `node meta`: interact with the metadata of nodes.

mod apply;
mod read;

use crate::console::Failure;
use crate::definition::Command;
use crate::find;
use crate::http::ApiClient;

const PATH: &str = "/v1/client/metadata";

pub(super) fn command() -> Command {
    let subcommands = vec![apply::command(), read::command()];
    Command::group("meta", "Interact with the metadata of nodes", subcommands).usage("[subcommand]")
}

/// Resolves a prefix to a node ID. An empty ID means the queried agent's node.
async fn target(client: &ApiClient, prefix: Option<&str>) -> Result<String, Failure> {
    match prefix.filter(|prefix| !prefix.is_empty()) {
        None => Ok(String::new()),
        Some(prefix) => find::node(client, prefix).await.map(|node| node.id).map_err(find::or_id),
    }
}
