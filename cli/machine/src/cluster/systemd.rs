//! Starts and stops the package's unit.

use super::error::SetupError;
use std::path::Path;
use std::process::Command;

/// Whether systemd runs and knows the unit.
pub(super) fn has_unit() -> bool {
    Path::new("/run/systemd/system").is_dir() && systemctl("cat").is_ok()
}

/// Returns whether there was anything to do. With `has_new_files`, a running agent is restarted.
pub(super) fn start(has_new_files: bool) -> Result<bool, SetupError> {
    let enables = systemctl("is-enabled").is_err();
    if enables {
        systemctl("enable")?;
    }
    let starts = has_new_files || systemctl("is-active").is_err();
    if starts {
        systemctl("restart")?;
    }
    Ok(enables || starts)
}

pub(super) fn stop() -> Result<(), SetupError> {
    systemctl("disable")?;
    systemctl("stop")
}

fn systemctl(verb: &'static str) -> Result<(), SetupError> {
    let reason = match Command::new("systemctl").args([verb, "drover"]).output() {
        Ok(output) if output.status.success() => return Ok(()),
        Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        Err(error) => error.to_string(),
    };
    Err(SetupError::Systemd { verb, reason })
}
