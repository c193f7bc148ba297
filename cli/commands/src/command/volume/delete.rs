//! `volume delete`: delete a volume, with its data if a plugin created it.

use super::writers::{self, Volume};
use super::{csi, file, host};
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::ApiClient;
use crate::output::visible;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct VolumeDelete {
        general: General,
        /// A secret for the CSI plugin, beside the volume's own. Can be repeated
        secret: Vec<String> = value("key=value"),
        /// csi or host. Default csi
        kind: Option<String> = named("type").value("type"),
        /// Do not ask before deleting a job's data
        y: bool,
        /// The whole ID, or a host volume's name.
        id: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("delete", "Delete a volume, with its data if a plugin created it", run)
        .usage("[options] <id>")
        .note("The command takes no prefix. It asks first if the volume belongs to a job, or if a job writes to it, even a stopped one.")
        .example("-type=host uploads")
        .arity(Arity::one("<vol id>"))
}

async fn run(args: &VolumeDelete, console: Console) -> Result<u8, Failure> {
    let client = csi::with_secrets(client(&args.general)?, &args.secret)?;
    let (client, id, path) = if file::is_host(args.kind.as_deref().unwrap_or("csi")).map_err(Failure::new)? {
        let found = host::find_exactly(&client, &args.id).await?;
        let client = client.in_namespace(&found.namespace);
        // A volume that was only registered keeps its files.
        if !args.y && !found.plugin_id.is_empty() {
            ask(&client, console, Volume::Host { name: &found.name }, &found.job_id).await?;
        }
        (client, found.id.clone(), format!("/v1/volume/host/{}", found.id))
    } else {
        let hint = |failure: Failure| Failure::new(format!("{failure}\nFor a host volume, use -type host."));
        let (client, id) = csi::find(&client, &args.id).await.map_err(hint)?;
        // A prefix could be the beginning of another volume's id once the wanted one is gone.
        if id != args.id {
            return Err(Failure::new(format!(
                "Error deleting volume: give the whole ID {id:?} to delete its data"
            )));
        }
        if !args.y {
            ask(&client, console, Volume::Csi { id: &id }, "").await?;
        }
        (client, id.clone(), format!("{}/delete", csi::path_of(&id)))
    };
    let deleted = client.delete::<Value>(&path, &[]).await;
    deleted.map_err(|e| Failure::because("Error deleting volume", &e))?;
    console.line(format!("Successfully deleted volume {id:?}!"));
    Ok(0)
}

/// `owner` is the job that has brought the volume, if one has. It may have been purged since.
async fn ask(client: &ApiClient, console: Console, volume: Volume<'_>, owner: &str) -> Result<(), Failure> {
    let jobs = if owner.is_empty() { writers::of(client, volume).await } else { Ok(vec![owner.to_owned()]) };
    let fact = match jobs.as_deref() {
        Ok([]) => return Ok(()),
        Ok([job]) => format!("This volume has the data of the job {job:?}."),
        Ok([first, others @ ..]) => {
            format!("This volume has the data of the job {first:?} and of {} more.", others.len())
        }
        Err(error) => format!("This volume may have a job's data, and the jobs cannot be read: {error}."),
    };
    let question = format!("{} Delete it for good?", visible(&fact));
    match console.confirm(&question, "Cancelling volume delete")? {
        true => Ok(()),
        false => {
            Err(Failure::new("Volume not deleted. In a script, add -y if you mean to delete that data."))
        }
    }
}
