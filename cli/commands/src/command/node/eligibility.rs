//! `node eligibility`: toggle scheduling eligibility for a given node.

use super::{target, usage};
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use api::actions::NodeUpdateEligibilityRequest;
use model::shell::drover;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct NodeEligibility {
        general: General,
        /// Mark the node as eligible for new allocations
        enable: bool,
        /// Mark the node as ineligible for new allocations
        disable: bool,
        /// Use the node of the queried agent
        own: bool = named("self"),
        /// ID, prefix or name.
        node: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("eligibility", "Toggle scheduling eligibility for a given node", run)
        .usage("[options] <node>")
        .note(crate::find::NODE_NOTE)
        .example("-disable client1")
        .arity(Arity::at_most(1, "This command takes one argument: <node>"))
}

async fn run(args: &NodeEligibility, console: Console) -> Result<u8, Failure> {
    if args.enable == args.disable {
        return Err(usage("Either the '-enable' or '-disable' flag must be set", "eligibility"));
    }
    let client = client(&args.general)?;
    let id = target(&client, args.own, args.node.as_deref(), "eligibility").await?;
    let word = if args.enable { "eligible" } else { "ineligible" };
    let body = NodeUpdateEligibilityRequest { node_id: id.clone(), eligibility: word.to_owned() };
    client.put::<_, Value>(&format!("/v1/node/{id}/eligibility"), &[], &body).await.map_err(|error| {
        let failure = Failure::because("Error updating scheduling eligibility", &error);
        if !failure.message.contains("while it is draining") {
            return failure;
        }
        let message = format!(
            "{}\nTo cancel the drain and make the node eligible, run `{}`",
            failure.message,
            drover("node drain -disable").argument(&id)
        );
        Failure { message, ..failure }
    })?;
    console.line(format!("Node {id:?} scheduling eligibility set: {word} for scheduling"));
    Ok(0)
}
