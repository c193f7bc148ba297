//! Agents for tests: in this process, and as a process of their own that can be killed.

use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::Duration;

use client_agent::{ClientAgent, DockerSettings, Options, start};
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio_util::sync::CancellationToken;

use crate::fake_server::FakeServer;

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_agent-under-test");

/// The socket of the tests' own Podman, if they have one. Every agent then has the driver.
pub(crate) fn podman_socket() -> Option<String> {
    std::env::var("DROVER_PODMAN").ok()
}

fn podman_settings() -> Option<DockerSettings> {
    let plugins = json!({"podman": {"config": {
        "socket_path": podman_socket()?, "allow_privileged": true, "allow_caps": ["all"], "volumes": {"enabled": true},
    }}});
    DockerSettings::of_podman(&serde_json::from_value(plugins).unwrap()).unwrap()
}

/// Directories of one agent.
pub(crate) struct Home(pub(crate) TempDir);

impl Home {
    pub(crate) fn new() -> Self {
        Home(tempfile::tempdir().unwrap())
    }

    pub(crate) fn state(&self) -> PathBuf {
        self.0.path().join("state")
    }

    pub(crate) fn allocs(&self) -> PathBuf {
        self.0.path().join("allocs")
    }

    pub(crate) fn options(&self, server: &FakeServer) -> Options {
        Options {
            state_dir: self.state(),
            alloc_dir: self.allocs(),
            servers: vec![server.address.to_string()],
            raw_exec_enabled: true,
            mock_driver_enabled: true,
            podman: podman_settings(),
            dev: true,
            supervisor_exe: PROGRAM.into(),
            reconnect_min_ms: 5,
            reconnect_max_ms: 50,
            ..Options::default()
        }
    }

    /// An agent in this process.
    pub(crate) async fn agent(&self, server: &FakeServer) -> ClientAgent {
        start(self.options(server), CancellationToken::new()).await.unwrap()
    }

    /// An agent in a process of its own.
    pub(crate) fn process(&self, server: &FakeServer) -> AgentProcess {
        self.process_with(server, &json!({}))
    }

    /// Like `process`, with settings for `agent-under-test`.
    pub(crate) fn process_with(&self, server: &FakeServer, settings: &Value) -> AgentProcess {
        let mut command = Command::new(PROGRAM);
        command
            .arg(self.state())
            .arg(self.allocs())
            .arg(server.address.to_string())
            .arg(settings.to_string());
        let errors =
            std::fs::File::options().create(true).append(true).open(self.0.path().join("agent.log")).unwrap();
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(errors);
        let mut child = command.spawn().unwrap();
        let (input, output) = (child.stdin.take().unwrap(), BufReader::new(child.stdout.take().unwrap()));
        AgentProcess { child, input, output }
    }
}

impl Drop for Home {
    fn drop(&mut self) {
        // A test that failed leaves supervisors behind, each the leader of its task's session.
        let supervisors = processes(&format!("{}/", self.allocs().display()));
        for leader in supervisors.into_iter().filter(|pid| *pid != nix::unistd::getpid().as_raw()) {
            for pid in session_of(leader).into_iter().chain([leader]) {
                let _ = nix::sys::signal::kill(
                    nix::unistd::Pid::from_raw(pid),
                    nix::sys::signal::Signal::SIGKILL,
                );
            }
        }
        // An agent leaves its mounts for the next one.
        client_agent::detach_below(self.0.path());
    }
}

fn session_of(leader: i32) -> Vec<i32> {
    let member = |pid: &i32| {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
        let session =
            stat.rsplit(')').next().and_then(|rest| rest.split_whitespace().nth(3)?.parse::<i32>().ok());
        session == Some(leader) && *pid != leader
    };
    processes("").into_iter().filter(member).collect()
}

/// An agent that is killed when dropped, as SIGKILL does it.
pub(crate) struct AgentProcess {
    child: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
}

impl AgentProcess {
    pub(crate) fn pid(&self) -> i32 {
        i32::try_from(self.child.id()).unwrap()
    }

    pub(crate) fn kill(mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Makes the agent kill itself after this many steps; 0 disables that. `None` if it is already dead.
    pub(crate) fn let_take(&mut self, steps: u64) -> Option<()> {
        writeln!(self.input, "{steps}").ok()?;
        let mut answer = String::new();
        self.output.read_line(&mut answer).ok().filter(|length| *length > 0).map(drop)
    }

    pub(crate) fn dead(&mut self) -> bool {
        self.child.try_wait().unwrap().is_some()
    }

    /// The targets of the agent's open descriptors.
    pub(crate) fn descriptors(&self) -> Vec<String> {
        let open = std::fs::read_dir(format!("/proc/{}/fd", self.pid())).unwrap().flatten();
        open.filter_map(|entry| Some(std::fs::read_link(entry.path()).ok()?.display().to_string())).collect()
    }

    pub(crate) fn memory_peak_mb(&self) -> u64 {
        memory_peak_mb(self.pid()).unwrap()
    }
}

/// Peak memory of a process; `None` if it has exited.
pub(crate) fn memory_peak_mb(pid: i32) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    peak.trim().trim_end_matches(" kB").parse::<u64>().ok().map(|kb| kb >> 10)
}

impl Drop for AgentProcess {
    fn drop(&mut self) {
        // The agent may already be dead.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// A process's children, including zombies.
pub(crate) fn children(parent: i32) -> Vec<String> {
    let stats = processes("").into_iter();
    let stats = stats.filter_map(|pid| std::fs::read_to_string(format!("/proc/{pid}/stat")).ok());
    let parent = parent.to_string();
    stats.filter(|stat| stat.rsplit(')').next().unwrap().split_whitespace().nth(1) == Some(&parent)).collect()
}

/// Processes whose command line holds a text.
pub(crate) fn processes(text: &str) -> Vec<i32> {
    let pids = std::fs::read_dir("/proc").unwrap().flatten();
    let pids = pids.filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok());
    pids.filter(|pid| {
        let line = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
        String::from_utf8_lossy(&line).contains(text)
    })
    .collect()
}

/// A short pause that no test's outcome depends on: it only spreads kills over time.
pub(crate) fn linger(ms: u64) {
    std::thread::sleep(Duration::from_millis(ms));
}
