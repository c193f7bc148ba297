//! Parses a docker task's `config` block, which has Nomad's options.

pub mod values;

use std::collections::BTreeMap;

use serde_json::Value;

use crate::port_map::{self, PortMap};
use crate::{ConfigError, ConfigReader};

pub const NAME: &str = "docker";
/// How often a start removes a container that has its name, unless the job says otherwise.
const NAME_ATTEMPTS: i64 = 5;

const OPTIONS: &[&str] = &[
    "advertise_ipv6_address",
    "args",
    "auth",
    "auth_soft_fail",
    "cap_add",
    "cap_drop",
    "cgroupns",
    "command",
    "container_exists_attempts",
    "cpu_cfs_period",
    "cpu_hard_limit",
    "cpuset_cpus",
    "devices",
    "dns_options",
    "dns_search_domains",
    "dns_servers",
    "entrypoint",
    "extra_hosts",
    "force_pull",
    "group_add",
    "healthchecks",
    "hostname",
    "image",
    "image_pull_timeout",
    "init",
    "interactive",
    "ipc_mode",
    "ipv4_address",
    "ipv6_address",
    "isolation",
    "labels",
    "load",
    "logging",
    "mac_address",
    "memory_hard_limit",
    "mount",
    "mounts",
    "network_aliases",
    "network_mode",
    "oom_score_adj",
    "pid_mode",
    "pids_limit",
    "port_map",
    "ports",
    "privileged",
    "readonly_rootfs",
    "runtime",
    "security_opt",
    "shm_size",
    "storage_opt",
    "sysctl",
    "tty",
    "ulimit",
    "userns_mode",
    "uts_mode",
    "volume_driver",
    "volumes",
    "work_dir",
];

/// Registry credentials.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Login {
    pub username: String,
    pub password: String,
    pub email: String,
    pub server: String,
    /// Stands for name and password at registries that log in with OAuth.
    pub identity_token: String,
}

/// How the engine gets the image.
#[derive(Debug, Clone, Default)]
pub struct Pull {
    pub forced: bool,
    /// An archive in the task's `local` directory; empty for a download.
    pub archive: String,
    /// Download without credentials if those of the agent cannot be read.
    pub soft_fail: bool,
    /// 0 for the operator's limit.
    pub timeout_ns: i64,
    pub login: Option<Login>,
}

/// A `mount` block.
#[derive(Debug, Clone, Default)]
pub struct MountBlock {
    /// `bind`, `volume` or `tmpfs`.
    pub kind: String,
    pub source: String,
    pub target: String,
    pub read_only: bool,
    pub propagation: String,
    pub no_copy: bool,
    pub labels: BTreeMap<String, String>,
    pub driver: String,
    pub driver_options: BTreeMap<String, String>,
    pub tmpfs_bytes: i64,
    pub tmpfs_mode: i64,
    /// Options that are set and belong to another kind.
    pub unused: Vec<&'static str>,
}

/// A device of the machine.
#[derive(Debug, Clone, Default)]
pub struct Device {
    pub host_path: String,
    pub container_path: String,
    pub permissions: String,
}

/// A `logging` block.
#[derive(Debug, Clone, Default)]
pub struct Logging {
    pub driver: String,
    pub options: BTreeMap<String, String>,
}

/// The whole `config` block. Options that are passed through unchanged stay in `reader`.
pub struct Options {
    pub reader: ConfigReader,
    pub image: String,
    pub pull: Pull,
    pub port_map: PortMap,
    pub advertise_ipv6: bool,
    /// Attempts to create a container while another one has its name.
    pub name_attempts: i64,
    pub mounts: Vec<MountBlock>,
    pub devices: Vec<Device>,
    pub logging: Option<Logging>,
    pub healthchecks_off: bool,
    /// `None` for a Docker task.
    pub podman: Option<super::podman::Extras>,
}

/// Parses and validates the whole configuration.
pub fn read(config: &BTreeMap<String, Value>) -> Result<Options, ConfigError> {
    parse(ConfigReader::open(NAME, config, OPTIONS, &[])?)
}

