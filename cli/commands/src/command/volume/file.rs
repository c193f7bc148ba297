//! Parses volume specifications, in HCL or HCL's JSON syntax.

use crate::command::shared::spec::{self, Examples};
use crate::console::Failure;
use model::job::Constraint;
use model::node::DynamicVolume;
use model::node::volume::VolumeCapability;
use serde_json::Value;
use std::collections::BTreeMap;

pub(super) const EXAMPLES: Examples = Examples {
    noun: "volume",
    name: "volume",
    hcl: r#"# `drover volume create` makes this directory on one node. A group mounts it with
#   volume "data" {
#     type   = "host"
#     source = "data"
#   }
type      = "host"
name      = "data"
plugin_id = "mkdir"

# Owner and permissions of the directory. Tasks of the exec driver run as user 65534.
parameters {
  mode = "0755"
  # uid = "65534"
}
"#,
    json: "{\n  \"type\": \"host\",\n  \"name\": \"data\",\n  \"plugin_id\": \"mkdir\"\n}\n",
};

/// A volume of either type.
#[derive(Debug)]
pub(super) enum Specification {
    Host(Box<DynamicVolume>),
    Csi(Box<api::csi::Volume>),
}

pub(super) fn is_host(kind: &str) -> Result<bool, String> {
    match kind {
        "host" | "csi" => Ok(kind == "host"),
        _ => Err(format!("the type of a volume must be \"host\" or \"csi\", not {kind:?}")),
    }
}

pub(super) fn read(path: &str) -> Result<Specification, Failure> {
    let text = spec::text(path).map_err(|why| {
        let hint =
            "\nHint: this command takes a file, and no volume's name. \"drover volume init\" writes one.";
        Failure::new(format!(
            "Failed to read file: {why}{}",
            if path.contains(['.', '/']) { "" } else { hint }
        ))
    })?;
    parse(&text, path).map_err(|why| Failure::new(format!("Error decoding the volume definition: {why}")))
}

fn parse(text: &str, path: &str) -> Result<Specification, String> {
    let file = config::values(text, path.as_ref()).map_err(|error| error.to_string())?;
    let mut volume = match is_host(&file["type"].as_str().unwrap_or_default().to_lowercase())? {
        true => Specification::Host(Box::default()),
        false => Specification::Csi(Box::default()),
    };
    for (key, value) in file.as_object().into_iter().flatten() {
        let taken = match &mut volume {
            Specification::Host(volume) => set(volume, key, value),
            Specification::Csi(volume) => super::csi::file::set(volume, key, value),
        };
        taken.map_err(|why| format!("{path}: {key}: {why}"))?;
    }
    Ok(volume)
}

fn set(volume: &mut DynamicVolume, key: &str, value: &Value) -> Result<(), String> {
    match key {
        "type" => {}
        "id" => volume.id = text(value)?,
        "name" => volume.name = text(value)?,
        "namespace" => volume.namespace = text(value)?,
        "job_id" => volume.job_id = text(value)?,
        "plugin_id" => volume.plugin_id = text(value)?,
        "node_id" => volume.node_id = text(value)?,
        "node_pool" => volume.node_pool = text(value)?,
        "host_path" => volume.host_path = text(value)?,
        "capacity" => volume.capacity_bytes = size(value)?,
        "capacity_min" => volume.capacity_min_bytes = size(value)?,
        "capacity_max" => volume.capacity_max_bytes = size(value)?,
        "parameters" => volume.parameters.extend(blocks(value)?.into_iter().flatten()),
        "capability" => volume.capabilities.extend(capabilities(value)?),
        "constraint" => {
            for block in blocks(value)? {
                let [l_target, operand, r_target] = fields(block, ["attribute", "operator", "value"])?;
                let operand = if operand.is_empty() { "=".to_owned() } else { operand };
                volume.constraints.push(Constraint { l_target, operand, r_target });
            }
        }
        _ => return Err("a host volume has no such key".to_owned()),
    }
    Ok(())
}

pub(super) fn capabilities(value: &Value) -> Result<Vec<VolumeCapability>, String> {
    let capability = |block| {
        let [access_mode, attachment_mode] = fields(block, ["access_mode", "attachment_mode"])?;
        Ok(VolumeCapability { access_mode, attachment_mode })
    };
    blocks(value)?.into_iter().map(capability).collect()
}

