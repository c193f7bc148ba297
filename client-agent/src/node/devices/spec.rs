//! One CDI file, in JSON or YAML. Pure.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use drivers::{DeviceNode, Mount, RuntimeEdit};
use serde::{Deserialize, Deserializer};
use serde_json::Value;

/// The most devices in one file.
const DEVICES_MAX: usize = 1024;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Spec {
    /// `vendor/class`, such as `nvidia.com/gpu`.
    pub(super) kind: String,
    #[serde(default, deserialize_with = "or_empty")]
    pub(super) annotations: BTreeMap<String, Value>,
    #[serde(deserialize_with = "or_empty")]
    pub(super) devices: Vec<SpecDevice>,
    /// For a task that has any of the file's devices.
    #[serde(default, deserialize_with = "or_empty")]
    pub(super) container_edits: Edits,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SpecDevice {
    #[serde(deserialize_with = "name")]
    pub(super) name: String,
    #[serde(default, deserialize_with = "or_empty")]
    pub(super) annotations: BTreeMap<String, Value>,
    #[serde(default, deserialize_with = "or_empty")]
    pub(super) container_edits: Edits,
}

/// The `containerEdits` of a file or a device.
#[derive(Debug, Clone, Default, PartialEq, Deserialize)]
#[serde(try_from = "WrittenEdits")]
pub(super) struct Edits {
    pub(super) env: BTreeMap<String, String>,
    pub(super) nodes: Vec<DeviceNode>,
    pub(super) mounts: Vec<Mount>,
    pub(super) gids: Vec<u32>,
    pub(super) for_runtime: Vec<RuntimeEdit>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct WrittenEdits {
    env: Option<Vec<String>>,
    device_nodes: Option<Vec<WrittenNode>>,
    mounts: Option<Vec<WrittenMount>>,
    hooks: Option<Vec<WrittenHook>>,
    additional_gids: Option<Vec<u32>>,
    #[serde(flatten)]
    others: BTreeMap<String, Value>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct WrittenNode {
    path: PathBuf,
    host_path: Option<PathBuf>,
    permissions: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct WrittenMount {
    host_path: PathBuf,
    container_path: String,
    options: Option<Vec<String>>,
    #[serde(rename = "type")]
    kind: Option<String>,
}

#[derive(Deserialize)]
struct WrittenHook {
    path: PathBuf,
}

impl Spec {
    /// The error is for the agent's log.
    pub(super) fn parse(text: &str) -> Result<Spec, String> {
        let json = match serde_json::from_str(text) {
            Ok(json) => json,
            Err(_) => template::yaml_to_json(text)?,
        };
        let spec = Spec::deserialize::<Value>(json).map_err(|error| error.to_string())?;
        if !spec.kind.split_once('/').is_some_and(|(vendor, class)| is_name(vendor) && is_name(class)) {
            return Err(format!("the kind {:?} is not of the form vendor.com/class", spec.kind));
        }
        if spec.devices.len() > DEVICES_MAX {
            return Err(format!("it has more than {DEVICES_MAX} devices"));
        }
        match spec.devices.iter().find(|device| !is_name(&device.name)) {
            Some(device) => Err(format!("{:?} cannot be the name of a device", device.name)),
            None => Ok(spec),
        }
    }
}

fn is_name(text: &str) -> bool {
    (1..=253).contains(&text.len()) && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.:".contains(c))
}

impl TryFrom<WrittenEdits> for Edits {
    type Error = String;

    fn try_from(written: WrittenEdits) -> Result<Self, String> {
        let mut edits = Edits { gids: written.additional_gids.unwrap_or_default(), ..Edits::default() };
        // The specification says to ignore root's group.
        edits.gids.retain(|gid| *gid != 0);
        for entry in written.env.unwrap_or_default() {
            let pair = entry.split_once('=').filter(|(name, _)| !name.is_empty());
            let (name, value) = pair.ok_or_else(|| format!("the variable {entry:?} is not NAME=VALUE"))?;
            edits.env.insert(name.to_owned(), value.to_owned());
        }
        for WrittenNode { path, host_path, permissions } in written.device_nodes.unwrap_or_default() {
            let source = host_path.filter(|own| !own.as_os_str().is_empty()).unwrap_or_else(|| path.clone());
            absolute([&source, &path])?;
            let permissions = permissions.filter(|own| !own.is_empty()).unwrap_or_else(|| "rwm".to_owned());
            edits.nodes.push(DeviceNode { source, target: path, permissions });
        }
        for mount in written.mounts.unwrap_or_default() {
            if let Some(kind) = mount.kind.filter(|kind| !matches!(kind.as_str(), "" | "bind" | "none")) {
                edits.for_runtime.push(RuntimeEdit::Other(format!("a mount of the type {kind}")));
                continue;
            }
            absolute([&mount.host_path, Path::new(&mount.container_path)])?;
            let read_only = mount.options.iter().flatten().any(|option| option == "ro");
            let (source, target) = (mount.host_path, mount.container_path);
            edits.mounts.push(Mount { source, target, read_only, ..Mount::default() });
        }
        edits
            .for_runtime
            .extend(written.hooks.into_iter().flatten().map(|hook| RuntimeEdit::Hook(hook.path)));
        let others = written.others.into_iter().filter(|(_, value)| !value.is_null());
        edits.for_runtime.extend(others.map(|(key, _)| RuntimeEdit::Other(format!("the edit {key}"))));
        Ok(edits)
    }
}

fn absolute(paths: [&Path; 2]) -> Result<(), String> {
    let relative = paths.into_iter().find(|path| path.is_relative());
    relative.map_or(Ok(()), |path| Err(format!("{path:?} is not an absolute path")))
}

/// Go writes an empty list or map as null.
fn or_empty<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(from: D) -> Result<T, D::Error> {
    Ok(Option::deserialize(from)?.unwrap_or_default())
}

/// Names are often numbers, which YAML need not quote.
fn name<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    Ok(text(&Value::deserialize(from)?))
}

/// A scalar as it was written.
pub(super) fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_file_says_what_is_wrong() {
        let device = |rest: &str| format!("kind: a.com/b\ndevices: [{{{rest}}}]");
        for (text, why) in [
            ("kind: a.com/b".to_owned(), "missing field `devices`"),
            ("kind: gpu\ndevices: []".to_owned(), "not of the form"),
            (device("name: 'a,b'"), "cannot be the name"),
            (device("name: a, containerEdits: {env: [X]}"), "not NAME=VALUE"),
            (device("name: a, containerEdits: {deviceNodes: [{path: x}]}"), "not an absolute path"),
            (format!("kind: a.com/b\ndevices: [{}]", "{name: a},".repeat(1025)), "more than 1024"),
        ] {
            let error = Spec::parse(&text).unwrap_err();
            assert!(error.contains(why), "{error}");
        }
    }
}
