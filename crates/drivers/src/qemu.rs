//! The `qemu` driver: runs a virtual machine as a supervised process.

pub mod plugin_config;

use std::collections::BTreeMap;
use std::path::{Component, Path};

use driver_options::ConfigError;
use driver_options::port_map;
use driver_options::qemu::{ARM_EMULATOR, Config, EMULATOR, EMULATORS, NAME, check_memory, read};
use futures::FutureExt;
use futures::future::BoxFuture;
use model::node::DriverInfo;
use serde_json::Value;
use supervisor::wire::Launch;

use super::installed::{InstalledProgram, find};
use super::supervised::{Plan, Program};
use super::{Abilities, Root, StartFailure, TaskConfig, healthy_info};
use plugin_config::Settings;

/// The emulators of which a node needs one. An ARM node seldom has that for x86-64.
const OFFERED_WITH: &[&str] =
    if cfg!(target_arch = "aarch64") { &[ARM_EMULATOR, EMULATOR] } else { &[EMULATOR] };
/// Sockets in the task directory for the QEMU monitor and the guest agent.
const MONITOR: &str = "qemu-monitor.sock";
const GUEST_AGENT: &str = "qga.sock";

/// Runs virtual machines.
pub struct Qemu {
    settings: Settings,
    installed: InstalledProgram,
}

/// The emulator's arguments.
fn line(config: &Config, task: &TaskConfig) -> Result<Vec<String>, String> {
    let memory = task.resources.memory_mb;
    check_memory(memory)?;
    let name = Path::new(&config.image).file_name().unwrap_or_default().to_string_lossy().into_owned();
    // Commas separate drive options, so a comma in the name is doubled.
    let drive = format!("file={},if={}", config.image.replace(',', ",,"), config.interface);
    let mut line = vec![
        "-machine".to_owned(),
        format!("type={},accel={}", config.machine_type, config.accelerator),
        "-name".to_owned(),
        name.replace(',', ",,"),
        "-m".to_owned(),
        format!("{memory}M"),
        "-drive".to_owned(),
        drive,
        "-nographic".to_owned(),
    ];
    let mut add = |parts: &[&str]| line.extend(parts.iter().map(|part| (*part).to_owned()));
    if config.graceful_shutdown {
        add(&["-monitor", &format!("unix:{MONITOR},server=on,wait=off")]);
    }
    if config.guest_agent {
        add(&["-chardev", &format!("socket,path={GUEST_AGENT},server=on,wait=off,id=qga0")]);
        add(&["-device", "virtio-serial"]);
        add(&["-device", "virtserialport,chardev=qga0,name=org.qemu.guest_agent.0"]);
    }
    if !config.ports.is_empty() {
        add(&["-netdev", &format!("user,id=user.0{}", forwards(config, task)?)]);
        add(&["-device", "virtio-net,netdev=user.0"]);
    }
    line.extend(config.args.iter().cloned());
    Ok(line)
}

/// Port forwarding rules from the allocation into the guest.
fn forwards(config: &Config, task: &TaskConfig) -> Result<String, String> {
    let mut forwards = String::new();
    for (label, inside) in &config.ports {
        let port = task.ports.iter().find(|port| port.label == *label);
        let port = port.ok_or_else(|| format!("port_map: the group's network has no port {label:?}"))?;
        for protocol in ["udp", "tcp"] {
            forwards.push_str(&format!(",hostfwd={protocol}::{}-:{inside}", port.value));
        }
    }
    Ok(forwards)
}

impl Qemu {
    pub fn new(settings: &Settings) -> Self {
        Qemu { settings: settings.clone(), installed: InstalledProgram::new(OFFERED_WITH, "--version") }
    }

    /// Images must be in the task directory or an allowed path, so that a guest cannot read arbitrary host files.
    fn admits_image(&self, image: &Path) -> bool {
        let climbs = image.components().any(|part| part == Component::ParentDir);
        let allowed = || self.settings.image_paths.iter().any(|dir| image.starts_with(dir));
        !climbs && (image.is_relative() || allowed())
    }
}

/// True if a link on a relative path leads out of the allocation. The emulator reports a missing file itself.
fn leads_out(task: &TaskConfig, image: &Path) -> bool {
    let found = || task.dirs.alloc.open()?.find(Path::new(&task.task).join(image));
    image.is_relative() && found().is_err_and(|error| error.kind() != std::io::ErrorKind::NotFound)
}

