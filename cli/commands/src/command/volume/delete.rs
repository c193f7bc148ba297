//! `volume delete`: delete a volume, with its data if a plugin created it.

use super::host::find;
use super::{csi, file};
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct VolumeDelete {
        general: General,
        /// A secret for the CSI plugin, beside the volume's own. Can be repeated
        secret: Vec<String> = value("key=value"),
        /// csi or host. Default csi
        kind: Option<String> = named("type").value("type"),
        /// ID or prefix.
        id: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a volume, with its data if a plugin created it", run)
        .usage("[options] <id>")
        .example("-type=host 3f9a61c2")
        .arity(Arity::one("<vol id>"))
}

async fn run(args: &VolumeDelete, console: Console) -> Result<u8, Failure> {
    let client = csi::with_secrets(client(&args.general)?, &args.secret)?;
    let (client, id, path) = if file::is_host(args.kind.as_deref().unwrap_or("csi")).map_err(Failure::new)? {
        let id = find(&client, &args.id).await?;
        (client, id.clone(), format!("/v1/volume/host/{id}"))
    } else {
        let hint = |failure: Failure| Failure::new(format!("{failure}\nFor a host volume, use -type host."));
        let (client, id) = csi::find(&client, &args.id).await.map_err(hint)?;
        // A prefix could be the beginning of another volume's id once the wanted one is gone.
        if id != args.id {
            return Err(Failure::new(format!(
                "Error deleting volume: give the whole ID {id:?} to delete its data"
            )));
        }
        (client, id.clone(), format!("{}/delete", csi::path_of(&id)))
    };
    let deleted = client.delete::<Value>(&path, &[]).await;
    deleted.map_err(|e| Failure::because("Error deleting volume", &e))?;
    console.line(format!("Successfully deleted volume {id:?}!"));
    Ok(0)
}
