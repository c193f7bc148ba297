//! `node pool list`: list node pools.

use crate::args::ListArgs;
use crate::command::shared::{Raw, print_page, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::view;
use api::node_pools::NodePool;
use model::shell::drover;

pub(super) fn command() -> Command {
    Command::new("list", "List node pools", run).example("-json").arity(Arity::none())
}

async fn run(args: &ListArgs, console: Console) -> Result<u8, Failure> {
    let error_prefix = "Error querying node pools";
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let page = args.page.query();
    let query: Vec<_> = page.iter().map(|(name, value)| (*name, value.as_str())).collect();
    let (pools, meta) = client
        .get_typed::<Vec<NodePool>>("/v1/node/pools", &query)
        .await
        .map_err(|e| Failure::because(error_prefix, &e))?;
    match &raw {
        Some(Raw::Json) => console.raw_line(view::node_pool::json_list(&pools)),
        Some(raw) => return print_raw(console, raw, &view::node_pool::values(&pools)),
        None if pools.is_empty() => console.line("No node pools"),
        None => {
            console.line(view::node_pool::list(&pools));
            print_page(console, drover("node pool list"), &meta);
        }
    }
    Ok(0)
}
