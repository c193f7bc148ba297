//! The configuration in `/v1/agent/self`, with every key that Nomad shows there.
//!
//! A key without a setting is empty, zero or false. Nomad's default would claim a behaviour that the agent does not have.

use serde_json::{Map, Value, json};

use super::unset::{KEYS, Unset};

/// Client settings whose names differ, as (Drover, Nomad). Both are shown.
const RENAMED: [(&str, &str); 5] = [
    ("CniConfigDir", "CNIConfigDir"),
    ("CniPath", "CNIPath"),
    ("CpuTotalCompute", "CpuCompute"),
    ("HostNetwork", "HostNetworks"),
    ("HostVolume", "HostVolumes"),
];

/// Adds missing keys without changing existing ones. `version` is the API version.
pub fn complete_config(config: &mut Value, version: &str) {
    if let Some(block) = block(config, "Version") {
        block.entry("Version").or_insert(version.into());
    }
    if let Some(client) = block(config, "Client") {
        for (ours, nomads) in RENAMED {
            let value = client.get(ours).map(listed).unwrap_or_default();
            client.entry(nomads).or_insert(value);
        }
    }
    for (path, unset, keys) in KEYS {
        let Some(block) = block(config, path) else { continue };
        for key in keys.split(' ') {
            block.entry(key).or_insert_with(|| match unset {
                Unset::Text => json!(""),
                Unset::Number => json!(0),
                Unset::Flag => json!(false),
                Unset::List => json!([]),
                Unset::Null => Value::Null,
            });
        }
    }
}

/// Returns the block at a dotted path, creating it if needed.
fn block<'a>(config: &'a mut Value, path: &str) -> Option<&'a mut Map<String, Value>> {
    path.split_terminator('.').try_fold(config.as_object_mut()?, |outer, name| {
        outer.entry(name).or_insert(json!({})).as_object_mut()
    })
}

/// Nomad shows blocks that have a label as a list, each with its `Name`.
fn listed(value: &Value) -> Value {
    let Some(blocks) = value.as_object() else { return value.clone() };
    let named = |(name, block): (&String, &Value)| {
        let mut block = block.as_object().cloned().unwrap_or_default();
        block.insert("Name".to_owned(), json!(name));
        Value::Object(block)
    };
    blocks.iter().map(named).collect()
}
