//! What a job, a caller or a wrong configuration must not be able to do.

mod admission;
mod answers;
mod delegation;
mod encodings;
mod identities;
mod limits;
mod machine_files;
mod nomads_directories;
mod own_files;
mod secret_plugins;
mod suggestions;
mod task_socket;
mod text;
mod versions;

use serde_json::Value;

use crate::setups::agent::Agent;

/// Sends a PUT and returns the status and the body.
fn put(agent: &Agent, path: &str, body: &Value) -> (u16, String) {
    let request = ureq::put(format!("{}{path}", agent.address)).config().http_status_as_error(false).build();
    let mut response = request.send(body.to_string()).unwrap();
    (response.status().as_u16(), response.body_mut().read_to_string().unwrap())
}

#[track_caller]
fn accepted(agent: &Agent, path: &str, body: &Value) -> String {
    let (status, text) = put(agent, path, body);
    assert_eq!(status, 200, "{path}: {text}");
    text
}

#[track_caller]
fn refused(agent: &Agent, path: &str, body: &Value, why: &str) {
    let (status, text) = put(agent, path, body);
    assert!(status >= 400 && text.contains(why), "{path}: {status} {text:.500}");
}

/// The request that registers a job with one `raw_exec` task.
fn job(id: &str, kind: &str, script: &str) -> Value {
    let mut job: Value = serde_json::from_str(&crate::setups::agent::job("", kind, script, "")).unwrap();
    (job["Job"]["ID"], job["Job"]["Name"]) = (id.into(), id.into());
    job
}
