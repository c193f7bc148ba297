//! One machine of a test: a directory, three ports on loopback, and an agent.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use enrollment::{Grant, MachineDir};
use tempfile::TempDir;
use tests::agent_process::{AgentProcess, tail};
use tests::bin;
use tests::eventually::blocking::eventually;

use crate::setups::servers::text_of;

/// A busy machine causes neither an election nor the loss of a node, and tasks need no root.
const SETTINGS: &str = r#"
server {
  raft_multiplier   = 4
  min_heartbeat_ttl = "3s"
  heartbeat_grace   = "2m"
}
client { options { "driver.allowlist" = "raw_exec" } }
plugin "raw_exec" { config { enabled = true } }
"#;

pub(super) struct Machine {
    pub(super) name: String,
    /// HTTP, RPC and serf.
    pub(super) ports: Vec<u16>,
    pub(super) agent: Option<AgentProcess>,
    home: TempDir,
}

impl Machine {
    pub(super) fn new(name: &str) -> Machine {
        Machine::at(name, tests::reserve::free_ports(3).unwrap())
    }

    fn at(name: &str, ports: Vec<u16>) -> Machine {
        let machine =
            Machine { name: name.to_owned(), ports, agent: None, home: tempfile::tempdir().unwrap() };
        machine.configure("");
        machine
    }

    /// Leaves only its name and its address.
    pub(super) fn reinstall(&mut self) {
        *self = Machine::at(&self.name, self.ports.clone());
    }

    /// Sets what the agent reads after the file of `init` or `join`.
    pub(super) fn configure(&self, text: &str) {
        fs::create_dir_all(self.path("more")).unwrap();
        fs::write(self.path("more/1.hcl"), SETTINGS).unwrap();
        fs::write(self.path("more/2.hcl"), text).unwrap();
    }

    /// Replaces a text in the file of `init` or `join`.
    pub(super) fn edit(&self, from: &str, to: &str) {
        let file = self.path("etc/agent.hcl");
        fs::write(&file, fs::read_to_string(&file).unwrap().replace(from, to)).unwrap();
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    pub(super) fn dir(&self) -> MachineDir {
        MachineDir::of(self.path("data"))
    }

    pub(super) fn grant(&self) -> Grant {
        self.dir().grant().unwrap().unwrap()
    }

    pub(super) fn id(&self) -> String {
        self.grant().machine.id.text()
    }

    pub(super) fn http(&self) -> String {
        format!("127.0.0.1:{}", self.ports[0])
    }

    pub(super) fn rpc(&self) -> String {
        format!("127.0.0.1:{}", self.ports[1])
    }

    /// `drover cluster VERB` with this machine's directories and ports.
    pub(super) fn set_up(&self, verb: &str) -> Command {
        let mut command = Command::new(bin());
        command.args([
            "cluster",
            verb,
            "-no-start",
            "-advertise=127.0.0.1",
            "-dns-port=0",
            "-name",
            &self.name,
        ]);
        for (flag, dir) in [("-config-dir", "etc"), ("-data-dir", "data"), ("-backup-dir", "backups")] {
            command.arg(flag).arg(self.path(dir));
        }
        command.args(
            ["http", "rpc", "serf"]
                .iter()
                .zip(&self.ports)
                .map(|(name, port)| format!("-{name}-port={port}")),
        );
        command.env("XDG_CONFIG_HOME", self.path("user")).stdin(Stdio::null());
        command
    }

    pub(super) fn join(&self, address: &str, token: &str) -> Result<String, String> {
        text_of(&self.set_up("join").args([address, token]).output().unwrap())
    }

    pub(super) fn join_by_force(&self, address: &str, token: &str) -> Result<String, String> {
        text_of(&self.set_up("join").args(["-force", address, token]).output().unwrap())
    }

    pub(super) fn reset(&self) -> Result<String, String> {
        text_of(
            &Command::new(bin())
                .args(["cluster", "reset", "-yes", "-config-dir"])
                .arg(self.path("etc"))
                .output()
                .unwrap(),
        )
    }

    pub(super) fn start(&mut self) {
        self.start_with(&[]);
    }

    pub(super) fn start_with(&mut self, env: &[(&str, String)]) {
        self.kill();
        let mut program = Command::new(bin());
        program.envs(env.iter().cloned());
        let own = format!("-config={}", self.path("etc").display());
        self.agent =
            Some(AgentProcess::start(&mut program, &[&own], &self.path("more"), self.path("log")).unwrap());
    }

    pub(super) fn kill(&mut self) {
        self.agent = None;
    }

    pub(super) fn log(&self) -> String {
        fs::read_to_string(self.path("log")).unwrap_or_default()
    }

    pub(super) fn await_log(&self, text: &str) {
        eventually(&format!("{} logs {text:?}", self.name), || self.log().contains(text));
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            eprintln!("--- {}\n{}", self.name, tail(&self.log()));
        }
        if fs::read_dir(self.path("data/alloc")).is_ok_and(|mut allocs| allocs.next().is_some()) {
            let configs = ["etc", "more"].map(|dir| format!("-config={}", self.path(dir).display()));
            // A test that is ending can do nothing about a failure.
            let _ = Command::new(bin()).args(["agent", "-end-tasks"]).args(configs).output();
        }
    }
}