pub(crate) fn parse(reader: ConfigReader) -> Result<Options, ConfigError> {
    check_types(&reader)?;
    let healthchecks = reader.block("healthchecks", &["disable"])?;
    Ok(Options {
        image: image(&reader)?,
        pull: Pull {
            forced: reader.flag("force_pull")?,
            archive: reader.text("load")?,
            soft_fail: reader.flag("auth_soft_fail")?,
            timeout_ns: reader.duration_ns("image_pull_timeout")?,
            login: login(&reader)?,
        },
        port_map: port_map::read(&reader)?,
        advertise_ipv6: reader.flag("advertise_ipv6_address")?,
        name_attempts: match reader.number("container_exists_attempts")? {
            ..=0 => NAME_ATTEMPTS,
            asked => asked,
        },
        mounts: mounts(&reader)?,
        devices: devices(&reader)?,
        logging: logging(&reader)?,
        healthchecks_off: healthchecks.map(|block| block.flag("disable")).transpose()?.unwrap_or(false),
        podman: None,
        reader,
    })
}

/// Checks the types of the options that are read later.
fn check_types(reader: &ConfigReader) -> Result<(), ConfigError> {
    for option in reader.options() {
        match option {
            "args" | "cap_add" | "cap_drop" | "dns_options" | "dns_search_domains" | "dns_servers"
            | "extra_hosts" | "group_add" | "network_aliases" | "ports" | "security_opt" | "volumes" => {
                reader.texts(option).map(drop)?
            }
            "cpu_hard_limit" | "init" | "interactive" | "privileged" | "readonly_rootfs" | "tty" => {
                reader.flag(option).map(drop)?
            }
            "cpu_cfs_period" | "memory_hard_limit" | "oom_score_adj" | "pids_limit" | "shm_size" => {
                reader.number(option).map(drop)?
            }
            "labels" | "storage_opt" | "sysctl" | "ulimit" => reader.map(option).map(drop)?,
            _ => {}
        }
    }
    match reader.text("cgroupns")?.as_str() {
        "" | "host" | "private" => Ok(()),
        other => Err(reader.invalid("cgroupns", format!("{other:?} is neither host nor private"))),
    }
}

/// The image's name without a scheme. It becomes a part of the paths of requests to the engine.
fn image(reader: &ConfigReader) -> Result<String, ConfigError> {
    let text = reader.required_text("image")?;
    let name = ["https://", "http://"].iter().find_map(|scheme| text.strip_prefix(scheme)).unwrap_or(&text);
    let allowed = |c: char| c.is_ascii_alphanumeric() || "._-:@+[]".contains(c);
    match name.split('/').all(|part| !matches!(part, "" | "." | "..") && part.chars().all(allowed)) {
        true => Ok(name.to_owned()),
        false => Err(reader.invalid("image", format!("{text:?} is not the name of an image"))),
    }
}

/// A block without a name and a password counts as none: job files fill it from variables that may be unset.
fn login(reader: &ConfigReader) -> Result<Option<Login>, ConfigError> {
    let Some(auth) = reader.block("auth", &["username", "password", "email", "server_address"])? else {
        return Ok(None);
    };
    let login = Login {
        username: auth.text("username")?,
        password: auth.text("password")?,
        email: auth.text("email")?,
        server: auth.text("server_address")?,
        ..Login::default()
    };
    Ok(Some(login).filter(|login| !login.username.is_empty() || !login.password.is_empty()))
}

fn mounts(reader: &ConfigReader) -> Result<Vec<MountBlock>, ConfigError> {
    const KEYS: &[&str] =
        &["type", "source", "target", "readonly", "bind_options", "volume_options", "tmpfs_options"];
    let mut blocks = reader.blocks("mount", KEYS)?;
    // `mounts` is the deprecated name.
    blocks.extend(reader.blocks("mounts", KEYS)?);
    blocks.iter().map(mount).collect()
}

