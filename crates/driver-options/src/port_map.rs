//! The option `port_map`, with which older job files say on which port a container or a virtual machine listens.

use std::collections::BTreeMap;

use crate::{ConfigError, ConfigReader};

/// The ports inside the task, by label.
pub type PortMap = BTreeMap<String, i64>;

pub fn read(reader: &ConfigReader) -> Result<PortMap, ConfigError> {
    let port = |(label, text): (String, String)| match text.parse::<u16>() {
        Ok(port) => Ok((label, i64::from(port))),
        Err(_) => Err(reader.invalid("port_map", format!("{label:?} has no port number: {text:?}"))),
    };
    reader.map("port_map")?.into_iter().map(port).collect()
}

/// The environment in which `NOMAD_PORT_<label>` is the port inside the task.
pub fn environment(env: &BTreeMap<String, String>, ports: &PortMap) -> BTreeMap<String, String> {
    let mut env = env.clone();
    for (label, port) in ports {
        let label = label.replace(|c: char| !c.is_ascii_alphanumeric() && c != '.', "_");
        env.insert(format!("NOMAD_PORT_{label}"), port.to_string());
    }
    env
}
