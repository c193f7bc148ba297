//! Finds the options of a task that no node accepts, without a node.

use std::collections::BTreeMap;

use model::AllocId;
use serde_json::Value;

use crate::{ConfigError, docker, exec, java, qemu, raw_exec};

/// The first option that the driver does not have, or whose value asks for what it lacks. Other wrong values are not
/// reported, because a node fills in their variables.
pub fn unsupported_option(driver: &str, config: &BTreeMap<String, Value>) -> Option<ConfigError> {
    let error = match driver {
        "docker" | "podman" => docker::read_options(driver == "podman", config, AllocId::NIL).err(),
        "exec" => exec::read(config).err(),
        "java" => java::read(config).err(),
        "qemu" => qemu::read(config).err(),
        "raw_exec" => raw_exec::read(config).err(),
        _ => None,
    };
    error.filter(|error| match error {
        ConfigError::Unknown { .. } | ConfigError::NotBuilt { .. } => true,
        ConfigError::Invalid { why, .. } => why.contains("not supported"),
        _ => false,
    })
}
