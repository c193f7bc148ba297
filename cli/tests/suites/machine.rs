//! A directory and four ports on loopback, which stand for a machine and the home of its user.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;
use tests::agent_process::AgentProcess;
use tests::eventually::blocking::eventually;

pub(crate) struct Machine {
    /// Comes first, so that it ends before its directory is removed.
    agent: Option<AgentProcess>,
    dir: tempfile::TempDir,
    /// HTTP, RPC, serf and DNS.
    pub(crate) ports: Vec<u16>,
}

impl Machine {
    pub(crate) fn new() -> Machine {
        Machine {
            dir: tempfile::tempdir().unwrap(),
            ports: tests::reserve::free_ports(4).unwrap(),
            agent: None,
        }
    }

    /// The first machine of a running cluster, and what `cluster init` has printed.
    pub(crate) fn founder() -> (Machine, Value) {
        let mut machine = Machine::new();
        let founded = serde_json::from_str(&machine.set_up("init -json -region east").unwrap()).unwrap();
        machine.start();
        eventually("a ready node", || machine.run("node status").is_ok_and(|nodes| nodes.contains("ready")));
        (machine, founded)
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path(name), text).unwrap();
    }

    pub(crate) fn http(&self) -> String {
        format!("127.0.0.1:{}", self.ports[0])
    }

    pub(crate) fn rpc(&self) -> String {
        format!("127.0.0.1:{}", self.ports[1])
    }

    /// Runs `cluster init` or `cluster join` with this machine's directories and ports, unless the words name others.
    pub(crate) fn set_up(&self, words: &str) -> Result<String, String> {
        let (verb, rest) = words.split_once(' ').unwrap_or((words, ""));
        let [http, rpc, serf, dns] = self.ports[..] else { panic!("a machine has four ports") };
        self.run(&format!(
            "cluster {verb} -no-start -config-dir etc -data-dir data -backup-dir backups -name m{http} \
             -advertise 127.0.0.1 -http-port {http} -rpc-port {rpc} -serf-port {serf} -dns-port {dns} {rest}"
        ))
    }

    /// The standard output of a success, or the standard error of a failure. The file `stdin` is the input, and the
    /// file `stderr` keeps the warnings.
    pub(crate) fn run(&self, words: &str) -> Result<String, String> {
        let input = File::open(self.path("stdin")).map_or_else(|_| Stdio::null(), Stdio::from);
        let errors = File::create(self.path("stderr")).unwrap();
        let output = self.command(words).stdin(input).stderr(errors).output().unwrap();
        if output.status.success() {
            Ok(String::from_utf8(output.stdout).unwrap())
        } else {
            Err(self.read("stderr"))
        }
    }

    pub(crate) fn start(&mut self) {
        let started =
            AgentProcess::start(&mut self.command(""), &[], Path::new("etc"), self.path("agent.log"));
        self.agent = Some(started.unwrap());
    }

    fn command(&self, words: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_drover"));
        command.args(words.split_whitespace()).current_dir(self.dir.path()).env_clear();
        command.envs(
            std::env::vars_os().filter(|(name, _)| name == "PATH" || name == "DROVER_TEST_SIGNING_KEY"),
        );
        command.env("XDG_CONFIG_HOME", self.path("home"));
        command.env("DOCKER_HOST", format!("unix://{}", self.path("no-engine").display()));
        command
    }
}

#[track_caller]
pub(crate) fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is missing from:\n{text}");
}
