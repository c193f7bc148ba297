//! Computes a task's Linux capabilities from the defaults, `allow_caps`, `cap_add` and `cap_drop`.

use std::collections::BTreeSet;

use sorting::Inserted;

use crate::{ConfigError, ConfigReader};

/// The default capabilities of isolated tasks, and the default of `allow_caps`.
pub const DEFAULT_CAPABILITIES: &[&str] = &[
    "audit_write",
    "chown",
    "dac_override",
    "fowner",
    "fsetid",
    "kill",
    "mknod",
    "net_bind_service",
    "setfcap",
    "setgid",
    "setpcap",
    "setuid",
    "sys_chroot",
];

/// Reads `allow_caps`, or returns the defaults.
pub fn allowed(reader: &ConfigReader) -> Result<Vec<String>, ConfigError> {
    match reader.has("allow_caps") {
        true => Ok(reader.texts("allow_caps")?.iter().map(|name| plain(name)).collect()),
        false => Ok(usual()),
    }
}

/// The default capabilities as owned strings.
pub fn usual() -> Vec<String> {
    DEFAULT_CAPABILITIES.iter().map(|name| (*name).to_owned()).collect()
}

/// A job's added and dropped capabilities, with normalized names.
pub struct CapabilityRequest {
    added: BTreeSet<String>,
    dropped: BTreeSet<String>,
}

impl CapabilityRequest {
    /// Reads `cap_add` and `cap_drop`.
    pub fn read(reader: &ConfigReader) -> Result<Self, ConfigError> {
        let names = |option: &str| -> Result<BTreeSet<String>, ConfigError> {
            Ok(reader.texts(option)?.iter().map(|name| plain(name)).inserted())
        };
        Ok(CapabilityRequest { added: names("cap_add")?, dropped: names("cap_drop")? })
    }

    /// The task's effective capabilities. The error lists those that are not allowed.
    pub fn granted(&self, usual: &[&str], allowed: &[String]) -> Result<BTreeSet<String>, String> {
        let allows = |name: &str| allowed.iter().any(|allowed| allowed == "all" || allowed == name);
        let denied: Vec<&str> = self.added.iter().filter(|name| !allows(name)).map(String::as_str).collect();
        if !denied.is_empty() {
            return Err(format!("driver does not allow the following capabilities: {}", denied.join(", ")));
        }
        let dropped = |name: &str| self.dropped.contains(name) || self.dropped.contains("all");
        let kept = usual.iter().filter(|name| allows(name) && !dropped(name)).map(|name| (*name).to_owned());
        Ok(kept.chain(self.added.iter().cloned()).inserted())
    }
}

/// Normalizes a name: `CAP_NET_RAW` becomes `net_raw`.
fn plain(name: &str) -> String {
    let lower = name.trim().to_ascii_lowercase();
    lower.strip_prefix("cap_").map(str::to_owned).unwrap_or(lower)
}
