//! The options of the `exec` driver.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::capabilities::CapabilityRequest;
use crate::{ConfigError, ConfigReader};

pub const NAME: &str = "exec";
/// Options of every driver that isolates its tasks like this one.
pub(super) const ISOLATION: &[&str] = &["pid_mode", "ipc_mode", "cap_add", "cap_drop", "work_dir"];
const OPTIONS: &[&str] = &["command", "args"];

pub struct Options {
    pub command: String,
    pub args: Vec<String>,
    pub isolation: Isolation,
}

/// The job's isolation options.
pub struct Isolation {
    pub own_pids: Option<bool>,
    pub own_ipc: Option<bool>,
    pub capabilities: CapabilityRequest,
    pub work_dir: String,
}

/// True for a private namespace, false for the host's.
pub fn mode(reader: &ConfigReader, option: &str) -> Result<Option<bool>, ConfigError> {
    match reader.text(option)?.as_str() {
        "" => Ok(None),
        "private" => Ok(Some(true)),
        "host" => Ok(Some(false)),
        other => Err(reader.invalid(option, format!("must be \"private\" or \"host\", got {other:?}"))),
    }
}

impl Isolation {
    pub fn read(reader: &ConfigReader) -> Result<Self, ConfigError> {
        Ok(Isolation {
            own_pids: mode(reader, "pid_mode")?,
            own_ipc: mode(reader, "ipc_mode")?,
            capabilities: CapabilityRequest::read(reader)?,
            work_dir: reader.text("work_dir")?,
        })
    }
}

pub fn read(config: &BTreeMap<String, Value>) -> Result<Options, ConfigError> {
    let reader = ConfigReader::open(NAME, config, &[OPTIONS, ISOLATION].concat(), &[])?;
    Ok(Options {
        command: reader.required_text("command")?,
        args: reader.texts("args")?,
        isolation: Isolation::read(&reader)?,
    })
}
