//! `node pool nodes`: list the nodes of a node pool.

use super::{NodePoolMembers, members};
use crate::command::shared::{decode, print_page};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use crate::{output, view};
use api::nodes::NodeStub;
use model::shell::drover;

pub(super) fn command() -> Command {
    Command::new("nodes", "List the nodes of a node pool", run)
        .usage("[options] <node-pool>")
        .example("gpu")
        .arity(Arity::one("<node-pool>"))
}

async fn run(args: &NodePoolMembers, console: Console) -> Result<u8, Failure> {
    let Some((answer, meta)) = members(args, console, "nodes").await? else { return Ok(0) };
    let nodes: Vec<NodeStub> = decode("Error querying nodes", &answer)?;
    if nodes.is_empty() {
        console.line("No nodes");
        return Ok(0);
    }
    if args.quiet {
        nodes.iter().for_each(|node| console.line(&node.id));
    } else {
        let columns = view::node::Columns { verbose: args.verbose, ..view::node::Columns::default() };
        console.line(output::list(&view::node::rows(&nodes, columns)));
    }
    print_page(console, drover("node pool nodes").argument(&args.name), &meta);
    Ok(0)
}
