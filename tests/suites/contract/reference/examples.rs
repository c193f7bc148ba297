//! Runs the requests of `examples.txt`, each as the very `curl` command that the reference shows.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use regex::bytes::Regex;
use serde_json::Value;
use tests::eventually::TIMEOUT;

use super::repository;
use crate::contract::agent::Agent;
use crate::contract::described::Described;
use crate::contract::tap::Exchange;
use crate::setups::provider;

const PAUSE: Duration = Duration::from_millis(200);
/// How long the tap may take to record a request before that is sent again. Only requests with a time limit are.
const LIMITED_WAIT: Duration = Duration::from_secs(3);

/// A command that has succeeded.
pub(super) struct Example {
    /// Method and path as in the document, such as `get /v1/job/{job}`. POST counts as `put`.
    pub(super) operation: String,
    pub(super) command: String,
    pub(super) exchange: Exchange,
    /// What the reference shows of the answer.
    pub(super) answer: Value,
}

/// One request of `examples.txt`, whose first lines explain the fields.
#[derive(Default)]
struct Step<'a> {
    shown: bool,
    method: &'a str,
    path: &'a str,
    body: String,
    arguments: &'a str,
    until: Option<Regex>,
    saves: Vec<(&'a str, &'a str)>,
    signs_in: bool,
}

type Variables = BTreeMap<String, String>;

/// Runs every step, and returns those that the reference shows. Each must agree with the OpenAPI document.
pub(super) fn run(agent: &Agent, described: &mut Described) -> Vec<Example> {
    let text = fs::read_to_string(repository("tests/suites/contract/reference/examples.txt")).unwrap();
    let directory = tempfile::tempdir().unwrap();
    let mut variables = first_variables(agent);
    let mut examples = Vec::new();
    for step in steps(&text) {
        let exchange = step.send_until_done(agent, directory.path(), &variables);
        if let Some(fault) = described.fault(&exchange) {
            panic!("an example is not as the document describes it: {fault}");
        }
        for (name, pointer) in &step.saves {
            let answer: Value = serde_json::from_slice(&exchange.body).unwrap();
            let value = answer.pointer(pointer).unwrap_or_else(|| panic!("no {pointer} in {answer}"));
            variables
                .insert((*name).to_owned(), value.as_str().map_or_else(|| value.to_string(), str::to_owned));
        }
        if step.signs_in {
            variables.extend(sign_in(&exchange));
        }
        if step.shown {
            let (method, template) = described.find(&exchange).unwrap();
            let operation = format!("{} {template}", method.replace("post", "put"));
            examples.push(Example { operation, command: step.command(), exchange, answer: Value::Null });
        }
    }
    examples
}

/// The agent's address, and what the examples of logins need from their providers.
fn first_variables(agent: &Agent) -> Variables {
    let jwts: Value = serde_json::from_str(include_str!("../../../contract/acl_jwts.json")).unwrap();
    let variables = [
        ("NOMAD_ADDR", agent.address()),
        ("HEARTBEAT_URL", agent.address() + "/v1/status/leader"),
        ("PUBLIC_KEY", jwts["pub"].as_str().unwrap().replace('\n', "\\n")),
        ("ISSUER", provider::start(provider::Habits::Usual)),
        ("CLIENT_SECRET", provider::CLIENT_SECRET.to_owned()),
        ("JWT", jwts["jwts"]["good"].as_str().unwrap().to_owned()),
    ];
    variables.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// Opens the `AuthURL` of an answer as a browser would, and returns `CODE` and `STATE` from the provider's redirect.
fn sign_in(exchange: &Exchange) -> [(String, String); 2] {
    let answer: Value = serde_json::from_slice(&exchange.body).unwrap();
    let mut curl = Command::new("curl");
    curl.args([
        "--noproxy",
        "*",
        "-o",
        "/dev/null",
        "-w",
        "%{redirect_url}",
        answer["AuthURL"].as_str().unwrap(),
    ]);
    let redirect = String::from_utf8(curl.output().unwrap().stdout).unwrap();
    let params = api::query::Params::parse(redirect.split_once('?').unwrap().1);
    ["code", "state"].map(|name| (name.to_uppercase(), params.get(name).unwrap().to_owned()))
}

fn steps(text: &str) -> Vec<Step<'_>> {
    let mut steps: Vec<Step<'_>> = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if !line.starts_with([' ', '>']) {
            let mut words = line.trim_start_matches("- ").splitn(3, ' ');
            let (method, path) = (words.next().unwrap(), words.next().unwrap());
            let body = words.next().unwrap_or_default().to_owned();
            steps.push(Step { shown: !line.starts_with('-'), method, path, body, ..Step::default() });
            continue;
        }
        let step = steps.last_mut().unwrap();
        if let Some(pattern) = line.strip_prefix("> until ") {
            step.until = Some(Regex::new(pattern).unwrap());
        } else if line == "> sign in" {
            step.signs_in = true;
        } else if let Some(arguments) = line.strip_prefix("> with ") {
            step.arguments = arguments;
        } else if let Some((name, pointer)) = line.strip_prefix("> ").and_then(|rest| rest.split_once(" =")) {
            step.saves.push((name, pointer.trim()));
        } else {
            step.body += &format!("\n{}", if line == " }" { "}" } else { line });
        }
    }
    steps
}

