//! One agent of the demonstration: a child process of this same program, with its directory and its log.

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;
use tokio::process::{Child, Command};

/// Holds the demo's process id in the environment of its agents.
const DEMO_PID: &str = "DROVER_DEMO_PID";
/// Name of an agent's configuration in its directory.
const CONFIG: &str = "agent.json";
const LOG: &str = "agent.log";
/// Bytes of a log that are shown when something went wrong.
const LOG_TAIL_BYTES: u64 = 2_000;

/// A child agent and its address.
pub(super) struct Process {
    /// Its node or server name.
    pub(super) name: String,
    /// `ip:port` of its HTTP API.
    pub(super) http: String,
    pub(super) dir: PathBuf,
    child: Child,
}

impl Process {
    /// Write the configuration and start the agent.
    pub(super) fn start(
        name: String,
        http: String,
        dir: PathBuf,
        config: &serde_json::Value,
    ) -> io::Result<Process> {
        std::fs::create_dir_all(&dir)?;
        std::fs::write(dir.join(CONFIG), config.to_string())?;
        let child = spawn(&dir)?;
        Ok(Process { name, http, dir, child })
    }

    /// The process id while it runs.
    pub(super) fn pid(&mut self) -> Option<u32> {
        match self.child.try_wait() {
            Ok(None) => self.child.id(),
            _ => None,
        }
    }

    /// True if the demo's own process has ended, and the user has started another at its address.
    pub(super) fn runs_without_the_demo(&mut self) -> bool {
        self.pid().is_none() && std::net::TcpStream::connect(&self.http).is_ok()
    }

    /// Sends SIGTERM.
    pub(super) fn terminate(&mut self) {
        let pid = self.pid().and_then(|pid| i32::try_from(pid).ok());
        if let Some(pid) = pid {
            // The process may have exited already.
            let _gone = kill(Pid::from_raw(pid), Signal::SIGTERM);
        }
    }

    /// Waits for the agent to exit and kills it after `timeout`. Returns whether it shut down gracefully.
    pub(super) async fn ended(&mut self, timeout: Duration) -> bool {
        match tokio::time::timeout(timeout, self.child.wait()).await {
            Ok(Ok(status)) => status.success(),
            Ok(Err(_)) => false,
            Err(_late) => {
                // An error means that it has ended meanwhile.
                let _gone = self.child.kill().await;
                false
            }
        }
    }

    /// The end of its log.
    pub(super) fn log_tail(&self) -> String {
        let read = || -> io::Result<String> {
            let mut file = File::open(self.dir.join(LOG))?;
            let size = file.metadata()?.len();
            file.seek(SeekFrom::Start(size.saturating_sub(LOG_TAIL_BYTES)))?;
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes)?;
            Ok(String::from_utf8_lossy(&bytes).into_owned())
        };
        read().unwrap_or_else(|error| format!("no log: {error}"))
    }
}

/// Makes an agent that a demo has started end with that demo, also after `kill -9`. Does nothing in any other agent.
///
/// # Errors
/// The kernel refuses the request.
pub fn end_with_the_demo() -> io::Result<()> {
    if std::env::var(DEMO_PID).is_ok_and(|pid| pid == Pid::parent().to_string()) {
        nix::sys::prctl::set_pdeathsig(Signal::SIGTERM)?;
    }
    Ok(())
}

fn spawn(dir: &std::path::Path) -> io::Result<Child> {
    let log = File::options().create(true).append(true).open(dir.join(LOG))?;
    Command::new(std::env::current_exe()?)
        .arg("agent")
        .arg("-config")
        .arg(dir.join(CONFIG))
        .env(DEMO_PID, Pid::this().to_string())
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        // Ctrl-C must reach only the demo, which stops the agents in order.
        .process_group(0)
        .kill_on_drop(true)
        .spawn()
}
