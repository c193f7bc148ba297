//! The `request` object of an audit line. Of a body it takes only a job's id, and what an intention says.

use api::jobs::RegisterRequest;
use serde_json::{Value, json};
use state::State;

use super::mask;
use crate::http::handlers::consul::audited_intentions;
use crate::http::path_parameter;
use crate::http::pipeline::body_names::BodyNames;
use crate::http::pipeline::strangers;
use app::access::Requester;
use app::requests::message::{Origin, Request};

/// `path` is the request's, decoded.
pub(super) fn describe(
    request: &Request,
    sender: &Requester,
    path: &str,
    origin: Origin,
    state: Option<&State>,
) -> Value {
    let user_agent = request.headers.get("user-agent").map(|value| String::from_utf8_lossy(value.as_bytes()));
    let (namespace, job) = job_of(request, sender, path, state).unzip();
    let namespace = namespace.filter(|name| !name.is_empty());
    let mut event = json!({
        "operation": request.method.as_str(),
        "endpoint": mask::target(request),
        "namespace": { "id": namespace.as_deref().or(request.namespace()).unwrap_or("default") },
        "request_meta": { "user_agent": user_agent.unwrap_or_default() },
    });
    match origin {
        Origin::Direct { remote, local } => {
            event["request_meta"]["remote_address"] = json!(remote);
            event["node_meta"]["ip"] = json!(local);
        }
        Origin::ClientAgent(ip) => {
            event["request_meta"]["remote_address"] = json!(ip);
            event["request_meta"]["forwarded"] = true.into();
        }
    }
    if !request.param("region").is_empty() {
        event["region"]["id"] = request.param("region").into();
    }
    if let Some(job) = job {
        event["job"]["id"] = job.into();
    }
    if strangers::may_decode(request, sender)
        && let Some(intentions) = audited_intentions(request, path, state)
    {
        event["intentions"] = intentions;
    }
    if path.starts_with("/v1/client/allocation/") && path.ends_with("/exec") {
        let command: Vec<String> =
            api::json::from_slice(request.param("command").as_bytes()).unwrap_or_default();
        event["exec"] =
            json!({ "task": request.param("task"), "command": command, "action": request.param("action") });
    }
    event
}

/// The namespace and id of the job that a request is about. The namespace is empty if the request names it.
fn job_of(
    request: &Request,
    sender: &Requester,
    path: &str,
    state: Option<&State>,
) -> Option<(String, String)> {
    let parameter = path_parameter(request);
    let parameter = parameter.as_ref().map(|(name, value)| (*name, value.as_str()));
    let of = |namespace: &String, job: &String| (namespace.clone(), job.clone());
    let in_body = || match strangers::may_decode(request, sender) {
        // Only the handler's own decoder agrees with it on a key that stands twice.
        true => api::json::from_slice::<RegisterRequest>(&request.body).ok()?.job?.id,
        false => Some(BodyNames::of(&request.body).job.id).filter(|id| !id.is_empty()),
    };
    match parameter {
        Some(("job", id)) => Some((String::new(), id.to_owned())),
        Some(("alloc", id)) => {
            state?.alloc(id.parse().ok()?).map(|found| of(&found.namespace, &found.job_id))
        }
        Some(("eval", id)) => state?.eval(id.parse().ok()?).map(|found| of(&found.namespace, &found.job_id)),
        Some(("deployment", id)) => {
            state?.deployment(id.parse().ok()?).map(|found| of(&found.namespace, &found.job_id))
        }
        _ if path == "/v1/jobs" => Some((String::new(), in_body()?)),
        _ => None,
    }
}