fn mount(block: &ConfigReader) -> Result<MountBlock, ConfigError> {
    let mut mount = MountBlock {
        kind: block.text("type")?,
        source: block.text("source")?,
        target: block.required_text("target")?,
        read_only: block.flag("readonly")?,
        ..MountBlock::default()
    };
    if mount.kind.is_empty() {
        mount.kind = "volume".to_owned();
    }
    if !matches!(mount.kind.as_str(), "bind" | "volume" | "tmpfs") {
        return Err(block.invalid("type", format!("{:?} is not bind, volume or tmpfs", mount.kind)));
    }
    let by_kind = [("bind_options", "bind"), ("volume_options", "volume"), ("tmpfs_options", "tmpfs")];
    let foreign = by_kind.into_iter().filter(|(_, kind)| *kind != mount.kind).map(|(option, _)| option);
    mount.unused = foreign
        .chain((mount.kind == "tmpfs").then_some("source"))
        .filter(|option| block.is_set(option))
        .collect();
    if let Some(bind) = block.block("bind_options", &["propagation"])? {
        mount.propagation = bind.text("propagation")?;
    }
    if let Some(volume) = block.block("volume_options", &["no_copy", "labels", "driver_config"])? {
        mount.no_copy = volume.flag("no_copy")?;
        mount.labels = volume.map("labels")?;
        if let Some(driver) = volume.block("driver_config", &["name", "options"])? {
            mount.driver = driver.text("name")?;
            mount.driver_options = driver.map("options")?;
        }
    }
    if let Some(tmpfs) = block.block("tmpfs_options", &["size", "mode"])? {
        mount.tmpfs_bytes = tmpfs.number("size")?;
        mount.tmpfs_mode = tmpfs.number("mode")?;
    }
    Ok(mount)
}

fn devices(reader: &ConfigReader) -> Result<Vec<Device>, ConfigError> {
    let blocks = reader.blocks("devices", &["host_path", "container_path", "cgroup_permissions"])?;
    let device = |block: &ConfigReader| {
        let host_path = block.required_text("host_path")?;
        let or = |text: String, usual: &str| if text.is_empty() { usual.to_owned() } else { text };
        Ok(Device {
            container_path: or(block.text("container_path")?, &host_path),
            permissions: or(block.text("cgroup_permissions")?, "rwm"),
            host_path,
        })
    };
    blocks.iter().map(device).collect()
}

fn logging(reader: &ConfigReader) -> Result<Option<Logging>, ConfigError> {
    let Some(logging) = reader.block("logging", &["type", "driver", "config"])? else { return Ok(None) };
    // `driver` is the deprecated name.
    let driver = match logging.text("driver")? {
        older if older.is_empty() => logging.text("type")?,
        older => older,
    };
    let options = logging.map("config")?;
    Ok((!driver.is_empty() || !options.is_empty()).then_some(Logging { driver, options }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn error(config: Value) -> String {
        read(&serde_json::from_value(config).unwrap()).err().unwrap().to_string()
    }

    #[test]
    fn wrong_options_are_named() {
        assert_eq!(error(json!({"command": "true"})), "docker: option \"image\" is required");
        assert_eq!(
            error(json!({"image": "box:1", "args": "one"})),
            "docker: option \"args\" has to be a list of strings"
        );
        assert_eq!(
            error(json!({"image": "box:1", "mount": {"type": "nfs", "target": "/a"}})),
            "docker: mount: option \"type\": \"nfs\" is not bind, volume or tmpfs"
        );
    }

    #[test]
    fn an_image_loses_its_scheme_and_an_empty_login_counts_as_none() {
        let auth = json!({"username": "", "password": "", "server_address": "r.example"});
        let config = json!({"image": "https://r.example:5000/a/box:1", "auth": auth});
        let options = read(&serde_json::from_value(config).unwrap()).unwrap();
        assert_eq!((options.image.as_str(), options.pull.login), ("r.example:5000/a/box:1", None));
        for image in ["oci://box", "box:1?x", "a/../b", "${UNSET}:1", "/box"] {
            assert!(error(json!({"image": image})).ends_with("is not the name of an image"), "{image}");
        }
    }

    #[test]
    fn older_names_are_read() {
        let config = json!({
            "image": "box:1", "logging": [{"driver": "local"}], "mounts": [{"target": "/a", "source": "b"}],
            "port_map": [{"http": 80}], "devices": [{"host_path": "/dev/null"}],
        });
        let options = read(&serde_json::from_value(config).unwrap()).unwrap();
        assert_eq!(options.logging.unwrap().driver, "local");
        assert_eq!(
            (options.mounts[0].kind.as_str(), options.devices[0].permissions.as_str()),
            ("volume", "rwm")
        );
    }
}
