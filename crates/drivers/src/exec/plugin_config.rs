//! Operator settings for isolating drivers: `plugin "exec" { config { … } }` and `client.chroot_env`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::str::FromStr;

use caps::Capability;
use driver_options::capabilities::{allowed, usual};
use driver_options::{ConfigError, ConfigReader};
use serde_json::Value;
use sorting::Inserted;
use supervisor::launch::{DEFAULT_USER, ISOLATED_GID};

use crate::denied_users::DeniedIds;

const KEYS: &[&str] = &[
    "allow_caps",
    "allow_host_namespaces",
    "default_pid_mode",
    "default_ipc_mode",
    "no_pivot_root",
    "denied_host_uids",
    "denied_host_gids",
];

/// The default `chroot_env`.
const FILL: &[&str] =
    &["/bin", "/etc", "/lib", "/lib32", "/lib64", "/run/resolvconf", "/run/systemd/resolve", "/sbin", "/usr"];

/// Settings of the drivers that isolate their tasks.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Lower case, without `cap_`; `all` allows every one.
    pub(super) allow_caps: Vec<String>,
    /// A job may ask for the machine's process and IPC namespaces.
    pub(super) allow_host_namespaces: bool,
    pub(super) own_pids: bool,
    pub(super) own_ipc: bool,
    /// Maps host paths to paths in the task.
    pub(super) fill: BTreeMap<PathBuf, PathBuf>,
    /// The agent's own files and directories, which tasks do not get with a directory around them.
    pub(super) hidden: Vec<PathBuf>,
    denied_ids: DeniedIds,
}

impl Default for Settings {
    fn default() -> Self {
        Settings {
            allow_caps: usual(),
            allow_host_namespaces: false,
            own_pids: true,
            own_ipc: true,
            fill: FILL.iter().map(|path| (PathBuf::from(path), PathBuf::from(path))).inserted(),
            hidden: Vec::new(),
            denied_ids: DeniedIds::default(),
        }
    }
}

impl Settings {
    /// Parses a driver's `config` block. A non-empty `fill` replaces the default `chroot_env`.
    pub fn read(
        driver: &str,
        config: &BTreeMap<String, Value>,
        fill: &BTreeMap<String, String>,
    ) -> Result<Self, ConfigError> {
        let reader = ConfigReader::open(&format!("plugin {driver:?}"), config, KEYS, &[])?;
        let (allow_caps, denied_ids) = (allowed(&reader)?, DeniedIds::read(&reader)?);
        let mut settings = Settings { allow_caps, denied_ids, ..Settings::default() };
        settings.own_pids = driver_options::exec::mode(&reader, "default_pid_mode")?.unwrap_or(true);
        settings.own_ipc = driver_options::exec::mode(&reader, "default_ipc_mode")?.unwrap_or(true);
        settings.allow_host_namespaces = reader.flag("allow_host_namespaces")?;
        // Accepted but ignored: the launcher falls back by itself when `pivot_root` fails.
        reader.flag("no_pivot_root")?;
        if !fill.is_empty() {
            settings.fill = fill.iter().map(|(from, to)| (PathBuf::from(from), PathBuf::from(to))).inserted();
        }
        Ok(settings)
    }

    /// Keeps these absolute paths from tasks, unless `chroot_env` names one of them itself.
    #[must_use]
    pub fn hiding(self, hidden: Vec<PathBuf>) -> Self {
        Settings { hidden, ..self }
    }

    /// Rejects denied user and group ids.
    pub(crate) fn admit(&self, user: &str) -> Result<(), String> {
        self.denied_ids.admit(user, Some(DEFAULT_USER))?;
        self.denied_ids.admit_group(ISOLATED_GID)
    }
}

/// Converts capability names to the kernel's bit mask.
pub(super) fn bits(names: &BTreeSet<String>) -> u64 {
    let known = |name: &String| Capability::from_str(&format!("CAP_{}", name.to_ascii_uppercase())).ok();
    match names.contains("all") {
        true => u64::MAX,
        false => names.iter().filter_map(known).fold(0, |bits, capability| bits | capability.bitmask()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn plugin_settings_are_parsed() {
        let config = json!({"allow_caps": ["CAP_NET_RAW"], "default_pid_mode": "host"});
        let fill = BTreeMap::from([("/srv/root".to_owned(), "/".to_owned())]);
        let read = |config: Value| Settings::read("exec", &serde_json::from_value(config).unwrap(), &fill);
        let settings = read(config).unwrap();
        assert_eq!(
            (settings.allow_caps, settings.own_pids, settings.own_ipc),
            (vec!["net_raw".to_owned()], false, true)
        );
        assert_eq!(settings.fill.len(), 1);
        let error = read(json!({"default_pid_mod": "host"})).unwrap_err().to_string();
        assert!(error.contains("did you mean \"default_pid_mode\"?"), "{error}");
        assert!(read(json!({"denied_host_uids": "0"})).unwrap().admit("root").is_err());
    }

    #[test]
    fn an_isolated_task_needs_permission_for_the_machines_namespaces() {
        use crate::supervised::Program;
        for (option, default) in [("pid_mode", "default_pid_mode"), ("ipc_mode", "default_ipc_mode")] {
            let plan = |plugin: Value| {
                let settings =
                    Settings::read("exec", &serde_json::from_value(plugin).unwrap(), &BTreeMap::new());
                let config = serde_json::from_value(json!({"command": "true", option: "host"})).unwrap();
                let task = crate::TaskConfig { config, ..Default::default() };
                crate::exec::Exec(settings.unwrap().into())
                    .plan(&task)
                    .map(drop)
                    .map_err(|error| format!("{error:?}"))
            };
            assert!(plan(json!({})).unwrap_err().contains("needs allow_host_namespaces"));
            assert_eq!(plan(json!({"allow_host_namespaces": true})), Ok(()));
            assert_eq!(plan(json!({default: "host"})), Ok(()));
        }
    }

    #[test]
    fn the_group_that_an_isolated_task_really_gets_is_checked() {
        let admit = |gids: &str| {
            let config = [("denied_host_gids".to_owned(), json!(gids))].into();
            Settings::read("exec", &config, &BTreeMap::new()).unwrap().admit("")
        };
        assert_eq!(admit("0").unwrap_err(), "running as gid 0 is disallowed");
        assert_eq!(admit("1-99"), Ok(()));
    }
}
