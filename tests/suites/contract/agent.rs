//! A test agent whose HTTP traffic is recorded.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Instant;

use eventually::TIMEOUT;
use eventually::blocking::eventually;
use tests::agent;

use super::tap::{Exchange, Tap};

/// Keeps the node of an agent in development mode up while the process stalls.
pub(crate) const PATIENT: &str = "server { heartbeat_grace = \"2m\" }\n";

pub(crate) struct Agent {
    agent: agent::Agent,
    tap: Tap,
}

impl Agent {
    /// A server without a client.
    pub(crate) fn server() -> Self {
        Agent::with_tap(agent::Agent::server(tests::bin()))
    }

    /// Server and client in one, whose node may not be ready yet.
    pub(crate) fn dev() -> Self {
        Agent::with_tap(agent::Agent::dev_with(tests::bin(), PATIENT))
    }

    pub(crate) fn with_acls(dev: bool) -> Self {
        Agent::with_tap(match dev {
            true => agent::Agent::dev_with(tests::bin(), &format!("{PATIENT}{}", agent::ACLS_AS_IN_NOMAD)),
            false => agent::Agent::with_acls(tests::bin(), false),
        })
    }

    /// Has ACLs, a log file and an issuer, which examples of the reference need.
    pub(crate) fn for_examples() -> Self {
        let config = "log_file = \"drover.log\"\nacl { enabled = true }\n\
                      server { oidc_issuer = \"https://drover.example.com\" }\n";
        Agent::with_tap(agent::Agent::dev_with(tests::bin(), config))
    }

    fn with_tap(agent: agent::Agent) -> Self {
        Agent { tap: Tap::before(agent.port()), agent }
    }

    /// Returns the body of a 200 response, bypassing the tap.
    pub(crate) fn get(&self, path: &str) -> Option<String> {
        self.agent.get(path)
    }

    /// Sends a request through the tap. Returns status and body.
    pub(crate) fn ask(&self, method: &str, path: &str, body: &str) -> Option<(u16, String)> {
        agent::ask(self.tap.port(), method, path, body)
    }

    /// Reads a stream until a whole chunk with `awaited` has come. Returns everything received, including the headers.
    pub(crate) fn listen(&self, path: &str, awaited: &str) -> String {
        let mut stream = TcpStream::connect(("127.0.0.1", self.tap.port())).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.write_all(format!("GET {path} HTTP/1.1\r\nHost: agent\r\n\r\n").as_bytes()).unwrap();
        let (mut received, mut buffer) = (String::new(), vec![0; 64 << 10]);
        // Heartbeats would keep the reads from ever timing out.
        let deadline = Instant::now() + TIMEOUT;
        while !received.split_once(awaited).is_some_and(|(_, rest)| rest.contains("\r\n")) {
            match stream.read(&mut buffer) {
                Ok(length) if length > 0 && Instant::now() < deadline => {
                    received.push_str(&String::from_utf8_lossy(&buffer[..length]));
                }
                _ => break,
            }
        }
        received
    }

    /// The address of the tap, for the checker.
    pub(crate) fn address(&self) -> String {
        format!("http://127.0.0.1:{}", self.tap.port())
    }

    /// The exchanges recorded since the last call.
    pub(crate) fn exchanges(&self) -> Vec<Exchange> {
        self.tap.take()
    }

    /// Like [`Agent::exchanges`], once every connection has ended and its exchange is recorded.
    pub(crate) fn all_exchanges(&self) -> Vec<Exchange> {
        eventually("the end of all connections", || self.tap.is_idle());
        self.tap.take()
    }

    /// The tail of the agent's log.
    pub(crate) fn log(&self) -> String {
        self.agent.log()
    }
}
