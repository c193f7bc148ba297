//! `volume deregister`: deregister a CSI volume.

use super::csi;
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct VolumeDeregister {
        general: General,
        /// Give up a detach that keeps failing. The volume may then stay attached
        force: bool,
        /// ID or prefix.
        id: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("deregister", "Deregister a CSI volume", run)
        .usage("[options] <id>")
        .note("The data stays. Use volume delete for a host volume.")
        .example("uploads")
        .arity(Arity::one("<vol id>"))
}

async fn run(args: &VolumeDeregister, console: Console) -> Result<u8, Failure> {
    let (client, id) = csi::find(&client(&args.general)?, &args.id).await?;
    let query: &[(&str, &str)] = if args.force { &[("force", "true")] } else { &[] };
    client
        .delete::<Value>(&csi::path_of(&id), query)
        .await
        .map_err(|e| Failure::because("Error deregistering volume", &e))?;
    console.line(format!("Successfully deregistered volume {id:?}!"));
    Ok(0)
}