impl Program for Qemu {
    fn name(&self) -> &'static str {
        NAME
    }

    fn fingerprint(&self, now_ns: i64) -> BoxFuture<'_, DriverInfo> {
        let attributes = |told: &str| {
            let version = told.split_whitespace().skip_while(|word| *word != "version").nth(1);
            [("driver.qemu.version".to_owned(), version.unwrap_or_default().to_owned())].into()
        };
        self.installed.fingerprint(healthy_info(NAME, now_ns), attributes).boxed()
    }

    fn abilities(&self) -> Abilities {
        Abilities { root: Root::Host, mounts: driver_options::mounts_volumes(NAME) }
    }

    fn admit(&self, _user: &str) -> Result<(), String> {
        self.settings.refusal.clone().map_or(Ok(()), Err)
    }

    fn validate(&self, config: &BTreeMap<String, Value>) -> Result<(), ConfigError> {
        read(config).map(drop)
    }

    fn plan(&self, task: &TaskConfig) -> Result<Plan, StartFailure> {
        let mut config = read(&task.config).map_err(|error| StartFailure::fatal(error.to_string()))?;
        let architecture = config.emulator.strip_prefix(EMULATORS).unwrap_or_default();
        self.settings.admit(architecture, &config.args).map_err(StartFailure::fatal)?;
        // Accept absolute paths into the task directory, which interpolated variables produce.
        if let Ok(relative) = Path::new(&config.image).strip_prefix(&task.dirs.task) {
            config.image = relative.display().to_string();
        }
        if !self.admits_image(Path::new(&config.image)) || leads_out(task, Path::new(&config.image)) {
            let why = format!("image_path {:?} is not in the allowed paths", config.image);
            return Err(StartFailure::fatal(why));
        }
        let args = line(&config, task).map_err(StartFailure::fatal)?;
        // Use an absolute path, so that a file in the task directory cannot shadow the emulator.
        let emulator = find(&config.emulator).unwrap_or_else(|| Path::new("/usr/bin").join(&config.emulator));
        let launch = Launch {
            args,
            command: emulator.display().to_string(),
            env: port_map::environment(&task.env, &config.ports),
            work_dir: task.dirs.task.clone(),
            user: task.user.clone(),
            ..Launch::default()
        };
        let monitor = config.graceful_shutdown.then(|| task.dirs.task.join(MONITOR));
        Ok(Plan { launch, monitor, ..Plan::default() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::resources::AllocatedPort;
    use serde_json::json;

    fn plan(config: Value, memory_mb: i64) -> Result<String, String> {
        let mut task =
            TaskConfig { config: serde_json::from_value(config).unwrap(), ..TaskConfig::default() };
        task.resources.memory_mb = memory_mb;
        task.dirs.task = "/a/t".into();
        task.ports = vec![AllocatedPort { label: "ssh".into(), value: 20_001, ..AllocatedPort::default() }];
        let settings = json!({
            "image_paths": ["/images"], "args_allowlist": ["-snapshot", "-smp"], "emulators_allowlist": ["x86_64"],
        });
        let (settings, wrong) = Settings::read(&serde_json::from_value(settings).unwrap());
        assert_eq!(wrong, []);
        let qemu = Qemu::new(&settings);
        qemu.plan(&task).map(|plan| plan.launch.args.join(" ")).map_err(|failure| failure.message)
    }

    #[test]
    fn command_line_is_built_from_options() {
        let line = plan(json!({"image_path": "/a/t/local/x.img", "port_map": [{"ssh": 22}]}), 256).unwrap();
        let start =
            "-machine type=pc,accel=tcg -name x.img -m 256M -drive file=local/x.img,if=ide -nographic";
        let network = "-netdev user,id=user.0,hostfwd=udp::20001-:22,hostfwd=tcp::20001-:22 \
                       -device virtio-net,netdev=user.0";
        assert_eq!(line, format!("{start} {network}"));
        assert!(
            plan(json!({"image_path": "/images/x.img", "args": ["-snapshot", "-smp", "2"]}), 128).is_ok()
        );
    }

    #[test]
    fn invalid_and_forbidden_options_are_rejected() {
        let error = |config: Value, memory: i64| plan(config, memory).unwrap_err();
        assert!(error(json!({"image_path": "/etc/passwd"}), 256).contains("not in the allowed paths"));
        assert!(error(json!({"image_path": "../x/x.img"}), 256).contains("not in the allowed paths"));
        let usb = json!({"image_path": "x.img", "args": ["-usb"]});
        assert_eq!(error(usb, 256), "\"-usb\" is not in args_allowlist");
        let other = json!({"image_path": "x.img", "emulator": "qemu-system-arm"});
        assert_eq!(error(other, 256), "\"arm\" is not in emulators_allowlist");
        assert!(error(json!({"image_path": "x", "emulator": "arm"}), 256).contains("emulators_allowlist"));
        assert!(
            error(json!({"image_path": "x", "machine_type": "pc,usb=on"}), 256).contains("not a machine")
        );
        assert!(error(json!({"image_path": "x.img"}), 64).contains("128 to 4000000 MB"));
        assert!(error(json!({"image_path": "x", "emulator": "/bin/sh"}), 256).contains("is not an emulator"));
        assert!(error(json!({"image_path": "x", "port_map": {"no": 22}}), 256).contains("no port \"no\""));
    }
}
