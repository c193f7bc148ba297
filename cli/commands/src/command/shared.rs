//! Code that commands of several groups use: decoding responses, `-json` and `-t` output, usage errors.

pub(super) mod alloc_target;
pub(super) mod connection_advice;
pub(super) mod exec;
pub(super) mod hint;
pub mod job_file;
pub(super) mod keys;
pub(super) mod multiregion;
pub(super) mod passthrough;
pub mod spec;
pub(super) mod tail;

use crate::args::{self, Format, General, Watch};
use crate::console::{Console, Failure, client};
use crate::http::{ApiClient, Meta, Whole};
use crate::{monitor, output};
use api::agent::AgentSelf;
use model::shell::Suggestion;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Decodes a response into an API type. `error_prefix` is the error prefix.
pub(super) fn decode<T: DeserializeOwned>(error_prefix: &str, value: &Value) -> Result<T, Failure> {
    api::json::from_value(value)
        .map_err(|e| Failure::new(format!("{error_prefix}: decoding the response: {e}")))
}

/// A usage error followed by a pointer to the command's help.
pub(super) fn usage_error(path: &str, sentence: &str) -> Failure {
    Failure::new(format!("{sentence}\n{}", args::help_pointer(path)))
}

/// A client for a job. The job's region and namespace override flags and environment.
pub(super) fn job_client(general: &General, job: &Value) -> Result<ApiClient, Failure> {
    let mut general = general.clone();
    if let Some(namespace) = job_file::field(job, "Namespace") {
        general.namespace = Some(namespace.to_owned());
    }
    if let Some(region) = job_file::field(job, "Region").filter(|region| *region != "global") {
        general.region = Some(region.to_owned());
    }
    client(&general)
}

/// Monitors an evaluation or, with `-detach`, prints `before` and its ID.
pub(super) async fn monitor_or_detach(
    client: &ApiClient,
    console: Console,
    id: &str,
    warnings: &str,
    how: Watch,
    before: &str,
) -> Result<u8, Failure> {
    job_warnings(warnings).into_iter().for_each(|text| console.line(text));
    if how.detach || id.is_empty() {
        console.text(before);
        if !id.is_empty() {
            console.line(format!("Evaluation ID: {id}"));
        }
        return Ok(0);
    }
    monitor::evaluation(client, console, id, how.verbose).await
}

/// The warnings of an answer that has made a version of a job. They say so if the version waits.
pub(super) fn job_warnings(warnings: &str) -> Option<String> {
    (!warnings.is_empty()).then(|| format!("Job Warnings:\n{}\n", crate::output::listed(warnings)))
}

/// Prints [`job_warnings`] as a yellow paragraph.
pub(super) fn print_job_warnings(console: Console, warnings: &str) {
    if let Some(text) = job_warnings(warnings) {
        let paragraph = text.strip_suffix('\n').unwrap_or(&text);
        console.line(format!("{}\n", console.paint().sentence(crate::output::Color::Yellow, paragraph)));
    }
}

/// What the agent that is asked says about itself.
pub(super) async fn agent_self(client: &ApiClient) -> Result<Whole<AgentSelf>, Failure> {
    let answer = client.get("/v1/agent/self", &[]).await;
    answer.map(|(agent, _)| agent).map_err(|e| Failure::because("Error querying agent info", &e))
}

/// A machine-readable output format.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Raw {
    Json,
    Template(String),
}

/// `-json` or `-t`, if one of them was given.
pub fn raw(format: &Format) -> Result<Option<Raw>, Failure> {
    match (format.json, format.t.as_deref().filter(|text| !text.is_empty())) {
        (true, Some(_)) => Err(Failure::new("Both json and template formatting are not allowed")),
        (false, Some(text)) => Ok(Some(Raw::Template(text.to_owned()))),
        (true, None) => Ok(Some(Raw::Json)),
        (false, None) => Ok(None),
    }
}

/// Prints the command for the next page, if there is one.
pub(super) fn print_page(console: Console, command: Suggestion, meta: &Meta) {
    if !meta.next_token.is_empty() {
        console.line(format!(
            "\nResults have been paginated. To get the next page run:\n\n{}",
            command.flag("-page-token", &meta.next_token)
        ));
    }
}

/// Print a value as JSON or through a template.
pub fn print_raw<T: Serialize>(console: Console, raw: &Raw, value: &T) -> Result<u8, Failure> {
    print_typed(console, raw, value, "")
}

/// Like `print_raw`. `name` is the value's Go type in Nomad, which template errors mention.
pub(super) fn print_typed<T: Serialize>(
    console: Console,
    raw: &Raw,
    value: &T,
    name: &str,
) -> Result<u8, Failure> {
    let failed = |why: String| Failure::new(format!("Error formatting the data: {why}"));
    let mut data = serde_json::to_value(value).map_err(|e| failed(e.to_string()))?;
    output::complete(&mut data);
    let text = match raw {
        Raw::Json => output::pretty(&data).map_err(|e| failed(e.to_string()))?,
        Raw::Template(template) => {
            output::render(template, &data, name).map_err(|e| failed(e.to_string()))?
        }
    };
    console.raw_line(text);
    Ok(0)
}

pub fn now_ns() -> i64 {
    runtime::Clock::system().now_ns()
}

/// Parses an unsigned flag value, with Go's error text.
pub(super) fn parse_index(name: &str, text: &str) -> Result<u64, Failure> {
    gotext::strconv::parse_uint(text)
        .map_err(|why| Failure::new(format!("Error parsing {name} value {text:?}: {why}")))
}
