//! Reads and writes variables and jobs that all workers share, and records the histories.

use std::sync::Arc;

use reqwest::Method;
use serde_json::{Value, json};

use super::WorkerContext;
use super::chooser::Chooser;
use super::http::{Answer, Failure};
use crate::history::{Call, Operation, Outcome};
use crate::job::unplaceable;

/// Runs the worker with this number.
pub(super) async fn work(context: Arc<WorkerContext>, number: usize) {
    let mut chooser = Chooser::new(number, context.options.keys as u64 * 2);
    while context.turn().await {
        let (which, call) = chooser.choose(&context.mint);
        // Include the seed, because writes of an earlier run on this cluster are not in this history.
        let name = format!("shared-{}-{}", context.options.seed, which / 2);
        let key = Key { job: which % 2 == 1, name };
        let start = context.now();
        let outcome = key.ask(&context, &call).await;
        let end = context.now();
        chooser.learn(which, &outcome);
        if !matches!(outcome, Outcome::Unknown | Outcome::NotDone) {
            context.answered();
        }
        let client = format!("worker{number}");
        context.record().operations.push(Operation {
            key: key.to_string(),
            client,
            start,
            end,
            call,
            outcome,
        });
    }
}

/// A register and the variable or job that implements it.
struct Key {
    job: bool,
    name: String,
}

impl std::fmt::Display for Key {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", if self.job { "job" } else { "var" }, self.name)
    }
}

impl Key {
    async fn ask(&self, context: &WorkerContext, call: &Call) -> Outcome {
        let (address, name) = (context.any_server(), &self.name);
        let answer = match call {
            Call::Read if self.job => context.http.get(format!("{address}/v1/job/{name}")).await,
            Call::Read => context.http.get(format!("{address}/v1/var/chaos/{name}")).await,
            Call::Write { value, expected } => {
                let (url, body) = self.write(address, value, *expected);
                context.http.ask(Method::PUT, url, Some(&body)).await
            }
        };
        match answer {
            Ok(answer) if *call == Call::Read => self.read(&answer),
            Ok(answer) => self.written(&answer),
            Err(Failure::NotSent) => Outcome::NotDone,
            Err(Failure::Unknown) => Outcome::Unknown,
        }
    }

    fn write(&self, address: &str, value: &str, expected: Option<u64>) -> (String, Value) {
        let name = &self.name;
        if !self.job {
            let cas = expected.map_or(String::new(), |index| format!("?cas={index}"));
            return (format!("{address}/v1/var/chaos/{name}{cas}"), json!({ "Items": { "value": value } }));
        }
        let mut body = unplaceable(name);
        body["Job"]["Meta"] = json!({ "value": value });
        if let Some(index) = expected {
            body["EnforceIndex"] = json!(true);
            body["JobModifyIndex"] = json!(index);
        }
        (format!("{address}/v1/jobs"), body)
    }

    fn read(&self, answer: &Answer) -> Outcome {
        let (index, value) = match self.job {
            true => (answer.number("JobModifyIndex"), &answer.body["Meta"]["value"]),
            false => (answer.number("ModifyIndex"), &answer.body["Items"]["value"]),
        };
        match answer.status {
            200 => Outcome::Read(index, value.as_str().map(str::to_owned)),
            404 => Outcome::Read(0, None),
            _ => Outcome::Unknown,
        }
    }

    fn written(&self, answer: &Answer) -> Outcome {
        let field = if self.job { "JobModifyIndex" } else { "ModifyIndex" };
        match answer.status {
            200 => Outcome::Written(answer.number(field)),
            409 if !self.job => Outcome::Refused(answer.number(field)),
            429 => Outcome::NotDone,
            _ if self.job => refused(&answer.body),
            _ => Outcome::Unknown,
        }
    }
}

/// Extracts the job's index from a refused registration.
fn refused(body: &Value) -> Outcome {
    let text = body.as_str().unwrap_or_default();
    if !text.contains("Enforcing job modify index") {
        return Outcome::Unknown;
    }
    if text.contains("job does not exist") {
        return Outcome::Refused(0);
    }
    let index =
        text.split_once("conflicting job modify index: ").and_then(|(_, index)| index.trim().parse().ok());
    // The error for a job that already exists has no index.
    index.map_or(Outcome::NotDone, Outcome::Refused)
}
