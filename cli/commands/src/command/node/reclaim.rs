//! `node reclaim`: give a reinstalled machine the host volumes of its former node.

use api::actions::NodeReclaimRequest;
use api::nodes::NodeStub;
use model::NodeStatus;
use serde_json::Value;

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::ApiClient;
use crate::{find, flags};

flags! {
    #[derive(Debug)]
    struct NodeReclaim {
        general: General,
        /// The former node. By default, the absent one of the same name
        from: Option<String> = value("node"),
        /// Do not ask for confirmation
        yes: bool,
        /// ID, prefix or name.
        node: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("reclaim", "Give a reinstalled machine the host volumes of its former node", run)
        .usage("[options] <node>")
        .note(find::NODE_NOTE)
        .example("client1")
        .arity(Arity::one("<node>"))
}

async fn run(args: &NodeReclaim, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let node = choose(&client, &args.node, true).await?;
    let former = choose(&client, args.from.as_ref().unwrap_or(&node.name), false).await?;
    if former.id == node.id {
        return Err(Failure::new(format!(
            "There is only one node {:?}. Name the former one with -from",
            node.name
        )));
    }
    let question = format!(
        "The allocations of node {:?} will be replaced. Are you sure that none still runs?",
        former.id
    );
    if !args.yes && !console.confirm(&question, "Nothing was changed")? {
        return Ok(0);
    }
    let body = NodeReclaimRequest { former_node_id: former.id };
    let sent = client.put::<_, Value>(&format!("/v1/node/{}/reclaim", node.id), &[], &body).await;
    sent.map_err(|e| Failure::because("Error reclaiming the node", &e))?;
    console.line(format!(
        "Node {:?} has the host volumes of node {:?}, which is removed",
        node.id, body.former_node_id
    ));
    Ok(0)
}

/// Both nodes usually have the same name, and only the new one `is_up`.
async fn choose(client: &ApiClient, given: &str, is_up: bool) -> Result<NodeStub, Failure> {
    let mut named = find::nodes_named(client, given).await.unwrap_or_default();
    if named.len() > 1 && named.iter().all(|node| node.status == NodeStatus::Ready) {
        return Err(Failure::new(format!(
            "The servers miss none of the nodes named {given:?} yet. Try again when one is down"
        )));
    }
    named.retain(|node| (node.status == NodeStatus::Ready) == is_up);
    if named.len() == 1 { Ok(named.swap_remove(0)) } else { find::node(client, given).await }
}
