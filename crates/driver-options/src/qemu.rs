//! The options of the `qemu` driver.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::{ConfigError, ConfigReader, port_map};

pub const NAME: &str = "qemu";
pub const EMULATOR: &str = "qemu-system-x86_64";
pub const ARM_EMULATOR: &str = "qemu-system-aarch64";
/// The prefix of every emulator's name, so that this driver cannot replace `raw_exec` for arbitrary programs.
pub const EMULATORS: &str = "qemu-system-";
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

pub struct Config {
    pub emulator: String,
    pub machine_type: String,
    pub image: String,
    pub interface: String,
    pub accelerator: String,
    pub graceful_shutdown: bool,
    pub guest_agent: bool,
    pub ports: port_map::PortMap,
    pub args: Vec<String>,
}

pub fn read(config: &BTreeMap<String, Value>) -> Result<Config, ConfigError> {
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

pub fn check_memory(memory_mb: i64) -> Result<(), String> {
    let (least, most) = (MEMORY_MB.start(), MEMORY_MB.end());
    MEMORY_MB
        .contains(&memory_mb)
        .then_some(())
        .ok_or_else(|| format!("a virtual machine needs {least} to {most} MB of memory, not {memory_mb}"))
}
