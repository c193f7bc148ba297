//! A test agent whose HTTP traffic is recorded.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use tests::agent;

use super::tap::{Exchange, Tap};

/// How long a stream is read.
const STREAM_READ_TIME: Duration = Duration::from_secs(2);

pub(crate) struct Agent {
    agent: agent::Agent,
    tap: Tap,
}

impl Agent {
    /// A server without a client.
    pub(crate) fn server() -> Self {
        Agent::with_tap(agent::Agent::server(tests::bin()))
    }

    /// Server and client in one, with a node that is ready.
    pub(crate) fn dev() -> Self {
        Agent::with_tap(agent::Agent::dev(tests::bin()))
    }

    pub(crate) fn with_acls(dev: bool) -> Self {
        Agent::with_tap(agent::Agent::with_acls(tests::bin(), dev))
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

    /// Reads a stream briefly and returns everything received, including the headers.
    pub(crate) fn listen(&self, path: &str) -> String {
        let mut stream = TcpStream::connect(("127.0.0.1", self.tap.port())).unwrap();
        stream.set_read_timeout(Some(STREAM_READ_TIME)).unwrap();
        stream.write_all(format!("GET {path} HTTP/1.1\r\nHost: agent\r\n\r\n").as_bytes()).unwrap();
        let (mut recorded, mut buffer, end) =
            (Vec::new(), vec![0; 64 << 10], Instant::now() + STREAM_READ_TIME);
        while Instant::now() < end {
            match stream.read(&mut buffer) {
                Ok(length) if length > 0 => recorded.extend_from_slice(&buffer[..length]),
                _ => break,
            }
        }
        String::from_utf8_lossy(&recorded).into_owned()
    }

    /// The address of the tap, for the checker.
    pub(crate) fn address(&self) -> String {
        format!("http://127.0.0.1:{}", self.tap.port())
    }

    /// The exchanges recorded since the last call.
    pub(crate) fn exchanges(&self) -> Vec<Exchange> {
        self.tap.take()
    }

    /// The tail of the agent's log.
    pub(crate) fn log(&self) -> String {
        self.agent.log()
    }
}
