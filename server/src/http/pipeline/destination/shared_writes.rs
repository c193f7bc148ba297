//! Which requests write an object that all regions share.

use serde::Deserialize;

use crate::http::HttpApp;
use crate::http::pipeline::strangers;
use crate::http::routes::{Route, Verb};
use app::requests::message::Request;

/// Every write to these paths, and to those below them, is one.
const ALWAYS: [&str; 10] = [
    "/v1/acl/auth-method",
    "/v1/acl/binding-rule",
    "/v1/acl/bootstrap",
    "/v1/acl/policy",
    "/v1/acl/role",
    "/v1/namespace",
    "/v1/node/pool",
    "/v1/node/pools",
    "/v1/quota",
    "/v1/sentinel/policy",
];

/// The members of a body that say whether its token is global.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Asked {
    #[serde(rename = "AccessorID")]
    accessor_id: String,
    #[serde(rename = "SecretID")]
    secret_id: String,
    global: bool,
    auth_method_name: String,
}

impl Asked {
    fn uploads_local_token(&self) -> bool {
        !self.global && !self.secret_id.is_empty()
    }
}

pub(super) async fn is_one(app: &HttpApp, request: &Request, route: &Route) -> bool {
    // The handler decodes the body in the same way, so the two agree even on a key that stands twice.
    let asked = || api::json::from_slice::<Asked>(&request.body).unwrap_or_default();
    match route.row.path {
        _ if !matches!(route.row.verb, Verb::Put | Verb::Delete) => false,
        // It writes nothing, and is about the jobs of the region that is asked.
        "/v1/sentinel/policy/:policy/dry-run" => false,
        "/v1/acl/token/:token" => match is_global(app, route.args.last()).await {
            Some(global) => global,
            None => !(may_decode(app, request).await && asked().uploads_local_token()),
        },
        // Only the authoritative region can still know the caller, and it refuses one that it does not know.
        path if path.starts_with("/v1/acl/") && !may_decode(app, request).await => true,
        "/v1/acl/token" => match asked() {
            Asked { accessor_id, global, .. } if accessor_id.is_empty() => global,
            asked => is_global(app, &asked.accessor_id).await.unwrap_or(!asked.uploads_local_token()),
        },
        "/v1/acl/import" => {
            let asked = api::json::from_slice::<api::acl::ImportRequest>(&request.body).unwrap_or_default();
            asked.token.is_none_or(|token| token.global)
        }
        "/v1/acl/login" | "/v1/acl/oidc/auth-url" | "/v1/acl/oidc/complete-auth" => {
            let state = app.state();
            let method = state.acl().auth_methods.get(&asked().auth_method_name);
            method.is_some_and(|method| method.token_locality == "global")
        }
        path => ALWAYS.iter().any(|shared| {
            path.strip_prefix(shared).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        }),
    }
}

async fn may_decode(app: &HttpApp, request: &Request) -> bool {
    strangers::is_small(request)
        || strangers::may_decode(request, &app.access().requester(request.secret()).await)
}

/// `None` for a token that this region lacks, which may be a global one that has not arrived yet.
async fn is_global(app: &HttpApp, accessor_id: &str) -> Option<bool> {
    let is_global =
        || app.state().acl().tokens.get(&accessor_id.to_ascii_lowercase()).map(|token| token.global);
    if is_global().is_none() {
        // Without a leader, no local token could be changed either.
        let _ = app.raft.read_barrier().await;
    }
    is_global()
}
