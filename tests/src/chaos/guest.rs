//! A user's command, which runs beside the load. The faults go on until it ends.

use std::ffi::OsString;
use std::fs::File;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::process::ExitStatusExt;
use std::time::Duration;

use anyhow::Context;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::process::Command;
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

use super::front::Front;
use super::timeline::Timeline;

/// The shell adds the number of the signal that has ended a program to this status.
const SIGNALLED: i32 = 128;
/// How long an interrupted command may run on before SIGTERM, and again before SIGKILL.
const GRACE: Duration = Duration::from_secs(5);

/// A command that has not started yet.
pub struct Invitation {
    /// The program and its arguments.
    pub words: Vec<OsString>,
    pub stdout: OwnedFd,
    pub timeline: Option<File>,
    pub process: Process,
}

/// The id of the command's process, while that runs.
#[derive(Clone, Default)]
pub struct Process(watch::Sender<Option<u32>>);

impl Process {
    /// After an interrupt, which a terminal has sent to the command too, a test runner still prints its summary.
    pub async fn let_it_end(&self) {
        let mut id = self.0.subscribe();
        if timeout(GRACE, id.wait_for(Option::is_none)).await.is_err() {
            let running = *id.borrow();
            // It may have ended just now.
            let _ = running.map(|pid| kill(Pid::from_raw(pid.cast_signed()), Signal::SIGTERM));
            let _ = timeout(GRACE, id.wait_for(Option::is_none)).await;
        }
    }
}

impl Invitation {
    /// Gives the command the standard output of this process, whose own lines then go to standard error.
    ///
    /// # Errors
    /// The process has no descriptor left.
    pub fn with_own_output(
        words: Vec<OsString>,
        timeline: Option<File>,
        process: Process,
    ) -> anyhow::Result<Invitation> {
        let stdout = std::io::stdout().as_fd().try_clone_to_owned()?;
        nix::unistd::dup2_stdout(std::io::stderr())?;
        Ok(Invitation { words, stdout, timeline, process })
    }
}

/// A command that runs. To drop this kills it.
pub(super) struct Guest {
    front: Front,
    pub(super) timeline: Timeline,
    process: Process,
    status: AbortOnDropHandle<std::io::Result<u8>>,
}

impl Guest {
    /// `servers` are HTTP addresses.
    pub(super) async fn start(invitation: Invitation, servers: &[String]) -> anyhow::Result<Guest> {
        let front = Front::open(servers).await?;
        let timeline = Timeline::new(invitation.timeline, front.servers.clone());
        let (program, arguments) = invitation.words.split_first().context("the command is empty")?;
        timeline.note(&format!("the command begins with NOMAD_ADDR={}", front.balanced));
        let mut child = Command::new(program)
            .args(arguments)
            .env("NOMAD_ADDR", &front.balanced)
            .env("DROVER_SERVERS", front.servers.join(","))
            // The token and the region of the user's own cluster mean nothing here.
            .env_remove("NOMAD_TOKEN")
            .env_remove("NOMAD_REGION")
            .env("DROVER_CONTEXT", "none")
            .stdout(invitation.stdout)
            .kill_on_drop(true)
            .spawn()
            .with_context(|| format!("cannot run {}", program.display()))?;
        let (process, notes) = (invitation.process.clone(), timeline.clone());
        process.0.send_replace(child.id());
        let status = runtime::task::spawn(async move {
            let ended = child.wait().await;
            let status = ended.map(|ended| ended.code().unwrap_or(SIGNALLED + ended.signal().unwrap_or(0)));
            status
                .iter()
                .for_each(|status| notes.note(&format!("the command has ended with the status {status}")));
            process.0.send_replace(None);
            Ok(u8::try_from(status?).unwrap_or(u8::MAX))
        });
        Ok(Guest { front, timeline, process: invitation.process, status: AbortOnDropHandle::new(status) })
    }

    pub(super) fn has_ended(&self) -> bool {
        self.process.0.borrow().is_none()
    }

    pub(super) async fn drop_responses(&self, length: Duration) {
        self.timeline.note("DropResponse begins");
        let mut process = self.process.0.subscribe();
        self.front
            .drop_responses(&self.timeline, length, async { drop(process.wait_for(Option::is_none).await) })
            .await;
    }

    /// Waits for its exit status.
    pub(super) async fn status(self) -> anyhow::Result<u8> {
        Ok(self.status.await??)
    }
}
