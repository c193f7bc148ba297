//! `drover import`. A second Drover stands for Nomad; `tests/import` has the tests with a real one.

mod check;
mod data;
mod moved_data;
mod moves;
mod objects;
mod refusals;
mod turns;

use std::process::Command;

use serde_json::{Value, json};
use tests::agent::ask_with;

use crate::setups::agent::{Agent, Done, drover, eventually, job};

const OLD_TOKEN: &str = "11111111-1111-4111-8111-111111111111";
const NEW_TOKEN: &str = "22222222-2222-4222-8222-222222222222";

/// An agent with access control and a node.
struct Side {
    agent: Agent,
    token: &'static str,
}

impl Side {
    fn start(token: &'static str, name: &str) -> Side {
        let config = format!(
            "name = \"one\"\nacl {{ enabled = true }}\nclient {{ meta {{ side = \"{name}\" }} }}\n\
             plugin \"docker\" {{ config {{\nvolumes {{ enabled = true }}\ngc {{ image = false }}\n}} }}\n"
        );
        let side = Side { agent: Agent::start(&["-dev"], &config), token };
        let bootstrap = json!({ "BootstrapSecret": token });
        eventually("the bootstrap", || side.send("", "PUT", "/v1/acl/bootstrap", &bootstrap).0 == 200);
        eventually("a ready node", || side.get("/v1/nodes")[0]["Status"] == "ready");
        side
    }

    /// An answer that is no JSON comes as a string.
    fn send(&self, token: &str, method: &str, path: &str, body: &Value) -> (u16, Value) {
        let port = self.agent.address.rsplit(':').next().unwrap().parse().unwrap();
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let (status, text) =
            ask_with(port, &format!("X-Nomad-Token: {token}\r\n"), method, path, &body).unwrap();
        (status, serde_json::from_str(&text).unwrap_or(Value::String(text)))
    }

    /// Null for what does not exist.
    fn get(&self, path: &str) -> Value {
        let (status, answer) = self.send(self.token, "GET", path, &Value::Null);
        if status == 200 { answer } else { Value::Null }
    }

    #[track_caller]
    fn write(&self, method: &str, path: &str, body: Value) -> Value {
        let (status, answer) = self.send(self.token, method, path, &body);
        assert!(status < 300, "{method} {path}: {status} {answer}");
        answer
    }

    #[track_caller]
    fn put(&self, path: &str, body: Value) -> Value {
        self.write("PUT", path, body)
    }

    /// Sets the count of the job `web`. The servers refuse that until its deployment has ended.
    #[track_caller]
    fn scale_web(&self, query: &str, count: u64) {
        let (path, body) =
            (format!("/v1/job/web/scale{query}"), json!({"Count": count, "Target": {"Group": "g"}}));
        let (status, answer) = eventually("the end of the deployment", || {
            Some(self.send(self.token, "PUT", &path, &body))
                .filter(|(_, answer)| answer != "job scaling blocked due to active deployment")
        });
        assert_eq!(status, 200, "{answer}");
    }

    #[track_caller]
    fn delete(&self, path: &str) {
        self.write("DELETE", path, Value::Null);
    }

    fn running(&self, id: &str) -> usize {
        let allocs = self.get(&format!("/v1/job/{id}/allocations"));
        allocs.as_array().into_iter().flatten().filter(|alloc| alloc["ClientStatus"] == "running").count()
    }

    /// Registers a job and waits for its allocations.
    fn deploy(&self, body: Value) {
        let job = body["Job"].clone();
        self.put("/v1/jobs", body);
        let id = job["ID"].as_str().unwrap();
        eventually(id, || self.running(id) as u64 == job["TaskGroups"][0]["Count"]);
    }
}

struct Pair {
    old: Side,
    new: Side,
}

impl Pair {
    fn start() -> Pair {
        std::thread::scope(|scope| {
            let old = scope.spawn(|| Side::start(OLD_TOKEN, "old"));
            Pair { new: Side::start(NEW_TOKEN, "new"), old: old.join().unwrap() }
        })
    }

    fn command(&self, words: &str) -> Command {
        let mut command = drover(self.new.agent.dir.path());
        command.args(["import", "-from", &self.old.agent.address]).args(words.split_whitespace());
        command.env("NOMAD_ADDR", &self.new.agent.address).env("NOMAD_TOKEN", NEW_TOKEN);
        command.env("DROVER_FROM_TOKEN", OLD_TOKEN);
        command
    }

    fn import(&self, words: &str) -> Done {
        Done(self.command(words).output().unwrap())
    }
}

/// The body that registers a service which is healthy soon, and is not restarted.
fn service(id: &str, script: &str) -> Value {
    let rules =
        r#""Update": {"MinHealthyTime": 300000000}, "RestartPolicy": {"Attempts": 0, "Mode": "fail"},"#;
    serde_json::from_str(&job(id, "service", script, rules)).unwrap()
}

fn batch(id: &str, script: &str) -> Value {
    serde_json::from_str(&job(id, "batch", script, "")).unwrap()
}

/// A body with one more field. `place` is a JSON pointer below the job, whose last part may be new.
fn with(mut body: Value, place: &str, value: Value) -> Value {
    let (parent, field) = place.rsplit_once('/').unwrap();
    body["Job"].pointer_mut(parent).unwrap()[field] = value;
    body
}

/// Asserts that a report has these lines, whatever the width of its columns.
#[track_caller]
fn assert_lines(report: &str, expected: &[&str]) {
    let lines: Vec<_> =
        report.lines().map(|line| Vec::from_iter(line.split_whitespace()).join(" ")).collect();
    for start in expected {
        assert!(lines.iter().any(|line| line.starts_with(start)), "no line {start:?} in\n{report}");
    }
}
