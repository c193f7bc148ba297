//! One CDI file, in JSON or YAML. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use drivers::{DeviceNode, Mount, RuntimeEdit};
use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::size::Size;

/// The most devices in one file.
const DEVICES_MAX: usize = 1024;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Spec {
    /// `vendor/class`, such as `nvidia.com/gpu`.
    pub(super) kind: String,
    #[serde(default, deserialize_with = "own_annotations")]
    pub(super) annotations: BTreeMap<String, String>,
    #[serde(deserialize_with = "or_empty")]
    pub(super) devices: Vec<SpecDevice>,
    /// For a task that has any of the file's devices.
    #[serde(default, deserialize_with = "or_empty")]
    pub(super) container_edits: Edits,
    #[serde(skip)]
    pub(super) size: Size,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SpecDevice {
    pub(super) name: String,
    #[serde(default, deserialize_with = "own_annotations")]
    pub(super) annotations: BTreeMap<String, String>,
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
    #[serde(default, deserialize_with = "or_empty")]
    env: Vec<String>,
    #[serde(default, deserialize_with = "or_empty")]
    device_nodes: Vec<WrittenNode>,
    #[serde(default, deserialize_with = "or_empty")]
    mounts: Vec<WrittenMount>,
    #[serde(default, deserialize_with = "or_empty")]
    hooks: Vec<WrittenHook>,
    #[serde(default, deserialize_with = "or_empty")]
    additional_gids: Vec<String>,
    #[serde(flatten)]
    others: BTreeMap<String, Value>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct WrittenNode {
    path: PathBuf,
    #[serde(default, deserialize_with = "or_empty")]
    host_path: PathBuf,
    #[serde(default, deserialize_with = "or_empty")]
    permissions: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct WrittenMount {
    host_path: PathBuf,
    container_path: String,
    #[serde(default, deserialize_with = "or_empty")]
    options: Vec<String>,
    #[serde(default, deserialize_with = "or_empty", rename = "type")]
    kind: String,
}

#[derive(Deserialize)]
struct WrittenHook {
    path: PathBuf,
}

impl Spec {
    /// The error is for the agent's log.
    pub(super) fn parse(text: &str) -> Result<Spec, String> {
        // JSON is read as YAML, whose parser wants a space after a colon where some programs write a tab.
        let document = template::yaml_to_json(&text.replace("\":\t", "\": "))?;
        let size = Size::of_document(&document);
        Size::default().admit(size).map_err(|excess| excess.to_string())?;
        let spec = Spec::deserialize::<Value>(document).map_err(|error| error.to_string())?;
        if !spec.kind.split_once('/').is_some_and(|(vendor, class)| is_name(vendor) && is_name(class)) {
            return Err(format!("the kind {:?} is not of the form vendor.com/class", spec.kind));
        }
        if spec.devices.len() > DEVICES_MAX {
            return Err(format!("it has more than {DEVICES_MAX} devices"));
        }
        let mut names = BTreeSet::new();
        if let Some(second) = spec.devices.iter().find(|device| !names.insert(&device.name)) {
            return Err(format!("two devices have the name {:?}", second.name));
        }
        match spec.devices.iter().find(|device| !is_name(&device.name)) {
            Some(device) => Err(format!("{:?} cannot be the name of a device", device.name)),
            None => Ok(Spec { size: size.with_devices_of(&spec), ..spec }),
        }
    }
}

fn is_name(text: &str) -> bool {
    (1..=253).contains(&text.len()) && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.:".contains(c))
}

impl TryFrom<WrittenEdits> for Edits {
    type Error = String;

    fn try_from(written: WrittenEdits) -> Result<Self, String> {
        let gids = written.additional_gids.iter().map(|text| gid(text)).collect::<Result<_, _>>()?;
        let mut edits = Edits { gids, ..Edits::default() };
        // The specification says to ignore root's group.
        edits.gids.retain(|gid| *gid != 0);
        for entry in written.env {
            let pair = entry.split_once('=').filter(|(name, _)| !name.is_empty());
            let (name, value) = pair.ok_or_else(|| format!("the variable {entry:?} is not NAME=VALUE"))?;
            edits.env.insert(name.to_owned(), value.to_owned());
        }
        for WrittenNode { path, host_path, permissions } in written.device_nodes {
            let source = if host_path.as_os_str().is_empty() { path.clone() } else { host_path };
            absolute([&source, &path])?;
            let permissions = if permissions.is_empty() { "rwm".to_owned() } else { permissions };
            edits.nodes.push(DeviceNode { source, target: path, permissions });
        }
        for mount in written.mounts {
            if !matches!(mount.kind.as_str(), "" | "bind" | "none") {
                edits.for_runtime.push(RuntimeEdit::Other(format!("a mount of the type {}", mount.kind)));
                continue;
            }
            absolute([&mount.host_path, Path::new(&mount.container_path)])?;
            let read_only = mount.options.iter().any(|option| option == "ro");
            let (source, target) = (mount.host_path, mount.container_path);
            edits.mounts.push(Mount { source, target, read_only, ..Mount::default() });
        }
        edits.for_runtime.extend(written.hooks.into_iter().map(|hook| RuntimeEdit::Hook(hook.path)));
        let others = written.others.into_iter().filter(|(_, value)| !is_null(value));
        edits.for_runtime.extend(others.map(|(key, _)| RuntimeEdit::Other(format!("the edit {key}"))));
        Ok(edits)
    }
}

fn absolute(paths: [&Path; 2]) -> Result<(), String> {
    let relative = paths.into_iter().find(|path| path.is_relative());
    relative.map_or(Ok(()), |path| Err(format!("{path:?} is not an absolute path")))
}

/// A container engine that applies the file itself takes `010` for 8.
fn gid(text: &str) -> Result<u32, String> {
    let plain = text.parse().ok().filter(|gid: &u32| gid.to_string() == text);
    plain.ok_or_else(|| format!("the group {text:?} is not a decimal number without leading zeros"))
}

/// Go writes an empty list or map as null.
fn or_empty<'de, D: Deserializer<'de>, T: DeserializeOwned + Default>(from: D) -> Result<T, D::Error> {
    let value = Value::deserialize(from)?;
    if is_null(&value) { Ok(T::default()) } else { T::deserialize(value).map_err(D::Error::custom) }
}

fn is_null(value: &Value) -> bool {
    matches!(value.as_str(), Some("" | "~" | "null" | "Null" | "NULL"))
}

/// Leaves out the annotations for other programs.
fn own_annotations<'de, D: Deserializer<'de>>(from: D) -> Result<BTreeMap<String, String>, D::Error> {
    let all: BTreeMap<String, Value> = or_empty(from)?;
    let text = |(key, value)| match value {
        // The parser gives a missing value as YAML's sign for it.
        Value::String(text) if text == "~" => Ok((key, String::new())),
        Value::String(text) => Ok((key, text)),
        _ => Err(D::Error::custom(format!("the annotation {key} is not a text"))),
    };
    all.into_iter().filter(|(key, _)| key.starts_with("drover/")).map(text).collect()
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
            (device("name: a}, {name: a"), "two devices have the name"),
            (device("name: a, name: b"), "given twice"),
            (device("name: a") + "\n---\nkind: a.com/c", "second YAML document"),
            (device("name: a, containerEdits: {additionalGids: [010]}"), "leading zeros"),
            (device("name: 'a,b'"), "cannot be the name"),
            (device("name: a, containerEdits: {env: [X]}"), "not NAME=VALUE"),
            (device("name: a, containerEdits: {deviceNodes: [{path: x}]}"), "not an absolute path"),
            (format!("kind: a.com/b\ndevices: [{}]", "{name: a},".repeat(1025)), "more than 1024"),
        ] {
            let error = Spec::parse(&text).unwrap_err();
            assert!(error.contains(why), "{error}");
        }
    }

    #[test]
    fn names_and_attributes_are_read_as_written() {
        for word in ["0017", "3.10", "0x1F", "1e3", "1_0", "1:30", "on", "No", "null", "99999999999999999999"]
        {
            let yaml = format!(
                "\u{feff}# c\nkind: a.com/b\nannotations:\n  drover/e:\ndevices:\n- name: {word}\n  containerEdits:\n  annotations:\n    drover/a: {word}\n---\n"
            );
            let json = format!(
                "{{\n\t\"kind\":\t\"a.com\\/b\",\"annotations\":{{\"drover/e\":\"\"}},\n\t\"devices\":[{{\"name\":{word},\"annotations\":{{\"drover/a\":\t{word}}}}}]\n}}"
            );
            for text in [yaml.replace('\n', "\r"), yaml, json] {
                let Spec { devices, annotations, .. } = Spec::parse(&text).expect(&text);
                assert_eq!(
                    [&devices[0].name, &devices[0].annotations["drover/a"], &annotations["drover/e"]],
                    [word, word, ""]
                );
            }
        }
    }
}
