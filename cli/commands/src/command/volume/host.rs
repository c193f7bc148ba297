//! Writes, finds and prints host volumes for the `volume` commands.

use super::{file, volumes};
use crate::args::General;
use crate::command::shared::{Raw, now_ns, print_raw};
use crate::console::{Console, Failure, client};
use crate::flags;
use crate::http::ApiClient;
use crate::{output, view};
use api::volumes::{HostVolume, HostVolumeRequest, HostVolumeWritten};
use model::node::DynamicVolume;
use model::shell::drover;
use std::io::IsTerminal;

flags! {
    #[derive(Debug)]
    pub(super) struct VolumeWrite {
        pub(super) general: General,
        /// Update the host volume with this id or prefix
        pub(super) id: Option<String> = value("id"),
        /// Print only the line with the id
        pub(super) detach: bool,
        /// Display the volume afterwards
        pub(super) verbose: bool,
        /// Let failed soft-mandatory Sentinel policies only warn. Needs the capability sentinel-override
        pub(super) policy_override: bool,
        /// Register a CSI volume although its controller does not know the external ID
        pub(super) trust_id: bool,
        /// The file, or `-`.
        pub(super) input: String = argument(),
    }
}

pub(super) async fn write(args: &VolumeWrite, create: bool) -> Result<u8, Failure> {
    let (client, console) = (client(&args.general)?, Console::of(&args.general));
    let mut volume = match file::read(&args.input)? {
        file::Specification::Host(volume) => *volume,
        file::Specification::Csi(volume) => return super::csi::write(args, *volume, create).await,
    };
    if let Some(prefix) = &args.id {
        volume.id = find(&client, prefix).await?;
    }
    let (path, error_prefix, done) = match (create, args.detach) {
        (true, false) => ("/v1/volume/host/create", "Error creating volume", "==> Created"),
        (true, true) => ("/v1/volume/host/create", "Error creating volume", "Created"),
        (false, _) => ("/v1/volume/host/register", "Error registering volume", "Registered"),
    };
    let is_anywhere =
        create && volume.id.is_empty() && volume.node_id.is_empty() && volume.constraints.is_empty();
    if is_anywhere && console.terminal() && std::io::stdin().is_terminal() && args.input != "-" {
        ask_before_twin(&client, console, &volume).await?;
    }
    let body = HostVolumeRequest { volume: Some(volume), policy_override: args.policy_override };
    let written = client.put(path, &[], &body).await;
    let (HostVolumeWritten { volume, warnings, .. }, _) =
        written.map_err(|e| Failure::because(error_prefix, &e))?;
    if !warnings.is_empty() {
        console.line(format!("Volume Warnings:\n{}\n", output::listed(&warnings)));
    }
    console.line(format!("{done} host volume {} with ID {}", volume.name, volume.id));
    if create && !args.detach {
        console.line(format!("==> Volume {:?} {}", volume.name, volume.state));
    }
    if is_anywhere && !args.detach {
        warn_of_twins(&client, console, &volume).await;
    }
    if args.verbose {
        return show(&client.in_namespace(&volume.namespace), &volume.id, None, true, console).await;
    }
    Ok(0)
}

async fn ask_before_twin(client: &ApiClient, console: Console, new: &DynamicVolume) -> Result<(), Failure> {
    let Some(twin) = twin_of(client, new).await else { return Ok(()) };
    let question = format!(
        "Node {} has a volume {:?} already. To change that one, add -id={}. Make a second, empty one on another node?",
        output::id(&twin.node_id, false),
        new.name,
        output::id(&twin.id, false)
    );
    console
        .confirm(&question, "Cancelling volume create")?
        .then_some(())
        .ok_or_else(|| Failure::new("Volume not created"))
}

async fn twin_of(client: &ApiClient, new: &DynamicVolume) -> Option<DynamicVolume> {
    let client = if new.namespace.is_empty() { client.clone() } else { client.in_namespace(&new.namespace) };
    let all: Vec<DynamicVolume> = volumes(&client, "host", "", &[]).await.ok()?;
    all.into_iter().find(|other| other.name == new.name && other.id != new.id)
}

/// A repeated command creates an empty volume on another node, on which a job could start without its data.
async fn warn_of_twins(client: &ApiClient, console: Console, new: &DynamicVolume) {
    if twin_of(client, new).await.is_some() {
        console.error(format!(
            "Warning: Another node has a volume {:?} already, and the two share no data. If you wanted only one, run `{}`", new.name, drover("volume delete -type host").flag("-namespace", &new.namespace).argument(&new.id)
        ));
    }
}

