//! The operator's `plugin "docker" { config { … } }` block, with Nomad's keys and defaults.

use std::collections::BTreeMap;

use driver_options::capabilities::{allowed, usual};
use driver_options::{ConfigError, ConfigReader};
use serde_json::Value;

use super::allowed_modes::AllowedModes;

const KEYS: &[&str] = &[
    "enabled",
    "endpoint",
    "allow_privileged",
    "allow_caps",
    "allow_runtimes",
    "allowed_modes",
    "auth",
    "extra_labels",
    "gc",
    "volumes",
    "infra_image",
    "infra_image_pull_timeout",
    "image_pull_timeout",
    "pull_activity_timeout",
    "pids_limit",
    "logging",
    "disable_log_collection",
    "oom_score_adj",
    "windows_allow_insecure_container_admin",
    "nvidia_runtime",
];
const NOT_BUILT: &[&str] = &["tls"];
/// Keys for Windows.
const WITHOUT_EFFECT: [&str; 1] = ["windows_allow_insecure_container_admin"];

#[derive(Debug, Clone)]
pub struct Settings {
    pub enabled: bool,
    /// The engine is Podman, and tasks have that driver's options.
    pub(super) is_podman: bool,
    /// Path of the engine's socket.
    pub(super) socket: String,
    /// Only Podman's: the name under which tasks may ask for the socket, and the resolvers of tasks that name none.
    pub(super) socket_name: String,
    pub(super) dns_servers: Vec<String>,
    pub(super) allow_privileged: bool,
    pub(super) allowed_modes: AllowedModes,
    /// Lower case, without `cap_`; `all` allows every one.
    pub(super) allow_caps: Vec<String>,
    pub(super) allow_runtimes: Vec<String>,
    /// The runtime for tasks with NVIDIA's cards, where the engine does not read CDI files.
    pub(super) nvidia_runtime: String,
    /// Path of a `config.json` with registry credentials; empty for none.
    pub(super) auth_file: String,
    /// Suffix of the `docker-credential-<helper>` program; empty for none.
    pub(super) auth_helper: String,
    /// Patterns of further labels for containers.
    pub(super) extra_labels: Vec<String>,
    /// Images that no task uses any more are removed.
    pub(super) image_gc: bool,
    pub(super) image_gc_delay_ns: i64,
    /// Containers that have ended are removed.
    pub(super) container_gc: bool,
    /// Containers of this node whose allocation is unknown are removed.
    pub(super) dangling_gc: bool,
    /// Tasks may mount directories of the machine.
    pub(super) volumes: bool,
    /// `None` leaves the choice to the agent, and an empty one turns labels off.
    pub(super) selinux_label: Option<String>,
    pub(super) infra_image: String,
    pub(super) infra_image_pull_timeout_ns: i64,
    pub(super) image_pull_timeout_ns: i64,
    /// Longest pause in a download.
    pub(super) pull_activity_timeout_ns: i64,
    pub(super) pids_limit: i64,
    /// For containers whose job sets none.
    pub(super) oom_score_adj: i64,
    pub(super) log_driver: String,
    pub(super) log_options: BTreeMap<String, String>,
    pub(super) collect_logs: bool,
    /// What was accepted and has no effect, for the log.
    pub(super) warnings: Vec<String>,
}

