//! What the audit log says about a request that changes intentions.

use catalog::intentions::{ENTRY_KIND, bare};
use http::Method;
use serde_json::{Value, json};
use state::State;

use super::written::Written;
use app::requests::message::Request;

/// More than the servers accept in one request.
const LISTED_MAX: usize = 2_000;

/// The names of each intention, with the action that it is to get. Only servers have a `state`, which shows those that
/// a request deletes without naming them.
pub(crate) fn intentions(request: &Request, path: &str, state: Option<&State>) -> Option<Value> {
    let path = path.strip_prefix("/v1/consul/v1/").filter(|_| request.method != Method::GET)?;
    let deletes = request.method == Method::DELETE;
    let body: Value = if deletes { Value::Null } else { api::json::from_slice(&request.body).ok()? };
    let body = Written(&body);
    let action = if deletes { "delete" } else { body.text("Action") };
    let in_body =
        Vec::from_iter((!deletes).then(|| [body.text("SourceName"), body.text("DestinationName"), action]));
    let stored_to = |name| Vec::from_iter(state.into_iter().flat_map(|state| state.intentions_to(name)));
    let (mut changes, replaced) = match path.splitn(3, '/').collect::<Vec<_>>()[..] {
        ["config"] => {
            let sources = body.field("Sources").as_array()?.iter().take(LISTED_MAX).map(Written);
            let name = body.text("Name");
            (
                sources.map(|source| [source.text("Name"), name, source.text("Action")]).collect(),
                stored_to(name),
            )
        }
        ["config", ENTRY_KIND, name] => (Vec::new(), stored_to(name)),
        ["connect", "intentions"] => (in_body, Vec::new()),
        ["connect", "intentions", "exact"] => {
            (vec![[request.param("source"), request.param("destination"), action]], Vec::new())
        }
        ["connect", "intentions", id] => {
            (in_body, Vec::from_iter(state.and_then(|state| state.intentions().find(|old| old.id == id))))
        }
        _ => return None,
    };
    changes.iter_mut().for_each(|change| *change = change.map(bare));
    for old in replaced {
        if !changes.iter().any(|[source, destination, _]| {
            *source == old.source.name && *destination == old.destination.name
        }) {
            changes.push([&old.source.name, &old.destination.name, "delete"]);
        }
    }
    let shown = changes.into_iter().map(|change| change.map(|text| format!("{text:.256}")));
    Some(shown.map(|[source, destination, action]| json!({"source": source, "destination": destination, "action": action})).collect())
}
