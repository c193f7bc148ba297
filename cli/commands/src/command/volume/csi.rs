//! Writes and finds CSI volumes for the `volume` commands.

pub(super) mod file;
pub(super) mod view;

use super::host::VolumeWrite;
use super::volumes;
use crate::console::{Console, Failure, client};
use crate::http::{ApiClient, path_segment};
use crate::output;
use api::csi::{SECRETS_HEADER, Volume, VolumeStub, VolumesRequest, VolumesWritten};
use std::collections::BTreeMap;

pub(super) async fn write(args: &VolumeWrite, volume: Volume, create: bool) -> Result<u8, Failure> {
    let (mut client, console) = (client(&args.general)?, Console::of(&args.general));
    if args.id.is_some() {
        return Err(Failure::new("Error: -id is for host volumes; the file names a CSI volume"));
    }
    if volume.id.is_empty() {
        return Err(Failure::new("Error decoding the volume definition: a CSI volume needs an id"));
    }
    if !volume.namespace.is_empty() {
        client = client.in_namespace(&volume.namespace);
    }
    let (ending, error_prefix) =
        if create { ("/create", "Error creating volume") } else { ("", "Error registering volume") };
    let path = format!("{}{ending}", path_of(&volume.id));
    let body = VolumesRequest { policy_override: args.policy_override, volumes: vec![volume] };
    let query = args.trust_id.then_some(("trust_id", "true"));
    let (VolumesWritten { volumes, warnings, .. }, _) =
        client.put(&path, query.as_slice(), &body).await.map_err(|e| Failure::because(error_prefix, &e))?;
    if !warnings.is_empty() {
        console.line(format!("Volume Warnings:\n{}\n", output::listed(&warnings)));
    }
    for volume in &volumes {
        console.line(match create {
            true => format!("Created external volume {} with ID {}", volume.external_id, volume.id),
            false => format!("Volume {:?} registered", volume.id),
        });
        if args.verbose {
            view::show(volume, true, false, console);
        }
    }
    Ok(0)
}

pub(super) fn path_of(id: &str) -> String {
    format!("/v1/volume/csi/{}", path_segment(id))
}

/// The volume with this id, or else the only one whose id begins with it, and a client for its namespace.
pub(super) async fn find(client: &ApiClient, prefix: &str) -> Result<(ApiClient, String), Failure> {
    let found = volumes(client, "csi", prefix, &[])
        .await
        .map_err(|e| Failure::because("Error listing volumes", &e))?;
    only(client, &found, prefix)
}

pub(super) fn only(
    client: &ApiClient,
    found: &[VolumeStub],
    prefix: &str,
) -> Result<(ApiClient, String), Failure> {
    let exact: Vec<_> = found.iter().filter(|volume| volume.id == prefix).collect();
    match (exact.as_slice(), found) {
        (&[one], _) | ([], [one]) if !prefix.is_empty() => {
            Ok((client.in_namespace(&one.namespace), one.id.clone()))
        }
        (_, []) => {
            Err(Failure::new(format!("Error listing volumes: no volumes with prefix or ID {prefix:?} found")))
        }
        _ => Err(Failure::new(format!(
            "Prefix matched multiple volumes\n\n{}",
            crate::find::first_rows(&view::table(found))
        ))),
    }
}

/// The values of a flag that takes `key=value`. The error does not repeat them, because they may be secrets.
pub(super) fn pairs(flag: &str, given: &[String]) -> Result<BTreeMap<String, String>, Failure> {
    let pairs =
        given.iter().map(|pair| pair.split_once('=').map(|(key, value)| (key.to_owned(), value.to_owned())));
    pairs.collect::<Option<_>>().ok_or_else(|| Failure::new(format!("Error: -{flag} takes key=value")))
}

/// A client that passes these values of `-secret` on to the plugin.
pub(super) fn with_secrets(client: ApiClient, given: &[String]) -> Result<ApiClient, Failure> {
    pairs("secret", given)?;
    if given.iter().any(|pair| pair.contains(|letter: char| letter == ',' || letter.is_control())) {
        return Err(Failure::new("Error: a -secret of this command cannot contain a comma or a line break"));
    }
    Ok(if given.is_empty() { client } else { client.with_header(SECRETS_HEADER, &given.join(",")) })
}
