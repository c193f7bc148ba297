//! `volume deregister`: deregister a CSI volume.

use super::volumes;
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::path_segment;
use clap::Args;
use serde_json::Value;

#[derive(Debug, Args)]
struct VolumeDeregister {
    #[command(flatten)]
    general: General,
    /// Deregister the volume even if it is in use
    #[arg(long)]
    force: bool,
    /// ID or prefix.
    #[arg(hide = true)]
    id: String,
}

pub(super) fn command() -> Command {
    Command::new("deregister", "Deregister a CSI volume", run)
        .usage("[options] <id>")
        .note("Drover has no CSI volumes. Use volume delete for a host volume.")
        .example("uploads")
        .arity(Arity::one("<vol id>"))
}

async fn run(args: &VolumeDeregister, console: Console) -> Result<u8, Failure> {
    let client = client(&args.general)?;
    let listing = "Error listing volumes";
    let found = volumes(&client, "csi", &args.id, &[]).await.map_err(|e| Failure::because(listing, &e))?;
    let id = match found.as_slice() {
        [] => {
            let id = &args.id;
            return Err(Failure::new(format!("{listing}: no volumes with prefix or ID {id:?} found")));
        }
        [only] => only["ID"].as_str().unwrap_or(&args.id),
        _ => return Err(Failure::new(format!("{listing}: prefix {:?} matched multiple volumes", args.id))),
    };
    let query: &[(&str, &str)] = if args.force { &[("force", "true")] } else { &[] };
    client
        .delete::<Value>(&format!("/v1/volume/csi/{}", path_segment(id)), query)
        .await
        .map_err(|e| Failure::because("Error deregistering volume", &e))?;
    console.line(format!("Successfully deregistered volume {id:?}!"));
    Ok(0)
}
