//! The `qemu` driver: runs a virtual machine as a supervised process.

pub mod plugin_config;

use std::collections::BTreeMap;
use std::path::{Component, Path};

use futures::FutureExt;
use futures::future::BoxFuture;
use model::node::DriverInfo;
use serde_json::Value;
use supervisor::wire::Launch;

use super::config_reader::{ConfigError, ConfigReader};
use super::installed::{InstalledProgram, find};
use super::supervised::{Plan, Program};
use super::{Abilities, Root, StartFailure, TaskConfig, healthy_info, port_map};
use plugin_config::Settings;

const NAME: &str = "qemu";
const EMULATOR: &str = "qemu-system-x86_64";
const ARM_EMULATOR: &str = "qemu-system-aarch64";
/// The emulators of which a node needs one. An ARM node seldom has that for x86-64.
const OFFERED_WITH: &[&str] =
    if cfg!(target_arch = "aarch64") { &[ARM_EMULATOR, EMULATOR] } else { &[EMULATOR] };
/// The prefix of every emulator's name, so that this driver cannot replace `raw_exec` for arbitrary programs.
const EMULATORS: &str = "qemu-system-";
const OPTIONS: &[&str] = &[
    "image_path",
    "drive_interface",
    "accelerator",
    "graceful_shutdown",
    "guest_agent",
    "port_map",
    "args",
    "emulator",
    "machine_type",
];
/// Allowed memory of a virtual machine.
const MEMORY_MB: std::ops::RangeInclusive<i64> = 128..=4_000_000;
/// Sockets in the task directory for the QEMU monitor and the guest agent.
const MONITOR: &str = "qemu-monitor.sock";
const GUEST_AGENT: &str = "qga.sock";

/// Runs virtual machines.
pub struct Qemu {
    settings: Settings,
    installed: InstalledProgram,
}

pub(crate) struct Config {
    emulator: String,
    machine_type: String,
    image: String,
    interface: String,
    accelerator: String,
    graceful_shutdown: bool,
    guest_agent: bool,
    ports: port_map::PortMap,
    args: Vec<String>,
}

pub(crate) fn read(config: &BTreeMap<String, Value>) -> Result<Config, ConfigError> {
    let reader = ConfigReader::open(NAME, config, OPTIONS, &[])?;
    let or = |option: &str, usual: &str| -> Result<String, ConfigError> {
        Ok(Some(reader.text(option)?).filter(|text| !text.is_empty()).unwrap_or_else(|| usual.to_owned()))
    };
    let emulator = or("emulator", EMULATOR)?;
    if emulator.contains('/') {
        return Err(reader.invalid("emulator", format!("{emulator:?} is not an emulator such as {EMULATOR}")));
    }
    let emulator = format!("{EMULATORS}{}", emulator.strip_prefix(EMULATORS).unwrap_or(&emulator));
    // ARM's emulator knows no PC, and its general machine has no IDE.
    let is_arm = emulator == ARM_EMULATOR;
    let machine_type = or("machine_type", if is_arm { "virt" } else { "pc" })?;
    let interface = or("drive_interface", if machine_type == "virt" { "virtio" } else { "ide" })?;
    // A comma would begin a further option, which `args_allowlist` does not see.
    if machine_type.contains(',') {
        return Err(reader.invalid("machine_type", format!("{machine_type:?} is not a machine such as q35")));
    }
    Ok(Config {
        emulator,
        machine_type,
        image: reader.required_text("image_path")?,
        interface,
        accelerator: or("accelerator", "tcg")?,
        graceful_shutdown: reader.flag("graceful_shutdown")?,
        guest_agent: reader.flag("guest_agent")?,
        ports: port_map::read(&reader)?,
        args: reader.texts("args")?,
    })
}

impl Config {
    /// The emulator's arguments.
    fn line(&self, task: &TaskConfig) -> Result<Vec<String>, String> {
        let memory = task.resources.memory_mb;
        if !MEMORY_MB.contains(&memory) {
            let (least, most) = (MEMORY_MB.start(), MEMORY_MB.end());
            return Err(format!("a virtual machine needs {least} to {most} MB of memory, not {memory}"));
        }
        let name = Path::new(&self.image).file_name().unwrap_or_default().to_string_lossy().into_owned();
        // Commas separate drive options, so a comma in the name is doubled.
        let drive = format!("file={},if={}", self.image.replace(',', ",,"), self.interface);
        let mut line = vec![
            "-machine".to_owned(),
            format!("type={},accel={}", self.machine_type, self.accelerator),
            "-name".to_owned(),
            name.replace(',', ",,"),
            "-m".to_owned(),
            format!("{memory}M"),
            "-drive".to_owned(),
            drive,
            "-nographic".to_owned(),
        ];
        let mut add = |parts: &[&str]| line.extend(parts.iter().map(|part| (*part).to_owned()));
        if self.graceful_shutdown {
            add(&["-monitor", &format!("unix:{MONITOR},server=on,wait=off")]);
        }
        if self.guest_agent {
            add(&["-chardev", &format!("socket,path={GUEST_AGENT},server=on,wait=off,id=qga0")]);
            add(&["-device", "virtio-serial"]);
            add(&["-device", "virtserialport,chardev=qga0,name=org.qemu.guest_agent.0"]);
        }
        if !self.ports.is_empty() {
            add(&["-netdev", &format!("user,id=user.0{}", self.forwards(task)?)]);
            add(&["-device", "virtio-net,netdev=user.0"]);
        }
        line.extend(self.args.iter().cloned());
        Ok(line)
    }

    /// Port forwarding rules from the allocation into the guest.
    fn forwards(&self, task: &TaskConfig) -> Result<String, String> {
        let mut forwards = String::new();
        for (label, inside) in &self.ports {
            let port = task.ports.iter().find(|port| port.label == *label);
            let port = port.ok_or_else(|| format!("port_map: the group's network has no port {label:?}"))?;
            for protocol in ["udp", "tcp"] {
                forwards.push_str(&format!(",hostfwd={protocol}::{}-:{inside}", port.value));
            }
        }
        Ok(forwards)
    }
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
        Abilities { root: Root::Host, mounts: false }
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
        let args = config.line(task).map_err(StartFailure::fatal)?;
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
