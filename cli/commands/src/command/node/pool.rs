//! `node pool`: interact with node pools.

mod apply;
mod delete;
mod info;
mod init;
mod jobs;
mod list;
mod nodes;

use crate::args::{Format, General, Page};
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Command, Completion};
use crate::flags;
use crate::http::{ApiClient, path_segment};
use crate::{find, view};
use api::node_pools::NodePool;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct NodePoolMembers {
        general: General,
        format: Format,
        page: Page,
        /// Display IDs only
        quiet: bool,
        /// Display full information
        verbose: bool,
        /// Name or prefix.
        name: String = argument(),
    }
}

pub(super) fn command() -> Command {
    let subcommands = vec![
        list::command(),
        info::command(),
        init::command(),
        apply::command(),
        delete::command(),
        nodes::command(),
        jobs::command(),
    ];
    Command::group("pool", "Interact with node pools", subcommands)
        .completes(Completion::Ids(&["node_pools"]))
}

/// Finds the node pool with this prefix. `error_prefix` is the error prefix.
async fn find(client: &ApiClient, prefix: &str, error_prefix: &str) -> Result<NodePool, Failure> {
    let (mut pools, _) = client
        .get_typed::<Vec<NodePool>>("/v1/node/pools", &[("prefix", prefix)])
        .await
        .map_err(|e| Failure::because(error_prefix, &e))?;
    match find::exact_or_only(&pools, |pool| pool.name == prefix) {
        Some(at) => Ok(pools.swap_remove(at)),
        None if pools.is_empty() => {
            Err(Failure::new(format!("{error_prefix}: No node pool with prefix {prefix:?} found")))
        }
        None => {
            let table = crate::find::first_rows(&view::node_pool::list(&pools));
            Err(Failure::new(format!("Prefix matched multiple node pools\n\n{table}")))
        }
    }
}

/// Fetches a pool's nodes or jobs. With `-json` or `-t`, prints them and returns `None`.
async fn members(
    args: &NodePoolMembers,
    console: Console,
    noun: &str,
) -> Result<Option<(Value, crate::http::Meta)>, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let pool = find(&client, &args.name, "Error retrieving node pool").await?;
    let page = args.page.query();
    let query: Vec<_> = page.iter().map(|(name, value)| (*name, value.as_str())).collect();
    let path = format!("/v1/node/pool/{}/{noun}", path_segment(&pool.name));
    let (answer, meta) = client
        .get::<Value>(&path, &query)
        .await
        .map_err(|e| Failure::because(&format!("Error querying {noun}"), &e))?;
    match &raw {
        Some(raw) => print_raw(console, raw, &answer).map(|_| None),
        None => Ok(Some((answer, meta))),
    }
}
