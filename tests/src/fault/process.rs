//! Signals to processes.

use anyhow::ensure;
use std::process::Command;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Signal {
    /// SIGSTOP. The process's connections stay open.
    Stop,
    /// SIGCONT.
    Continue,
    /// SIGTERM.
    Terminate,
    /// SIGHUP.
    Reload,
    /// SIGKILL.
    Kill,
}

/// Sends a signal.
///
/// # Errors
/// When there is no such process.
pub fn send(pid: u32, signal: Signal) -> anyhow::Result<()> {
    let name = match signal {
        Signal::Stop => "-STOP",
        Signal::Continue => "-CONT",
        Signal::Terminate => "-TERM",
        Signal::Reload => "-HUP",
        Signal::Kill => "-KILL",
    };
    let sent = Command::new("kill").arg(name).arg(pid.to_string()).status()?;
    ensure!(sent.success(), "process {pid} could not be sent {name}");
    Ok(())
}