impl Default for Settings {
    fn default() -> Self {
        Settings {
            enabled: true,
            socket: "/var/run/docker.sock".to_owned(),
            is_podman: false,
            socket_name: String::new(),
            dns_servers: Vec::new(),
            allow_privileged: false,
            allowed_modes: AllowedModes::default(),
            allow_caps: usual(),
            allow_runtimes: vec!["runc".to_owned(), "nvidia".to_owned()],
            nvidia_runtime: "nvidia".to_owned(),
            auth_file: String::new(),
            auth_helper: String::new(),
            extra_labels: Vec::new(),
            image_gc: true,
            image_gc_delay_ns: 180_000_000_000,
            container_gc: true,
            dangling_gc: true,
            volumes: false,
            selinux_label: None,
            infra_image: String::new(),
            infra_image_pull_timeout_ns: 300_000_000_000,
            image_pull_timeout_ns: 300_000_000_000,
            pull_activity_timeout_ns: 120_000_000_000,
            pids_limit: 0,
            oom_score_adj: 0,
            log_driver: "json-file".to_owned(),
            log_options: BTreeMap::new(),
            collect_logs: true,
            warnings: Vec::new(),
        }
    }
}

/// A duration that replaces `default` where it is given.
fn duration(reader: &ConfigReader, key: &str, default: i64) -> Result<i64, ConfigError> {
    if reader.has(key) { reader.duration_ns(key) } else { Ok(default) }
}

impl Settings {
    /// Makes a message of the shared code name this engine.
    pub(super) fn worded(&self, message: String) -> String {
        if self.is_podman { super::podman::reword(&message) } else { message }
    }

    /// Reads the content of a `config` block; an empty one gives the defaults.
    /// Without an `endpoint`, the variable `DOCKER_HOST` names the engine.
    pub fn read(config: &BTreeMap<String, Value>) -> Result<Self, ConfigError> {
        Self::read_with(config, &std::env::var("DOCKER_HOST").unwrap_or_default())
    }

    fn read_with(config: &BTreeMap<String, Value>, docker_host: &str) -> Result<Self, ConfigError> {
        let reader = ConfigReader::open("plugin \"docker\"", config, KEYS, NOT_BUILT)?;
        let enabled = reader.optional_flag("enabled")?.unwrap_or(true);
        let mut settings = Settings { enabled, ..Settings::default() };
        let endpoint = reader.text("endpoint")?;
        if !endpoint.is_empty() {
            let socket = endpoint.strip_prefix("unix://");
            let why = "only Unix sockets are supported, such as unix:///var/run/docker.sock";
            settings.socket = socket.ok_or_else(|| reader.invalid("endpoint", why))?.to_owned();
        } else if let Some(socket) = docker_host.strip_prefix("unix://") {
            settings.socket = socket.to_owned();
        } else if !docker_host.is_empty() {
            let why = "only Unix sockets are supported";
            settings.warnings.push(format!("DOCKER_HOST has no effect: {why}; using {}", settings.socket));
        }
        settings.warn_about(&reader, "", &WITHOUT_EFFECT);
        settings.allow_privileged = reader.flag("allow_privileged")?;
        settings.allowed_modes = AllowedModes::read(&reader)?;
        settings.allow_caps = allowed(&reader)?;
        if reader.has("allow_runtimes") {
            settings.allow_runtimes = reader.texts("allow_runtimes")?;
        }
        if reader.is_set("nvidia_runtime") {
            settings.nvidia_runtime = reader.text("nvidia_runtime")?;
        }
        if let Some(auth) = reader.block("auth", &["config", "helper"])? {
            settings.auth_file = auth.text("config")?;
            settings.auth_helper = auth.text("helper")?;
        }
        settings.extra_labels = reader.texts("extra_labels")?;
        settings.infra_image = reader.text("infra_image")?;
        settings.image_pull_timeout_ns =
            duration(&reader, "image_pull_timeout", settings.image_pull_timeout_ns)?;
        settings.pull_activity_timeout_ns =
            duration(&reader, "pull_activity_timeout", settings.pull_activity_timeout_ns)?;
        settings.infra_image_pull_timeout_ns =
            duration(&reader, "infra_image_pull_timeout", settings.infra_image_pull_timeout_ns)?;
        settings.oom_score_adj = reader.number("oom_score_adj")?;
        settings.pids_limit = reader.number("pids_limit")?;
        settings.collect_logs = !reader.flag("disable_log_collection")?;
        settings.read_volumes(&reader)?;
        settings.read_gc(&reader)?;
        settings.read_logging(&reader)?;
        Ok(settings)
    }

