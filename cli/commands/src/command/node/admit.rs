//! `node admit`: accept that a node's data directory is on another machine than before.

use api::nodes::Node;
use model::node::firmware::AWAITS_ADMISSION;
use model::shell::drover;
use serde_json::{Value, json};

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::{find, flags, output};

flags! {
    #[derive(Debug)]
    struct NodeAdmit {
        general: General,
        /// ID, prefix or name.
        node: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("admit", "Let a node that may be a clone start all its groups", run)
        .usage("[options] <node>")
        .note("Make sure first that nothing runs on the node's former machine.")
        .note(find::NODE_NOTE)
        .example("client1")
        .arity(Arity::one("<node>"))
}

async fn run(args: &NodeAdmit, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let id = find::node(&client, &args.node).await?.id;
    let read = client.get_typed::<Node>(&format!("/v1/node/{id}"), &[]).await;
    let (node, _) = read.map_err(|error| Failure::because("Error querying node info", &error))?;
    let short_id = output::id(&id, false);
    if let Some(other) = node.known_copies.iter().flatten().next() {
        return Err(Failure::new(format!(
            "The agent at {} has this node's id too, and may run the same tasks. Decide about it first with `{}`.",
            output::visible(&other.address),
            drover("node copies").argument(short_id)
        )));
    }
    if !node.attributes.contains_key(AWAITS_ADMISSION) {
        console.line(format!("Node \"{short_id}\" needs no admission"));
        return Ok(0);
    }
    let sent = client.put::<_, Value>("/v1/client/admit", &[("node_id", &id)], &json!({})).await;
    sent.map_err(|error| Failure::because("Error admitting the node", &error))?;
    console.line(format!("Node \"{short_id}\" is admitted, and starts the groups that have waited"));
    Ok(0)
}
