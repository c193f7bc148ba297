//! `volume status`: display the status of volumes.
//!
//! As in Nomad, the message for an empty list goes to standard error, after the heading.

use super::{csi, host, volumes};
use crate::args::ListArgs;
use crate::command::shared::{Raw, decode, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{ApiClient, Whole};
use api::csi::{ExternalVolumes, Volume, VolumeStub};
use serde::de::DeserializeOwned;
use sorting::Inserted;
use std::collections::BTreeSet;

/// A volume type: its API name, its heading and its name in messages.
type Kind = (&'static str, &'static str, &'static str);

const KINDS: [Kind; 2] =
    [("host", "Dynamic Host Volumes", "host"), ("csi", "Container Storage Interface", "CSI")];

flags! {
    #[derive(Debug)]
    struct VolumeStatus {
        list: ListArgs,
        /// csi or host. Default both
        kind: Option<String> = named("type").value("type"),
        /// Only volumes of this plugin
        plugin_id: Option<String> = value("id"),
        /// Only volumes of the node with this ID, prefix or name
        node: Option<String> = value("node"),
        /// Only volumes of this node pool
        node_pool: Option<String> = value("name"),
        /// Display only the summary of a CSI volume
        short: bool,
        /// Display full information
        verbose: bool,
        /// ID or prefix; without one, volumes are listed.
        id: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("status", "Display the status of volumes", run)
        .usage("[options] [<id>]")
        .example("-type=host -node=client1")
        .arity(Arity::at_most(1, "This command takes either no arguments or one: <id>"))
}

async fn run(args: &VolumeStatus, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.list.format)?;
    let client = client(&args.list.general)?;
    let wanted = args.kind.as_deref().unwrap_or_default();
    let kinds: Vec<Kind> = KINDS.into_iter().filter(|(kind, ..)| ["", *kind].contains(&wanted)).collect();
    if kinds.is_empty() {
        return Err(Failure::new(format!("Error: unknown volume type {wanted:?}: must be csi or host")));
    }
    let id = args.id.as_deref().unwrap_or_default();
    let node = match args.node.as_deref().filter(|given| !given.is_empty()) {
        // A token that lists volumes need not read nodes.
        Some(given) if given.parse::<model::NodeId>().is_err() => {
            Some(crate::find::node(&client, given).await?.id)
        }
        given => given.map(str::to_owned),
    };
    let mut faults = Vec::new();
    for (at, (kind, title, name)) in kinds.iter().enumerate() {
        let mut query = args.list.page.query();
        query.extend(node.clone().map(|node| ("node_id", node)));
        query.extend(args.node_pool.clone().map(|pool| ("node_pool", pool)));
        // Both types have the field for the plugin.
        let found = volumes::<Whole<VolumeStub>>(&client, kind, id, &query).await;
        let mut found =
            found.map_err(|error| Failure::new(format!("Error listing {name} volumes: {error}")))?;
        found.retain(|volume| args.plugin_id.as_deref().is_none_or(|plugin| volume.plugin_id == plugin));
        match (&raw, id) {
            (Some(raw), "") => {
                print_raw(console, raw, &found)?;
            }
            (None, "") => {
                console.line(format!("{}{}", if at > 0 { "\n" } else { "" }, console.heading(title)));
                if found.is_empty() {
                    let noun = if *name == "host" { "dynamic host volumes" } else { "CSI volumes" };
                    console.error(format!("No {noun}"));
                } else if *kind == "host" {
                    console.line(host::table(&read_as(&found)?, args.verbose));
                } else {
                    list_csi(&client, &read_as(&found)?, args.verbose, console).await;
                }
            }
            // A host volume whose name only begins with the id must not hide a CSI volume that has it.
            (_, id)
                if found.is_empty() || *kind == "host" && wanted.is_empty() && is_csi(&client, id).await =>
            {
                faults
                    .push(format!("Error listing {name} volumes: no volumes with prefix or ID {id:?} found"));
            }
            (raw, id) if *kind == "host" => {
                return host::show(
                    &client,
                    host::only(&read_as(&found)?, id)?,
                    raw.as_ref(),
                    args.verbose,
                    console,
                )
                .await;
            }
            (raw, _) => {
                return show_csi(csi::only(&client, &read_as(&found)?, id)?, raw.as_ref(), args, console)
                    .await;
            }
        }
    }
    if faults.len() == kinds.len() { Err(Failure::new(faults.join("\n"))) } else { Ok(0) }
}

fn read_as<T: DeserializeOwned>(found: &[Whole<VolumeStub>]) -> Result<Vec<T>, Failure> {
    found.iter().map(|volume| decode("Error listing volumes", volume.json())).collect()
}

async fn is_csi(client: &ApiClient, id: &str) -> bool {
    client.get_typed::<Volume>(&csi::path_of(id), &[]).await.is_ok()
}

/// With `verbose`, also what the plugins of these volumes have, as far as they can list it.
async fn list_csi(client: &ApiClient, volumes: &[VolumeStub], verbose: bool, console: Console) {
    console.line(csi::view::table(volumes));
    let with_controller = volumes.iter().filter(|volume| verbose && volume.controller_required);
    for plugin in with_controller.map(|volume| volume.plugin_id.as_str()).inserted::<BTreeSet<_>>() {
        match client.get_typed::<ExternalVolumes>("/v1/volumes/external", &[("plugin_id", plugin)]).await {
            Ok((found, _)) => {
                console.line(format!("\n{}", csi::view::external_table(&found.volumes.unwrap_or_default())))
            }
            Err(error) => {
                console.error(format!("Error querying CSI external volumes for plugin {plugin:?}: {error}"))
            }
        }
    }
}

async fn show_csi(
    (client, id): (ApiClient, String),
    raw: Option<&Raw>,
    args: &VolumeStatus,
    console: Console,
) -> Result<u8, Failure> {
    let found = client.get_typed::<Volume>(&csi::path_of(&id), &[]).await;
    let (volume, _) = found.map_err(|e| Failure::because("Error querying volume", &e))?;
    if let Some(raw) = raw {
        return print_raw(console, raw, &volume);
    }
    csi::view::show(&volume, args.verbose, args.short, console);
    Ok(0)
}
