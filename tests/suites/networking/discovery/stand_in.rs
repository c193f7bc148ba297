//! A stand-in for Consul's agent. It keeps entries and tokens, and every key's value says who has asked for it.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::setups::agent::Agent;

pub(super) struct StandIn {
    pub(super) address: SocketAddr,
    pub(super) state: Arc<Mutex<State>>,
}

#[derive(Default)]
pub(super) struct State {
    /// The bodies of the registrations by id, each with its sender under `By`.
    pub(super) services: BTreeMap<String, Value>,
    /// The fewest entries that a removal has left.
    pub(super) fewest: Option<usize>,
    /// The claims behind each token that is logged in, with the auth method under `method`.
    pub(super) tokens: BTreeMap<String, Value>,
    pub(super) logins: usize,
    /// The answer to `/v1/agent/self`.
    pub(super) itself: Value,
    /// Requests whose path contains this fail, and are counted.
    pub(super) broken: Option<&'static str>,
    pub(super) failures: usize,
}

impl StandIn {
    pub(super) fn start() -> StandIn {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, state) = (listener.local_addr().unwrap(), Arc::<Mutex<State>>::default());
        let shared = Arc::clone(&state);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let state = Arc::clone(&shared);
                std::thread::spawn(move || serve(&stream, &state));
            }
        });
        StandIn { address, state }
    }

    /// Who has registered the service of this name.
    pub(super) fn registrar_of(&self, name: &str) -> Option<Value> {
        self.state.lock().services.values().find(|body| body["Name"] == name).map(|body| body["By"].clone())
    }
}

/// A server, and the directories of a client agent that a test starts again and again.
pub(super) struct Site {
    pub(super) server: Agent,
    data: TempDir,
}

impl Site {
    pub(super) fn start(config: &str) -> Site {
        let data = tempfile::tempdir().unwrap();
        let own = format!("bind_addr = \"127.0.0.1\"\ndata_dir = {:?}\n", data.path().join("server"));
        let server =
            Agent::start(&[], &format!("{own}server {{ enabled = true  bootstrap_expect = 1 }}\n{config}"));
        Site { server, data }
    }

    /// Its tasks outlast [`Agent::kill`], but not the test.
    pub(super) fn start_node(&self, config: &str) -> Agent {
        let log = self.server.log();
        let rpc = log.split("RPC: ").nth(1).unwrap().split([';', '\n']).next().unwrap().trim();
        let (data, ends_tasks) = (self.data.path().join("node"), config::END_TASKS_WITH_AGENT);
        let own = format!(
            r#"bind_addr = "127.0.0.1"
            data_dir = {data:?}
            client {{ enabled = true  servers = ["{rpc}"]  options {{ "{ends_tasks}" = "true" }} }}
            plugin "raw_exec" {{ config {{ enabled = true }} }}
            "#
        );
        Agent::start(&[], &(own + config))
    }
}

fn serve(mut stream: &TcpStream, state: &Mutex<State>) -> Option<()> {
    let mut reader = BufReader::new(stream);
    let head: Vec<String> =
        (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let header = |name: &str| head.iter().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
    let mut body = vec![0; header("content-length: ").parse().unwrap_or(0)];
    reader.read_exact(&mut body).ok()?;
    let (method, rest) = head.first()?.split_once(" /v1/")?;
    if rest.contains("index=1") {
        // No key changes, so a blocking query lasts until its caller leaves.
        return reader.read_to_end(&mut body).ok().map(drop);
    }
    let (path, body) = (rest.split(['?', ' ']).next()?, serde_json::from_slice(&body).unwrap_or_default());
    let (status, answer) = state.lock().answer(method, path, header("x-consul-token: "), body);
    let text = answer.to_string();
    let head = format!(
        "HTTP/1.1 {status} X\r\nConnection: close\r\nX-Consul-Index: 1\r\nContent-Length: {}",
        text.len()
    );
    write!(stream, "{head}\r\n\r\n{text}").ok()
}

impl State {
    fn answer(&mut self, method: &str, path: &str, token: &str, mut body: Value) -> (u16, Value) {
        if self.broken.is_some_and(|part| path.contains(part)) {
            self.failures += 1;
            return (500, json!("out of order"));
        }
        let Some(caller) = self.caller(token) else { return (403, json!("ACL not found")) };
        let last = path.rsplit('/').next().unwrap_or_default();
        match (method, path) {
            ("POST", "acl/login") => return self.log_in(&body),
            ("POST", "acl/logout") => drop(self.tokens.remove(token)),
            ("GET", "acl/token/self") => {}
            ("GET", "agent/self") => return (200, self.itself.clone()),
            ("GET", "agent/services") => return (200, self.listed_services()),
            ("GET", "agent/checks") => return (200, self.listed_checks()),
            ("PUT", "agent/service/register") => {
                body["By"] = caller.into();
                self.services.insert(body["ID"].as_str().unwrap().to_owned(), body);
            }
            ("PUT", _) if path.starts_with("agent/service/deregister/") => {
                self.services.remove(last);
                self.fewest = Some(self.fewest.unwrap_or(usize::MAX).min(self.services.len()));
            }
            ("GET", _) if path.starts_with("kv/") => {
                return (200, json!([{"Key": last, "Value": STANDARD.encode(caller)}]));
            }
            _ => return (404, Value::Null),
        }
        (200, Value::Null)
    }

    fn caller(&self, token: &str) -> Option<String> {
        let claims = match token {
            "" => return Some("nobody".to_owned()),
            "of-the-agent" => return Some("agent".to_owned()),
            _ => self.tokens.get(token)?,
        };
        let words = ["method", "aud", "nomad_job_id", "nomad_task", "nomad_service"];
        Some(words.map(|name| claims[name].as_str().unwrap_or("-")).join(" "))
    }

    /// Takes every audience but `elsewhere`.
    fn log_in(&mut self, body: &Value) -> (u16, Value) {
        let payload = body["BearerToken"].as_str().unwrap().split('.').nth(1).unwrap();
        let mut claims: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(payload).unwrap()).unwrap();
        if claims["aud"] == "elsewhere" {
            return (403, json!("Permission denied"));
        }
        claims["method"] = body["AuthMethod"].clone();
        self.logins += 1;
        let secret = format!("secret-of-login-{}", self.logins);
        self.tokens.insert(secret.clone(), claims);
        (200, json!({"SecretID": secret}))
    }

    fn listed_services(&self) -> Value {
        let listed = |body: &Value| {
            let mut entry = body.clone();
            entry["Service"] = body["Name"].clone();
            entry
        };
        self.services.iter().map(|(id, body)| (id, listed(body))).collect()
    }

    /// No check runs, so each keeps the status with which it was registered.
    fn listed_checks(&self) -> Value {
        let checks = self.services.values().flat_map(|body| body["Checks"].as_array().into_iter().flatten());
        checks.map(|check| (check["CheckID"].as_str().unwrap(), check.clone())).collect()
    }
}
