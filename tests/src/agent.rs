//! A single agent process, configured as for the recordings: server only, or development mode.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::Command;

use eventually::TIMEOUT;
use eventually::blocking::eventually;
use tempfile::TempDir;

use crate::agent_process::{AgentProcess, FIND_NO_CONSUL, WRITE_NO_RULES, tail};
use crate::reserve::free_ports;

/// In the recordings, `operator:write` saves a backup.
pub const ACLS_AS_IN_NOMAD: &str = "acl {\n  enabled = true\n  explicit_snapshot_save = false\n}\n";

/// The process and its directory, both cleaned up on drop.
pub struct Agent {
    dir: TempDir,
    http: u16,
    process: AgentProcess,
}

impl Agent {
    /// A server on loopback, without a client.
    pub fn server(program: &Path) -> Self {
        let server = "bind_addr = \"127.0.0.1\"\n\
                      advertise { http = \"127.0.0.1\"  rpc = \"127.0.0.1\"  serf = \"127.0.0.1\" }\n\
                      server {\n  enabled = true\n  bootstrap_expect = 1\n}\n";
        Agent::start(program, server, &[], "/v1/status/leader", ":")
    }

    /// Server and client in one, with a node that is ready.
    pub fn dev(program: &Path) -> Self {
        Agent::start(program, "", &["-dev"], "/v1/nodes", "\"ready\"")
    }

    /// An agent with ACLs on that is not bootstrapped yet: in development mode, or a server without a client.
    pub fn with_acls(program: &Path, dev: bool) -> Self {
        let flags: &[&str] = if dev { &["-dev"] } else { &["-server", "-bootstrap-expect=1"] };
        Agent::start(
            program,
            &format!("bind_addr = \"127.0.0.1\"\n{ACLS_AS_IN_NOMAD}"),
            flags,
            "/v1/agent/health",
            "ok",
        )
    }

    /// An agent in development mode on loopback, with this configuration. It does not wait for its node.
    pub fn dev_with(program: &Path, config: &str) -> Self {
        Agent::start(program, config, &["-dev", "-bind=127.0.0.1"], "/v1/agent/health", "ok")
    }

    fn start(program: &Path, block: &str, flags: &[&str], probe: &str, ready: &str) -> Self {
        let dir = tempfile::Builder::new().prefix("drover-contract-").tempdir().unwrap();
        let ports = free_ports(3).unwrap();
        let config = dir.path().join("agent.hcl");
        let [http, rpc, serf] = ports[..] else { panic!("three ports were asked for") };
        let ports = format!(
            "ports {{\n  http = {http}\n  rpc = {rpc}\n  serf = {serf}\n}}\n{FIND_NO_CONSUL}{WRITE_NO_RULES}"
        );
        let data = dir.path().join("data");
        fs::write(&config, format!("data_dir = \"{}\"\n{ports}{block}", data.display())).unwrap();
        let mut command = Command::new(program);
        command.current_dir(dir.path());
        let process = AgentProcess::start(&mut command, flags, &config, dir.path().join("log")).unwrap();
        let mut agent = Agent { dir, http, process };
        // Generating the first root key takes a moment. Until then, allocations have no signing key.
        for (probe, ready) in [(probe, ready), ("/.well-known/jwks.json", "kid")] {
            eventually("the start of the agent", || {
                assert!(agent.process.ended().is_none(), "the agent ended: {}", agent.log());
                agent.get(probe).filter(|answer| answer.contains(ready)).ok_or_else(|| agent.log())
            });
        }
        agent
    }

    /// The body of a 200 response. `None` while the agent is not listening.
    pub fn get(&self, path: &str) -> Option<String> {
        let (status, body) = ask(self.http, "GET", path, "")?;
        (status == 200).then_some(body)
    }

    pub fn port(&self) -> u16 {
        self.http
    }

    /// The URL of the HTTP API.
    pub fn address(&self) -> String {
        format!("http://127.0.0.1:{}", self.http)
    }

    /// The tail of the log.
    pub fn log(&self) -> String {
        tail(&self.process.log())
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        // A test that is ending can do nothing about a failure.
        let _ = self.process.kill();
        workdir::mounts::detach_below(self.dir.path());
    }
}

/// Sends a request and returns status and body. `None` without a response.
pub fn ask(port: u16, method: &str, path: &str, body: &str) -> Option<(u16, String)> {
    ask_with(port, "", method, path, body)
}

/// Like [`ask`], with further headers, each of which ends its line.
pub fn ask_with(port: u16, headers: &str, method: &str, path: &str, body: &str) -> Option<(u16, String)> {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).ok()?;
    stream.set_read_timeout(Some(TIMEOUT)).ok()?;
    let length = body.len();
    let head = format!(
        "{method} {path} HTTP/1.1\r\nHost: agent\r\nConnection: close\r\n{headers}Content-Length: {length}\r\n\r\n"
    );
    stream.write_all((head + body).as_bytes()).ok()?;
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).ok()?;
    let answer = String::from_utf8_lossy(&answer);
    let (head, body) = answer.split_once("\r\n\r\n")?;
    Some((head.split(' ').nth(1)?.parse().ok()?, body.to_owned()))
}
