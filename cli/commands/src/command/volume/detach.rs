//! `volume detach`: end a CSI volume's use on a node.

use super::csi;
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use api::csi::Volume;
use api::nodes::NodeStub;
use serde_json::Value;
use sorting::Inserted;
use std::collections::BTreeSet;

flags! {
    #[derive(Debug)]
    struct VolumeDetach {
        general: General,
        /// ID or prefix.
        id: String = argument(),
        /// ID, prefix or name.
        node: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("detach", "Detach a CSI volume from a node whose plugin cannot do it", run)
        .usage("[options] <vol id> <node id>")
        .note("Volumes are detached by themselves. Use this when volume status shows a step that keeps failing.")
        .example("uploads client1")
        .arity(Arity::exactly(2, "This command takes two arguments: <vol id> <node id>"))
}

async fn run(args: &VolumeDetach, console: Console) -> Result<u8, Failure> {
    let (client, id) = csi::find(&client(&args.general)?, &args.id).await?;
    let failed = |error| Failure::because("Error detaching volume", &error);
    // The volume may know a node that was purged, and the token may not read nodes.
    let (volume, _) = client.get_typed::<Volume>(&csi::path_of(&id), &[]).await.map_err(failed)?;
    let known =
        client.get_typed::<Vec<NodeStub>>("/v1/nodes", &[]).await.map(|(nodes, _)| nodes).unwrap_or_default();
    let of_volume = volume
        .waits
        .iter()
        .map(|wait| &wait.node_id)
        .chain(volume.allocations.iter().map(|alloc| &alloc.node_id));
    let ids = known.iter().map(|node| &node.id).chain(of_volume).filter(|id| id.starts_with(&args.node));
    let named = known.iter().filter(|node| node.name == args.node).map(|node| &node.id);
    let node = match Vec::from_iter(ids.chain(named).inserted::<BTreeSet<_>>()).as_slice() {
        [only] => only.as_str(),
        [] if args.node.parse::<model::NodeId>().is_ok() => &args.node,
        [] => return Err(Failure::new(format!("No node(s) with prefix or id {:?} found", args.node))),
        _ => return Err(Failure::new(format!("Prefix {:?} matched multiple nodes", args.node))),
    };
    client
        .delete::<Value>(&format!("{}/detach", csi::path_of(&id)), &[("node", node)])
        .await
        .map_err(failed)?;
    console.line(format!("Volume {id:?} is not attached to node {:?} any more.", args.node));
    Ok(0)
}
