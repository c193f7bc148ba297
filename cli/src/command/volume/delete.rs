//! `volume delete`: delete a host volume, with its data if a plugin created it.

use super::file;
use super::host::find;
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use clap::Args;
use serde_json::Value;

#[derive(Debug, Args)]
struct VolumeDelete {
    #[command(flatten)]
    general: General,
    /// Must be host; the default is csi, as in Nomad
    #[arg(long = "type", value_name = "type")]
    kind: Option<String>,
    /// ID or prefix.
    #[arg(hide = true)]
    id: String,
}

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a host volume, with its data if a plugin created it", run)
        .usage("[options] <id>")
        .example("-type=host 3f9a61c2")
        .arity(Arity::one("<vol id>"))
}

async fn run(args: &VolumeDelete, console: Console) -> Result<u8, Failure> {
    file::only_host(args.kind.as_deref().unwrap_or("csi"))
        .map_err(|why| Failure::new(format!("Error deleting volume: {why}: use -type host")))?;
    let client = client(&args.general)?;
    let id = find(&client, &args.id).await?;
    let deleted = client.delete::<Value>(&format!("/v1/volume/host/{id}"), &[]).await;
    deleted.map_err(|e| Failure::because("Error deleting volume", &e))?;
    console.line(format!("Successfully deleted volume {id:?}!"));
    Ok(0)
}
