//! Translates a Podman task's `config` block into that of a Docker task, and keeps what Docker has no key for. Pure.

use std::collections::BTreeMap;

use model::AllocId;
use serde_json::{Value, json};
use sorting::Inserted;

use crate::docker::Options;
use crate::{ConfigError, ConfigReader};

pub const NAME: &str = "podman";
/// Options that mean the same for Docker.
const SAME: &[&str] = &[
    "args",
    "auth_soft_fail",
    "cap_add",
    "cap_drop",
    "command",
    "cpu_cfs_period",
    "cpu_hard_limit",
    "entrypoint",
    "extra_hosts",
    "force_pull",
    "image_pull_timeout",
    "init",
    "ipc_mode",
    "ipv4_address",
    "ipv6_address",
    "labels",
    "oom_score_adj",
    "pids_limit",
    "port_map",
    "ports",
    "privileged",
    "readonly_rootfs",
    "sysctl",
    "tty",
    "ulimit",
    "volumes",
];
/// Podman's name and Docker's.
const RENAMED: [(&str, &str); 3] =
    [("static_mac", "mac_address"), ("userns", "userns_mode"), ("working_dir", "work_dir")];
const TRANSLATED: &[&str] = &[
    "apparmor_profile",
    "auth",
    "devices",
    "hostname",
    "image",
    "logging",
    "memory_reservation",
    "memory_swap",
    "memory_swappiness",
    "network_mode",
    "security_opt",
    "selinux_opts",
    "shm_size",
    "socket",
    "tmpfs",
];
const NOT_BUILT: &[&str] = &["arch", "init_path", "os", "static_ips", "variant"];

/// What a Podman task can ask for and a Docker task cannot.
#[derive(Debug, Clone, Default)]
pub struct Extras {
    pub hostname: String,
    /// Mount options by path.
    pub tmpfs: BTreeMap<String, String>,
    /// Such as `nvidia.com/gpu=all`.
    pub cdi_devices: Vec<String>,
    /// Bytes; `memory_swap` is -1 for no limit.
    pub memory_reservation: Option<i64>,
    pub memory_swap: Option<i64>,
    pub memory_swappiness: Option<i64>,
    /// The name of the socket that the job asks for; empty for any.
    pub socket: String,
    /// For the task's events.
    pub warnings: Vec<String>,
}

/// Parses and validates the configuration of a task of this allocation.
pub fn read(config: &BTreeMap<String, Value>, alloc: AllocId) -> Result<Options, ConfigError> {
    let known = [SAME, &RENAMED.map(|(key, _)| key), TRANSLATED].concat();
    let reader = ConfigReader::open(NAME, config, &known, NOT_BUILT)?;
    let mut docker = config.clone();
    docker.retain(|option, _| SAME.contains(&option.as_str()));
    let mut extras = extras(&reader)?;
    let mut put = |option: &str, value: Value| drop(docker.insert(option.to_owned(), value));
    for (own, of_docker) in RENAMED {
        put(of_docker, json!(reader.text(own)?));
    }
    let mode = reader.text("network_mode")?;
    let mode = mode.strip_prefix("task:").map_or(mode.clone(), |task| format!("container:{task}-{alloc}"));
    put("network_mode", json!(mode));
    put("image", json!(image(&reader)?));
    put("security_opt", json!(security(&reader)?));
    put("shm_size", json!(size(&reader, "shm_size")?));
    let (names, paths): (Vec<_>, Vec<_>) =
        reader.texts("devices")?.into_iter().partition(|text| !text.starts_with('/') && text.contains('='));
    extras.cdi_devices = names;
    put("devices", paths.iter().map(|text| device(&reader, text)).collect::<Result<_, _>>()?);
    if let Some(auth) = reader.block("auth", &["username", "password", "tls_verify"])? {
        put("auth", json!({"username": auth.text("username")?, "password": auth.text("password")?}));
        if auth.optional_flag("tls_verify")? == Some(false) {
            let why = "mark the registry as insecure in Podman's registries.conf";
            extras.warnings.push(format!("Option \"auth.tls_verify\" has no effect: {why}"));
        }
    }
    if let Some(logging) = reader.block("logging", &["driver", "options"])? {
        let (driver, options, warning) = log_settings(&logging)?;
        extras.warnings.extend(warning.map(|why| format!("Option {why}")));
        put("logging", json!({"type": driver, "config": options}));
    }
    Ok(Options { podman: Some(extras), ..crate::docker::parse(ConfigReader::unchecked(NAME, docker))? })
}