/// Finds the volume to change by ID prefix or exact name. A name prefix is not enough.
pub(super) async fn find(client: &ApiClient, prefix: &str) -> Result<String, Failure> {
    let mut found: Vec<DynamicVolume> = volumes(client, "host", prefix, &[])
        .await
        .map_err(|e| Failure::because("Error listing host volumes", &e))?;
    found.retain(|volume| volume.name == prefix || (!prefix.is_empty() && volume.id.starts_with(prefix)));
    only(&found, prefix).map(str::to_owned)
}

/// Finds a volume by its whole ID or name. A prefix could be that of another volume once the wanted one is gone.
pub(super) async fn find_exactly(client: &ApiClient, given: &str) -> Result<DynamicVolume, Failure> {
    let listed: Vec<DynamicVolume> = volumes(client, "host", given, &[])
        .await
        .map_err(|e| Failure::because("Error listing host volumes", &e))?;
    let (mut exact, others): (Vec<_>, Vec<_>) =
        listed.into_iter().partition(|volume| volume.name == given || volume.id == given);
    let similar = others.iter().find(|volume| !given.is_empty() && volume.id.starts_with(given));
    if let Some(DynamicVolume { id, name, .. }) = similar.filter(|_| exact.is_empty()) {
        return Err(Failure::new(format!(
            "Error deleting volume: give the whole ID or name to delete its data, as {id:?} for the volume {name:?}"
        )));
    }
    match exact.len() {
        0 | 1 => only(&exact, given).map(drop).map(|()| exact.remove(0)),
        _ => Err(Failure::new(format!(
            "Several volumes have that name, so give the whole ID\n\n{}",
            crate::find::first_rows(&table(&exact, true))
        ))),
    }
}

/// The ID of the only match.
pub(super) fn only<'a>(found: &'a [DynamicVolume], prefix: &str) -> Result<&'a str, Failure> {
    match found {
        [] => Err(Failure::new(format!("No host volumes with prefix or ID {prefix:?} found"))),
        [only] => Ok(&only.id),
        _ => Err(Failure::new(format!(
            "Prefix matched multiple volumes\n\n{}",
            crate::find::first_rows(&table(found, false))
        ))),
    }
}

pub(super) fn table(volumes: &[DynamicVolume], verbose: bool) -> String {
    let mut rows = vec![["ID", "Name", "Namespace", "Plugin ID", "Node ID", "Node Pool", "State"]];
    for volume in volumes {
        let [id, node] = [&volume.id, &volume.node_id].map(|id| output::id(id, verbose));
        rows.push([
            id,
            &volume.name,
            &volume.namespace,
            &volume.plugin_id,
            node,
            &volume.node_pool,
            &volume.state,
        ]);
    }
    output::list(&rows)
}

pub(super) async fn show(
    client: &ApiClient,
    id: &str,
    raw: Option<&Raw>,
    verbose: bool,
    console: Console,
) -> Result<u8, Failure> {
    let found = client.get_typed::<HostVolume>(&format!("/v1/volume/host/{id}"), &[]).await;
    let (found, _) = found.map_err(|e| Failure::because("Error querying volume", &e))?;
    if let Some(raw) = raw {
        return print_raw(console, raw, &found);
    }
    let HostVolume { allocations, volume } = found;
    console.line(output::key_values(&[
        ("ID", volume.id),
        ("Name", volume.name),
        ("Namespace", volume.namespace),
        ("Plugin ID", volume.plugin_id),
        ("Node ID", volume.node_id),
        ("Node Pool", volume.node_pool),
        ("Capacity", view::size::bytes(volume.capacity_bytes.unsigned_abs())),
        ("State", volume.state),
        ("Host Path", volume.host_path),
    ]));
    let mut modes = vec![["Access Mode", "Attachment Mode"]];
    modes.extend(volume.capabilities.iter().map(|mode| [&*mode.access_mode, &*mode.attachment_mode]));
    console.line(format!("\n{}\n{}", console.heading("Capabilities"), output::list(&modes)));
    console.line(format!(
        "\n{}\n{}",
        console.heading("Allocations"),
        view::alloc::list(&allocations, verbose, now_ns())
    ));
    Ok(0)
}
