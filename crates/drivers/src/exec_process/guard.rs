//! Starts [the guard](supervisor::guard) of a command whose input comes from a caller.

use std::path::Path;
use std::process::Stdio;

use supervisor::guard::{GUARD, RELEASE};
use tokio::io::AsyncWriteExt;
use tokio::process::{ChildStdin, Command};

use super::Inlet;

/// Unless it is released, its end kills the command before that sees the end of its input. So does the agent's death.
pub struct Guard(ChildStdin);

impl Guard {
    /// `exe` runs supervisors. `None` for a terminal, and for a command that has ended or that the agent cannot see.
    pub async fn start(exe: &Path, input: &mut dyn Inlet) -> Option<Guard> {
        let (command, second_end) = input.second_end().await?;
        let mut guard = Command::new(exe);
        guard.args(["supervisor", GUARD, &command.pid.to_string(), &command.start_ticks.to_string()]);
        guard.env_clear().stdin(Stdio::piped()).stdout(second_end).stderr(Stdio::null());
        // A signal to the agent's process group must not end it.
        let started = guard.process_group(0).spawn();
        let mut guard =
            started.inspect_err(|error| tracing::warn!(%error, "cannot guard an exec session")).ok()?;
        let to_guard = guard.stdin.take().map(Guard);
        runtime::task::spawn(async move { guard.wait().await });
        to_guard
    }

    pub async fn release(mut self) {
        // A guard that has ended holds nothing open either.
        let _ = self.0.write_all(RELEASE).await;
    }
}