fn extras(reader: &ConfigReader) -> Result<Extras, ConfigError> {
    let swappiness = reader.number("memory_swappiness")?;
    if !(0..=100).contains(&swappiness) {
        return Err(reader.invalid("memory_swappiness", "must be 0 to 100"));
    }
    let tmpfs = reader.texts("tmpfs")?;
    let tmpfs = tmpfs.iter().map(|text| text.split_once(':').unwrap_or((text, "")));
    let unlimited = reader.text("memory_swap")? == "-1";
    Ok(Extras {
        hostname: crate::docker::values::hostname(reader)?,
        tmpfs: tmpfs.map(|(path, options)| (path.to_owned(), options.to_owned())).inserted(),
        memory_reservation: size(reader, "memory_reservation")?,
        memory_swap: if unlimited { Some(-1) } else { size(reader, "memory_swap")? },
        memory_swappiness: reader.has("memory_swappiness").then_some(swappiness),
        socket: reader.text("socket")?,
        ..Extras::default()
    })
}

fn image(reader: &ConfigReader) -> Result<String, ConfigError> {
    let written = reader.required_text("image")?;
    let text = written.strip_prefix("docker://").unwrap_or(&written);
    // Podman would give the archive's image its names, which may be those of another job's.
    if text.starts_with("oci-archive:") || text.starts_with("docker-archive:") {
        return Err(reader
            .invalid("image", "archives are not supported; load the image with `podman load` and name it"));
    }
    Ok(text.to_owned())
}

fn security(reader: &ConfigReader) -> Result<Vec<String>, ConfigError> {
    let mut options = reader.texts("security_opt")?;
    options.extend(reader.texts("selinux_opts")?.iter().map(|option| format!("label={option}")));
    let profile = reader.text("apparmor_profile")?;
    options.extend((!profile.is_empty()).then(|| format!("apparmor={profile}")));
    Ok(options)
}

/// `host[:container][:permissions]`.
fn device(reader: &ConfigReader, text: &str) -> Result<Value, ConfigError> {
    let (host, container, permissions) = match text.split(':').collect::<Vec<_>>()[..] {
        [host] => (host, "", ""),
        [host, container] if container.starts_with('/') => (host, container, ""),
        [host, permissions] => (host, "", permissions),
        [host, container, permissions] => (host, container, permissions),
        _ => ("", "", ""),
    };
    if !host.starts_with('/') || !permissions.chars().all(|c| "rwm".contains(c)) {
        return Err(
            reader.invalid("devices", format!("{text:?} is not of the form /host[:/container][:rwm]"))
        );
    }
    Ok(json!({"host_path": host, "container_path": container, "cgroup_permissions": permissions}))
}

/// Bytes of a size such as `64m`, whose units are powers of 1024.
fn size(reader: &ConfigReader, option: &str) -> Result<Option<i64>, ConfigError> {
    let text = reader.text(option)?.to_ascii_lowercase();
    if text.is_empty() {
        return Ok(None);
    }
    let (digits, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    let power = ["", "k", "m", "g"].iter().position(|known| *known == unit.strip_suffix('b').unwrap_or(unit));
    let bytes = power
        .zip(digits.parse::<i64>().ok())
        .and_then(|(power, number)| number.checked_mul(1 << (10 * power)));
    bytes.map(Some).ok_or_else(|| reader.invalid(option, format!("{text:?} is not a size such as \"64m\"")))
}

/// The log driver, its options, and what of them has no effect.
type LogSettings = (String, BTreeMap<String, String>, Option<&'static str>);

pub fn log_settings(logging: &ConfigReader) -> Result<LogSettings, ConfigError> {
    let (driver, mut options) = (log_driver(logging)?, logging.map("options")?);
    // Podman would refuse to start the container.
    let has_unused_tag = driver != "journald" && options.remove("tag").is_some();
    Ok((
        driver,
        options,
        has_unused_tag.then_some("\"logging.options.tag\" has no effect: it needs journald"),
    ))
}

/// Podman's files take the place of the plugin's driver `nomad`, because they keep the output while no agent runs.
fn log_driver(logging: &ConfigReader) -> Result<String, ConfigError> {
    match logging.text("driver")?.as_str() {
        "" | "nomad" => Ok("json-file".to_owned()),
        "journald" => Ok("journald".to_owned()),
        other => Err(logging.invalid("driver", format!("{other:?} is neither nomad nor journald"))),
    }
}