/// The elements of a list, or the one value that stands in its place.
pub(super) fn repeated(value: &Value) -> &[Value] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

pub(super) fn text(value: &Value) -> Result<String, String> {
    match value {
        Value::String(text) => Ok(text.clone()),
        Value::Number(_) | Value::Bool(_) => Ok(value.to_string()),
        _ => Err(format!("expected a string, found {value}")),
    }
}

pub(super) fn size(value: &Value) -> Result<i64, String> {
    let bytes = config::bytes(&text(value)?).and_then(|bytes| bytes.try_into().ok());
    bytes.ok_or_else(|| format!("expected a size such as \"500MB\" or \"1.5GiB\", found {value}"))
}

/// Reads a block that may be repeated.
pub(super) fn blocks(value: &Value) -> Result<Vec<BTreeMap<String, String>>, String> {
    let block = |value: &Value| {
        let entries = value.as_object().ok_or("expected a block")?.iter();
        entries.map(|(key, value)| Ok((key.clone(), text(value)?))).collect()
    };
    repeated(value).iter().map(block).collect()
}

fn fields<const N: usize>(
    mut block: BTreeMap<String, String>,
    names: [&str; N],
) -> Result<[String; N], String> {
    let values = names.map(|name| block.remove(name).unwrap_or_default());
    block
        .keys()
        .next()
        .map_or(Ok(values), |key| Err(format!("unknown key {key:?}; valid keys are {}", names.join(", "))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_may_repeat_and_errors_name_their_key() {
        let more = "capacity_min = \"1GiB\"\ncapability { access_mode = \"a\" }\ncapability { access_mode = \"b\" }\n";
        let text = format!("{}{more}", EXAMPLES.hcl).replace('\n', "\r\n");
        let Ok(Specification::Host(volume)) = parse(&text, "v.hcl") else { panic!("no host volume") };
        assert_eq!(
            (volume.capacity_min_bytes, volume.capabilities.len(), &*volume.parameters["mode"]),
            (1 << 30, 2, "0755")
        );
        assert!(
            matches!(parse(EXAMPLES.json, "-"), Ok(Specification::Host(volume)) if volume.name == "data")
        );
        assert!(parse("type = \"host\"\nnmae = \"x\"", "v.hcl").unwrap_err().starts_with("v.hcl: nmae: "));
    }

    #[test]
    fn a_csi_volume_has_nested_blocks_and_its_secrets_stay_out_of_errors() {
        let examples = super::super::csi::file::EXAMPLES;
        let more = r#"
            secrets { key = "hush" }
            topology_request {
              required {
                topology { segments { zone = "a" } }
                topology { segments = { "x.io/zone" = "b", rack = "1" } }
              }
            }"#;
        let Ok(Specification::Csi(volume)) = parse(&format!("{}{more}", examples.hcl), "v.hcl") else {
            panic!("no CSI volume")
        };
        let places: Vec<_> =
            volume.requested_topologies.unwrap().required.iter().map(ToString::to_string).collect();
        assert_eq!(places, ["zone=a", "rack=1, x.io/zone=b"]);
        assert_eq!((volume.requested_capacity_min, &*volume.secrets.unwrap()["key"]), (10 << 30, "hush"));
        assert!(matches!(parse(examples.json, "-"), Ok(Specification::Csi(volume)) if volume.id == "data"));
        let error = parse("type = \"csi\"\nsecrets { key = [\"hush\"] }", "v.hcl").unwrap_err();
        assert_eq!(error, "v.hcl: secrets: expected a block of strings");
    }

    #[test]
    fn sizes_and_numbers_are_read_as_written() {
        let text =
            "type = \"host\"\nname = 007\ncapacity_min = \"1.5GiB\"\nparameters { mode = 0755, v = 2.20 }";
        let Ok(Specification::Host(volume)) = parse(text, "v.hcl") else { panic!("no host volume") };
        assert_eq!(volume.capacity_min_bytes, 3 << 29);
        assert_eq!(
            [&volume.name, &volume.parameters["mode"], &volume.parameters["v"]],
            ["007", "0755", "2.20"]
        );
    }
}