impl Step<'_> {
    fn command(&self) -> String {
        let method = if self.method == "GET" { String::new() } else { format!(" -X {}", self.method) };
        let arguments = format!(" {}", self.arguments).replace(" -H", " \\\n  -H");
        let curl = format!("curl{method} \"$NOMAD_ADDR{}\"{}", self.path, arguments.trim_end());
        match &self.body {
            body if body.is_empty() => curl,
            body if body.contains(['$', '\n']) => format!("{curl} -d @- <<END\n{body}\nEND"),
            body if curl.len() + body.len() > 90 => format!("{curl} \\\n  -d '{body}'"),
            body => format!("{curl} -d '{body}'"),
        }
    }

    fn send_until_done(&self, agent: &Agent, directory: &Path, variables: &Variables) -> Exchange {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let exchange = self.send(agent, directory, variables);
            let last =
                exchange.as_ref().map(|got| (got.status, String::from_utf8_lossy(&got.body).into_owned()));
            let failure = || format!("{}\ngot {last:?}\n{}", self.command(), agent.log());
            if let Some(exchange) = exchange {
                // A read or a step that waits may first meet an error, such as a file that is not there yet.
                let awaited = self.until.as_ref().is_none_or(|until| until.is_match(&exchange.body));
                if exchange.status < 300 && awaited {
                    return exchange;
                }
                assert!(self.until.is_some() || self.method == "GET", "{}", failure());
            }
            assert!(Instant::now() < deadline, "{}", failure());
            sleep(PAUSE);
        }
    }

    /// Returns `None` if curl's time limit ended the request before its answer began.
    fn send(&self, agent: &Agent, directory: &Path, variables: &Variables) -> Option<Exchange> {
        // The token goes into curl's configuration, so that the examples also hold without access control.
        let token =
            variables.get("NOMAD_TOKEN").map(|token| format!("header = \"X-Nomad-Token: {token}\"\n"));
        fs::write(directory.join(".curlrc"), format!("noproxy = \"*\"\n{}", token.unwrap_or_default()))
            .unwrap();
        let mut shell = Command::new("sh");
        shell
            .args(["-uc", &self.command()])
            .current_dir(directory)
            .envs(variables)
            .env("CURL_HOME", directory);
        let output = shell.output().unwrap();
        let limited = self.arguments.contains("--max-time");
        assert!(limited || output.status.success(), "{}: {output:?}", self.command());
        let fill = |path: String, (name, value): (&String, &String)| path.replace(&format!("${name}"), value);
        let target = variables.iter().fold(self.path.to_owned(), fill);
        let deadline = Instant::now() + if limited { LIMITED_WAIT } else { TIMEOUT };
        while Instant::now() < deadline {
            if let Some(mut exchange) = agent.exchanges().into_iter().find(|got| got.target == target) {
                if exchange.status == 101 {
                    // What follows are the frames of a WebSocket.
                    exchange.body.clear();
                }
                return Some(exchange);
            }
            sleep(Duration::from_millis(5));
        }
        None
    }
}
