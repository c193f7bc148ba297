//! The `docker.*` keys of `client.options`: the older spelling of the settings in `plugin "docker" { config { … } }`.

use serde_json::Value;

use super::{Config, ConfigError};

#[derive(Clone, Copy)]
enum Kind {
    Text,
    Flag,
    Duration,
    /// Names with commas between them.
    List,
    Socket,
    Tls,
}

/// The option, and the block and key of the driver that it sets. A later row overrides an earlier one.
const OPTIONS: &[(&str, Option<&str>, &str, Kind)] = &[
    ("docker.auth.config", Some("auth"), "config", Kind::Text),
    ("docker.auth.helper", Some("auth"), "helper", Kind::Text),
    ("docker.caps.whitelist", None, "allow_caps", Kind::List),
    ("docker.caps.allowlist", None, "allow_caps", Kind::List),
    ("docker.cleanup.container", Some("gc"), "container", Kind::Flag),
    ("docker.cleanup.image", Some("gc"), "image", Kind::Flag),
    ("docker.cleanup.image.delay", Some("gc"), "image_delay", Kind::Duration),
    ("docker.endpoint", None, "endpoint", Kind::Socket),
    ("docker.nvidia_runtime", None, "nvidia_runtime", Kind::Text),
    ("docker.privileged.enabled", None, "allow_privileged", Kind::Flag),
    ("docker.tls.ca", Some("tls"), "ca", Kind::Tls),
    ("docker.tls.cert", Some("tls"), "cert", Kind::Tls),
    ("docker.tls.key", Some("tls"), "key", Kind::Tls),
    ("docker.volumes.enabled", Some("volumes"), "enabled", Kind::Flag),
    ("docker.volumes.selinuxlabel", Some("volumes"), "selinuxlabel", Kind::Text),
];

pub(super) fn is_known(name: &str) -> bool {
    OPTIONS.iter().any(|(option, ..)| *option == name)
}

impl Config {
    /// Writes the options into the driver's `config`, and returns warnings and errors. As in Nomad, a `config` in the files
    /// replaces them all, and then each gets a warning. Loading does this, and [`crate::parse`] does not.
    pub fn apply_docker_options(&mut self) -> (Vec<String>, Vec<ConfigError>) {
        let (mut warnings, mut wrong) = (Vec::new(), Vec::new());
        apply(self, &mut warnings, &mut wrong);
        (warnings, wrong)
    }
}

fn apply(config: &mut Config, warnings: &mut Vec<String>, wrong: &mut Vec<ConfigError>) {
    let is_replaced = config.plugin.get("docker").is_some_and(|plugin| !plugin.config.is_empty());
    for &(option, block, key, kind) in OPTIONS {
        let Some(text) = config.client.options.get(option).filter(|text| !text.is_empty()) else { continue };
        if is_replaced {
            let why = "the config of plugin \"docker\" replaces all such options";
            warnings.push(format!("client.options: {option:?} has no effect: {why}"));
            continue;
        }
        match (value(kind, text), block) {
            (Err(why), _) => wrong.push(ConfigError::DockerOption { option, text: text.clone(), why }),
            (Ok(value), block) => {
                let driver = &mut config.plugin.entry("docker".to_owned()).or_default().config;
                let place = driver.entry(block.unwrap_or(key).to_owned()).or_default();
                *(if block.is_some() { &mut place[key] } else { place }) = value;
            }
        }
    }
}

fn value(kind: Kind, text: &str) -> Result<Value, &'static str> {
    match kind {
        Kind::Flag => {
            gotext::strconv::parse_bool(text).map(Value::from).map_err(|_| "expected true or false")
        }
        Kind::Duration if model::go_duration::parse(text).is_err() => {
            Err("expected a duration such as \"3m\"")
        }
        Kind::Socket if !text.starts_with("unix://") => Err("only Unix sockets are supported"),
        Kind::Tls => Err("TLS to the engine is not supported, only a Unix socket"),
        Kind::List => Ok(text.split(',').map(str::trim).filter(|name| !name.is_empty()).collect()),
        Kind::Text | Kind::Duration | Kind::Socket => Ok(text.into()),
    }
}
