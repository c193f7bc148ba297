//! Finds the namespace, the region and the idempotency token that a request means, from its query and its body.
//!
//! The result replaces the request's parameters where it enters an agent. So the audit log, the forwarding, the
//! permission and the handler all read the same values, and none of them reads these fields of a body.

use model::id::DEFAULT_NAMESPACE;

use super::body_names::BodyNames;
use crate::http::routes::{Route, Row, Verb};
use app::requests::error::ApiError;
use app::requests::message::Request;

/// The routes whose body may have the three fields beside its own. The other bodies are stored objects, or no JSON.
const WITH_FIELDS: [&str; 14] = [
    "/v1/job/",
    "/v1/deployment/",
    "/v1/evaluations",
    "/v1/allocation/",
    "/v1/node/:node/",
    "/v1/volume",
    "/v1/validate/job",
    "/v1/search",
    "/v1/client/allocation/",
    "/v1/client/metadata",
    "/v1/client/identity/renew",
    "/v1/acl/login",
    "/v1/acl/oidc/",
    "/v1/acl/token/onetime/exchange",
];

/// What a body says about its address. Each kind has its own precedence in Nomad.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// The query comes first.
    Action,
    /// A registration or a plan. Its `Region` comes before the query, and its job's namespace comes last.
    Job,
    /// Its `Namespace` comes before the query.
    Variable,
}

impl Kind {
    fn of(row: &Row) -> Option<Kind> {
        match (row.verb, row.path) {
            _ if carries_a_job(row) => Some(Kind::Job),
            (Verb::Put, path) if path.starts_with("/v1/var/") => Some(Kind::Variable),
            (Verb::Put | Verb::Delete, path) if !path.ends_with("/dispatch/payload") => {
                WITH_FIELDS.iter().any(|start| path.starts_with(start)).then_some(Kind::Action)
            }
            _ => None,
        }
    }
}

/// True for a registration and for a plan.
pub(super) fn carries_a_job(row: &Row) -> bool {
    row.verb == Verb::Put && ["/v1/jobs", "/v1/job/*job", "/v1/job/*job/plan"].contains(&row.path)
}

/// Leaves the query as it was sent, so each agent that the request passes comes to the same result.
///
/// # Errors
/// One of the fields is no text.
pub(crate) fn settle(request: &mut Request) -> Result<(), ApiError> {
    let route = (!request.body.is_empty()).then(|| Route::with_acls(&request.method, &request.path).ok());
    let Some(kind) = route.flatten().and_then(|route| Kind::of(route.row)) else { return Ok(()) };
    let body = BodyNames::of(&request.body);
    if let Some(field) = body.mistyped.filter(|_| kind == Kind::Action) {
        return Err(ApiError::BadRequest(format!("the field {field} of the body must be a string")));
    }
    let in_query = |name| request.param(name);
    let namespace = match kind {
        // Each of several volumes may have its own, and takes the request's otherwise.
        Kind::Action if body.volumes.0 == 1 && request.path.starts_with("/v1/volume") => {
            first([&body.volumes.1, in_query("namespace"), &body.namespace])
        }
        Kind::Action => first([in_query("namespace"), &body.namespace]),
        Kind::Job => first([in_query("namespace"), &body.namespace, &body.job.namespace, DEFAULT_NAMESPACE]),
        Kind::Variable => first([&body.namespace, in_query("namespace")]),
    };
    // The first server has put the region that it has chosen for a multiregion job into the query.
    let is_chosen = !body.job.regions.is_empty() && (request.hops > 0 || request.crossings() > 0);
    let region = match kind {
        Kind::Job if !is_chosen => first([&body.region, in_query("region")]),
        Kind::Job | Kind::Action => first([in_query("region"), &body.region]),
        Kind::Variable => None,
    };
    let token = first([in_query("idempotency_token"), &body.idempotency_token]);
    for (name, value) in [("namespace", namespace), ("region", region), ("idempotency_token", token)] {
        if let Some(value) = value {
            request.params.set(name, value);
        }
    }
    Ok(())
}

fn first<const N: usize>(candidates: [&str; N]) -> Option<String> {
    candidates.into_iter().find(|value| !value.is_empty()).map(str::to_owned)
}
