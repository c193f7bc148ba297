//! The keys of a CSI volume's specification.

use crate::command::shared::spec::Examples;
use crate::command::volume::file::{blocks, capabilities, repeated, size, text};
use api::csi::Volume;
use model::csi::{Topology, TopologyRequest};
use model::job::MountOptions;
use serde_json::Value;
use sorting::Inserted;

pub(in crate::command::volume) const EXAMPLES: Examples = Examples {
    noun: "volume",
    name: "volume",
    hcl: r#"# `drover volume create` has the plugin make this volume. A group mounts it with
#   volume "data" {
#     type            = "csi"
#     source          = "data"
#     access_mode     = "single-node-writer"
#     attachment_mode = "file-system"
#   }
type      = "csi"
id        = "data"
name      = "data"
plugin_id = "my-plugin"

# For `drover volume register`: the storage provider's id for a volume that exists.
# external_id = "vol-0123"

capacity_min = "10GiB"

capability {
  access_mode     = "single-node-writer"
  attachment_mode = "file-system"
}

mount_options {
  fs_type = "ext4"
}
"#,
    json: r#"{
  "type": "csi",
  "id": "data",
  "name": "data",
  "plugin_id": "my-plugin",
  "capacity_min": "10GiB",
  "capability": [{ "access_mode": "single-node-writer", "attachment_mode": "file-system" }]
}
"#,
};

pub(in crate::command::volume) fn set(volume: &mut Volume, key: &str, value: &Value) -> Result<(), String> {
    let map = || blocks(value).map(|blocks| Some(blocks.into_iter().flatten().inserted()));
    match key {
        "type" => {}
        "id" => volume.id = text(value)?,
        "name" => volume.name = text(value)?,
        "namespace" => volume.namespace = text(value)?,
        "plugin_id" => volume.plugin_id = text(value)?,
        "external_id" => volume.external_id = text(value)?,
        "snapshot_id" => volume.snapshot_id = text(value)?,
        "clone_id" => volume.clone_id = text(value)?,
        "capacity_min" => volume.requested_capacity_min = size(value)?,
        "capacity_max" => volume.requested_capacity_max = size(value)?,
        "capability" => volume.requested_capabilities = Some(capabilities(value)?),
        "parameters" => volume.parameters = map()?,
        "context" => volume.context = map()?,
        // The usual error shows the value.
        "secrets" => volume.secrets = map().map_err(|_| "expected a block of strings")?,
        "mount_options" => volume.mount_options = Some(mount_options(value)?),
        "topology_request" => volume.requested_topologies = Some(topology_request(value)?),
        "access_mode" | "attachment_mode" => return Err("this key belongs in a capability block".to_owned()),
        _ => return Err("a CSI volume has no such key".to_owned()),
    }
    Ok(())
}

/// The keys and values of a block that may be repeated.
fn entries(value: &Value) -> Result<Vec<(&str, &Value)>, String> {
    let blocks: Option<Vec<_>> = repeated(value).iter().map(Value::as_object).collect();
    Ok(blocks
        .ok_or("expected a block")?
        .into_iter()
        .flatten()
        .map(|(key, value)| (key.as_str(), value))
        .collect())
}

fn mount_options(value: &Value) -> Result<MountOptions, String> {
    let mut options = MountOptions::default();
    for (key, value) in entries(value)? {
        match key {
            "fs_type" => options.fs_type = text(value)?,
            "mount_flags" => {
                let flags: Result<Vec<_>, _> = repeated(value).iter().map(text).collect();
                options.mount_flags = flags.map_err(|_| "mount_flags: expected a list of strings")?.into();
            }
            _ => return Err(format!("unknown key {key:?}; valid keys are fs_type, mount_flags")),
        }
    }
    Ok(options)
}

fn topology_request(value: &Value) -> Result<TopologyRequest, String> {
    let mut request = TopologyRequest::default();
    for (key, value) in entries(value)? {
        let list = match key {
            "required" => &mut request.required,
            "preferred" => &mut request.preferred,
            _ => return Err(format!("unknown key {key:?}; valid keys are required, preferred")),
        };
        for topology in inner(value, "topology")?.into_iter().flat_map(repeated) {
            let mut place = Topology::default();
            for segments in inner(topology, "segments")? {
                place.segments.extend(blocks(segments)?.into_iter().flatten());
            }
            list.push(place);
        }
    }
    Ok(request)
}

/// The values of the only key that a block may have.
fn inner<'a>(block: &'a Value, name: &str) -> Result<Vec<&'a Value>, String> {
    let only = |(key, value)| {
        if key == name { Ok(value) } else { Err(format!("unknown key {key:?}; expected {name}")) }
    };
    entries(block)?.into_iter().map(only).collect()
}
