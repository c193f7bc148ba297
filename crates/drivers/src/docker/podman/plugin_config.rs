//! The operator's `plugin "nomad-driver-podman"` block, with the keys of Nomad's plugin and the limits of Docker's.

use std::collections::BTreeMap;

use config::Plugin;
use driver_options::capabilities::allowed;
use driver_options::podman::log_settings;
use driver_options::{ConfigError, ConfigReader};

use super::super::plugin_config::Settings;

pub(super) const PLUGIN_NAMES: [&str; 2] = ["nomad-driver-podman", "podman"];
const KEYS: &[&str] = &[
    "allow_caps",
    "allow_privileged",
    "auth",
    "client_http_timeout",
    "disable_log_collection",
    "dns_servers",
    "extra_labels",
    "gc",
    "logging",
    "networking",
    "recover_stopped",
    "socket",
    "socket_path",
    "volumes",
];
const WITHOUT_EFFECT: [&str; 3] = ["client_http_timeout", "networking", "recover_stopped"];

impl Settings {
    /// The settings of the `podman` driver; `None` if no `plugin` block asks for it.
    pub fn of_podman(plugins: &BTreeMap<String, Plugin>) -> Result<Option<Self>, ConfigError> {
        let Some((name, plugin)) = PLUGIN_NAMES.iter().find_map(|name| plugins.get_key_value(*name)) else {
            return Ok(None);
        };
        let at = format!("plugin {name:?}");
        let reader = ConfigReader::open(&at, &plugin.config, KEYS, &[])?;
        let mut settings = Settings {
            is_podman: true,
            allow_privileged: reader.flag("allow_privileged")?,
            allow_caps: allowed(&reader)?,
            image_gc: false,
            extra_labels: reader.texts("extra_labels")?,
            collect_logs: !reader.flag("disable_log_collection")?,
            dns_servers: reader.texts("dns_servers")?,
            ..Settings::default()
        };
        let unused = WITHOUT_EFFECT.iter().filter(|key| reader.is_set(key));
        settings.warnings.extend(unused.map(|key| format!("{at}: option {key:?} has no effect")));
        settings.read_socket(&reader, &at)?;
        if let Some(auth) = reader.block("auth", &["config", "helper"])? {
            (settings.auth_file, settings.auth_helper) = (auth.text("config")?, auth.text("helper")?);
        }
        if let Some(volumes) = reader.block("volumes", &["enabled", "selinuxlabel"])? {
            settings.volumes = volumes.flag("enabled")?;
            settings.selinux_label =
                volumes.has("selinuxlabel").then(|| volumes.text("selinuxlabel")).transpose()?;
        }
        if let Some(gc) = reader.block("gc", &["container"])? {
            settings.container_gc = gc.optional_flag("container")?.unwrap_or(true);
        }
        if let Some(logging) = reader.block("logging", &["driver", "options"])? {
            let (driver, options, warning) = log_settings(&logging)?;
            (settings.log_driver, settings.log_options) = (driver, options);
            settings.warnings.extend(warning.map(|why| format!("{at}: option {why}")));
        }
        Ok(Some(settings))
    }

    /// Of several `socket` blocks it takes the one named `default`, or else the first.
    fn read_socket(&mut self, reader: &ConfigReader, at: &str) -> Result<(), ConfigError> {
        let blocks = reader.blocks("socket", &["name", "socket_path"])?;
        let is_default = |block: &&ConfigReader| block.text("name").is_ok_and(|name| name == "default");
        let chosen = blocks.iter().find(is_default).or(blocks.first());
        if chosen.is_some() && reader.is_set("socket_path") {
            return Err(reader.invalid("socket_path", "cannot stand beside a socket block"));
        }
        let chosen = chosen.unwrap_or(reader);
        self.socket_name = chosen.text("name")?;
        let written = chosen.text("socket_path")?;
        self.socket = match written.strip_prefix("unix://") {
            // The plugin's manual writes `unix://run/podman/…`, without a third slash.
            Some(path) => format!("/{}", path.trim_start_matches('/')),
            None if written.is_empty() => default_socket(),
            None => {
                return Err(chosen.invalid(
                    "socket_path",
                    "only Unix sockets are supported, such as unix:///run/podman/podman.sock",
                ));
            }
        };
        if blocks.len() > 1 {
            self.warnings.push(format!(
                "{at}: only the socket {:?} is used; the others have no effect",
                self.socket_name
            ));
        }
        Ok(())
    }
}

fn default_socket() -> String {
    match nix::unistd::geteuid() {
        user if user.is_root() => "/run/podman/podman.sock".to_owned(),
        user => format!("/run/user/{user}/podman/podman.sock"),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn read(config: Value) -> Result<Settings, String> {
        let plugin = Plugin { config: serde_json::from_value(config).unwrap(), ..Plugin::default() };
        let read = Settings::of_podman(&[(PLUGIN_NAMES[0].to_owned(), plugin)].into());
        read.map(Option::unwrap).map_err(|error| error.to_string())
    }

    #[test]
    fn the_block_has_dockers_limits_and_the_spellings_of_nomads_plugin() {
        assert!(Settings::of_podman(&BTreeMap::new()).unwrap().is_none());
        let usual =
            read(json!({"socket_path": "unix://run/p.sock", "volumes": {"selinuxlabel": "z"}})).unwrap();
        assert!(!usual.volumes && !usual.allow_privileged && usual.warnings.is_empty());
        assert_eq!(usual.allow_caps, Settings::default().allow_caps);
        assert_eq!((usual.socket.as_str(), usual.selinux_label.as_deref()), ("/run/p.sock", Some("z")));
        let sockets = json!([{"name": "app", "socket_path": "unix:///a"}, {"name": "default", "socket_path": "unix:///b"}]);
        let several = read(json!({"socket": sockets, "recover_stopped": true})).unwrap();
        assert_eq!((several.socket.as_str(), several.warnings.len()), ("/b", 2));
        assert!(
            read(json!({"socket_path": "http://127.0.0.1:1"})).unwrap_err().contains("only Unix sockets")
        );
    }
}