    fn warn_about(&mut self, reader: &ConfigReader, block: &str, keys: &[&str]) {
        let set = keys.iter().filter(|key| reader.has(key));
        self.warnings
            .extend(set.map(|key| format!("plugin \"docker\": option \"{block}{key}\" has no effect")));
    }

    fn read_volumes(&mut self, reader: &ConfigReader) -> Result<(), ConfigError> {
        if let Some(volumes) = reader.block("volumes", &["enabled", "selinuxlabel"])? {
            self.volumes = volumes.flag("enabled")?;
            self.selinux_label =
                volumes.has("selinuxlabel").then(|| volumes.text("selinuxlabel")).transpose()?;
        }
        Ok(())
    }

    fn read_gc(&mut self, reader: &ConfigReader) -> Result<(), ConfigError> {
        let Some(gc) = reader.block("gc", &["image", "image_delay", "container", "dangling_containers"])?
        else {
            return Ok(());
        };
        self.image_gc = gc.optional_flag("image")?.unwrap_or(true);
        self.image_gc_delay_ns = duration(&gc, "image_delay", self.image_gc_delay_ns)?;
        self.container_gc = gc.optional_flag("container")?.unwrap_or(true);
        let keys = ["enabled", "dry_run", "period", "creation_grace"];
        if let Some(dangling) = gc.block("dangling_containers", &keys)? {
            let enabled = dangling.optional_flag("enabled")?.unwrap_or(true);
            self.dangling_gc = enabled && !dangling.flag("dry_run")?;
            self.warn_about(&dangling, "gc.dangling_containers.", &["period", "creation_grace"]);
        }
        Ok(())
    }

    fn read_logging(&mut self, reader: &ConfigReader) -> Result<(), ConfigError> {
        if let Some(logging) = reader.block("logging", &["type", "config"])? {
            self.log_driver = logging.text("type")?;
            self.log_options = logging.map("config")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn plugin_settings_are_parsed() {
        let config = json!({
            "volumes": [{"enabled": true}], "gc": {"image": false, "image_delay": "1h"},
            "allow_caps": ["CAP_NET_RAW"], "endpoint": "unix:///run/other.sock",
        });
        let settings = Settings::read(&serde_json::from_value(config).unwrap()).unwrap();
        assert!(settings.volumes && !settings.image_gc && settings.container_gc);
        assert_eq!(settings.allow_caps, ["net_raw"]);
        assert_eq!(
            (settings.socket.as_str(), settings.image_gc_delay_ns),
            ("/run/other.sock", 3_600_000_000_000)
        );
        let error =
            |config| Settings::read(&serde_json::from_value(config).unwrap()).unwrap_err().to_string();
        assert_eq!(
            error(json!({"volume": {}})),
            "plugin \"docker\": unknown option \"volume\"; did you mean \"volumes\"?"
        );
        assert!(error(json!({"endpoint": "tcp://10.0.0.1:2375"})).contains("only Unix sockets"));
    }

    #[test]
    fn docker_host_names_the_engine_unless_the_block_does() {
        let read =
            |config, host| Settings::read_with(&serde_json::from_value(config).unwrap(), host).unwrap();
        assert_eq!(read(json!({}), "unix:///run/user/1/docker.sock").socket, "/run/user/1/docker.sock");
        assert_eq!(read(json!({"endpoint": "unix:///own.sock"}), "unix:///other.sock").socket, "/own.sock");
        let remote = read(json!({"windows_allow_insecure_container_admin": true}), "tcp://127.0.0.1:2375");
        assert_eq!(remote.socket, Settings::default().socket);
        assert!(
            remote.warnings[0].starts_with("DOCKER_HOST") && remote.warnings[1].contains("windows_allow")
        );
    }
}
