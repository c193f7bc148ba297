//! An agent under test, and commands against it.

use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tempfile::TempDir;
use tests::agent_process::{AgentProcess, tail};
pub(crate) use tests::eventually::blocking::eventually;
use tests::eventually::{TIMEOUT, Wait};

/// A command for the binary, isolated from the developer's environment.
pub(crate) fn drover(temporary: &Path) -> Command {
    drover_under(&[], temporary)
}

pub(crate) fn drover_under(wrapper: &[&str], temporary: &Path) -> Command {
    let words = [wrapper, &[tests::bin().to_str().unwrap()]].concat();
    let mut command = Command::new(words[0]);
    command.args(&words[1..]);
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("NOMAD_") || text.starts_with("OTEL_") || text == "RUST_LOG" {
            command.env_remove(&name);
        }
    }
    command
        .env("TMPDIR", temporary)
        .env("XDG_CONFIG_HOME", env!("CARGO_TARGET_TMPDIR"))
        .env("TZ", "UTC")
        .stdin(Stdio::null());
    command
}

/// A running agent. Dropping it ends it.
pub(crate) struct Agent {
    process: AgentProcess,
    /// Holds the agent's temporary directories and the test's configuration files.
    pub(crate) dir: TempDir,
    /// `http://ip:port`.
    pub(crate) address: String,
}

/// A configuration block that lets the OS choose all ports, and keeps the agent from the machine's Consul and firewall.
pub(crate) const FREE_PORTS: &str = "ports {\n  http = 0\n  rpc = 0\n  serf = 0\n} discovery { find_consul = false } \
     client { guard_private_ports = false, allow_cloud_metadata = true }\n";

impl Agent {
    /// Starts `agent FLAGS` with a configuration and waits until it has started.
    pub(crate) fn start(flags: &[&str], config: &str) -> Agent {
        Agent::start_under(&[], flags, config)
    }

    /// Like `start`, under a wrapper command such as `env A=b`.
    pub(crate) fn start_under(wrapper: &[&str], flags: &[&str], config: &str) -> Agent {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("agent.hcl");
        std::fs::write(&file, format!("{FREE_PORTS}{config}")).unwrap();
        let mut program = drover_under(wrapper, dir.path());
        let mut process =
            AgentProcess::start(&mut program, flags, &file, dir.path().join("agent.out")).unwrap();
        let address = eventually("the banner", || {
            assert!(process.ended().is_none(), "the agent ended: {}", process.log());
            let text = process.log();
            text.contains("Drover agent started!").then_some(())?;
            let line = text.lines().find(|line| line.contains("Advertise Addrs"))?;
            let address = line.split("HTTP: ").nth(1)?.split(';').next()?;
            Some(format!("http://{}", address.trim()))
        });
        Agent { process, dir, address }
    }

    /// Like `start`, and waits until a node is ready.
    pub(crate) fn with_node(flags: &[&str], config: &str) -> Agent {
        let agent = Agent::start(flags, config);
        agent.wait_for_node();
        agent
    }

    pub(crate) fn wait_for_node(&self) {
        eventually("a ready node", || self.run(&["node", "status"]).text().contains("ready"));
    }

    /// Runs a command against this agent.
    pub(crate) fn run(&self, words: &[&str]) -> Done {
        let output = drover(self.dir.path())
            .args(words)
            .env("NOMAD_ADDR", &self.address)
            .current_dir(self.dir.path())
            .output()
            .unwrap();
        Done(output)
    }

    /// The JSON at a path of the API; null for any other answer.
    pub(crate) fn get(&self, path: &str) -> serde_json::Value {
        serde_json::from_str(&self.run(&["operator", "api", path]).text()).unwrap_or_default()
    }

    /// Registers a job.
    pub(crate) fn submit(&self, job: &str) {
        self.file("job.json", job);
        self.run(&["job", "run", "-detach", "job.json"]).ok();
    }

    /// Waits until the job's task has printed `lines` lines.
    pub(crate) fn output(&self, job: &str, lines: usize) -> String {
        let printed = || self.run(&["alloc", "logs", "-job", job]).text();
        eventually("the output of the task", || Some(printed()).filter(|text| text.lines().count() >= lines))
    }

    pub(crate) fn pid(&self) -> u32 {
        self.process.pid()
    }

    /// Kills it as `kill -9` does.
    pub(crate) fn kill(&mut self) {
        self.process.kill().unwrap();
    }

    /// Writes a file that commands can name.
    pub(crate) fn file(&self, name: &str, text: &str) -> PathBuf {
        let path = self.dir.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill(Pid::from_raw(i32::try_from(self.process.pid()).unwrap()), signal).unwrap();
    }

    /// What it has logged so far.
    pub(crate) fn log(&self) -> String {
        self.process.log()
    }

    /// Waits for a line of its log.
    pub(crate) fn wait_for_log(&self, part: &str) {
        eventually(part, || self.log().contains(part));
    }

    /// Stops the agent gracefully and returns its exit status.
    pub(crate) fn end(&mut self) -> Option<i32> {
        self.signal(Signal::SIGTERM);
        eventually("the end of the agent", || self.process.ended()).code()
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        if self.process.ended().is_some() {
            return;
        }
        // Try SIGTERM first, so that a development agent stops its tasks.
        self.signal(Signal::SIGTERM);
        let wait = Wait::begin(TIMEOUT, "the end of the agent");
        while let Ok(None) = wait.judge(self.process.ended()) {
            std::thread::sleep(wait.pause());
        }
        if std::thread::panicking() {
            eprintln!("--- the agent's log\n{}", tail(&self.log()));
        }
    }
}

/// A finished command's output.
pub(crate) struct Done(pub(crate) Output);

impl Done {
    pub(crate) fn exit(&self) -> Option<i32> {
        self.0.status.code()
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&self.0.stdout).into_owned()
    }

    pub(crate) fn errors(&self) -> String {
        String::from_utf8_lossy(&self.0.stderr).into_owned()
    }

    /// Asserts success and returns standard output.
    #[track_caller]
    pub(crate) fn ok(self) -> String {
        assert_eq!(self.exit(), Some(0), "{}{}", self.text(), self.errors());
        self.text()
    }

    /// Asserts the exit status and returns standard error.
    #[track_caller]
    pub(crate) fn failed(self, exit: i32) -> String {
        assert_eq!(self.exit(), Some(exit), "{}{}", self.text(), self.errors());
        self.errors()
    }
}

/// A raw_exec job as JSON.
pub(crate) fn job(id: &str, kind: &str, script: &str, group: &str) -> String {
    let script = serde_json::to_string(script).unwrap();
    format!(
        r#"{{"Job": {{"ID": "{id}", "Name": "{id}", "Type": "{kind}", "Datacenters": ["*"],
            "TaskGroups": [{{"Name": "g", "Count": 1, "EphemeralDisk": {{"SizeMB": 10}}, {group}
              "Tasks": [{{"Name": "t", "Driver": "raw_exec", "KillTimeout": 1000000000,
                "Config": {{"command": "/bin/sh", "args": ["-c", {script}]}},
                "LogConfig": {{"MaxFiles": 1, "MaxFileSizeMB": 1}},
                "Resources": {{"CPU": 20, "MemoryMB": 16}}}}]}}]}}}}"#
    )
}
