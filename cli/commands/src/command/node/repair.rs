//! `node repair`: let a node go on after one of its files was damaged or lost.

use api::actions::NodeRepaired;
use serde_json::json;

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::{find, flags, output};

flags! {
    #[derive(Debug)]
    struct NodeRepair {
        general: General,
        /// Repair only this host volume: take its directory as it is now, or make an empty one if it is gone
        volume: Option<String> = value("name"),
        /// ID, prefix or name.
        node: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("repair", "Repair the damaged files of a node's agent, or one of its host volumes", run)
        .usage("[options] <node>")
        .note("The node gets its host volumes' definitions from the servers, and goes on from what it sees now.")
        .note("Make sure first that the disks of its host volumes are mounted.")
        .note(find::NODE_NOTE)
        .example("client1")
        .arity(Arity::one("<node>"))
}

async fn run(args: &NodeRepair, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let id = find::node(&client, &args.node).await?.id;
    let sent = client
        .put::<_, NodeRepaired>(&format!("/v1/node/{id}/repair"), &[], &json!({ "Volume": args.volume }))
        .await;
    let (repaired, _) = sent.map_err(|error| Failure::because("Error repairing the node", &error))?;
    if let Some(volume) = args.volume.as_ref().filter(|volume| !volume.is_empty()) {
        console.line(format!("Tasks now get the present directory of host volume {volume:?}"));
    } else if repaired.files.is_empty() {
        console.line(format!("Node \"{}\" has no file that this command repairs", output::id(&id, false)));
    }
    for file in &repaired.files {
        console.line(format!("Repaired {}", output::visible(file)));
    }
    Ok(0)
}
