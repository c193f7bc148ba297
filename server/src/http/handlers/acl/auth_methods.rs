//! Handlers for auth methods, their binding rules and the logins that use them.

use std::sync::Arc;

use api::acl::{AuthMethod, AuthMethodStub, AuthUrl, BindingRule, BindingRuleStub};
use api::json::from_slice;
use model::acl::Kind;

use super::{Answered, not_empty, same, written};
use crate::http::HttpApp;
use app::operations::Operated;
use app::requests::error::ApiError;
use app::requests::message::Request;

const NO_NAME: &str = "missing ACL auth-method name";
const NO_RULE_ID: &str = "missing ACL binding rule ID";

pub(in crate::http) async fn list(app: &Arc<HttpApp>, request: &Request) -> Answered {
    super::list(app, request, |state, prefix| {
        Vec::from_iter(
            state.acl().auth_methods.starting_with(prefix).map(|method| AuthMethodStub::from(&**method)),
        )
    })
    .await
}

pub(in crate::http) async fn read(app: &Arc<HttpApp>, request: &Request, name: &str) -> Answered {
    not_empty(name, NO_NAME)?;
    super::read(app, request, "auth-method", |state| state.acl().get(Kind::AuthMethod, name)).await
}

/// `name` is empty on the route that has none.
pub(in crate::http) async fn put(app: &HttpApp, request: &Request, name: &str) -> Answered {
    let body: AuthMethod = from_slice(&request.body)?;
    same(name, &body.name, "auth-method name")?;
    written(app, request, app.acls().put_auth_method(body).await?)
}

pub(in crate::http) async fn delete(app: &HttpApp, _: &Request, name: &str) -> Answered {
    not_empty(name, NO_NAME)?;
    super::delete(app, Kind::AuthMethod, name, ApiError::Refused("ACL auth method not found".to_owned()))
        .await
}

pub(in crate::http) async fn list_rules(app: &Arc<HttpApp>, request: &Request) -> Answered {
    super::list(app, request, |state, prefix| {
        Vec::from_iter(
            state.acl().binding_rules.starting_with(prefix).map(|rule| BindingRuleStub::from(&**rule)),
        )
    })
    .await
}

pub(in crate::http) async fn read_rule(app: &Arc<HttpApp>, request: &Request, id: &str) -> Answered {
    not_empty(id, NO_RULE_ID)?;
    super::read(app, request, "binding rule", |state| state.acl().get(Kind::BindingRule, id)).await
}

/// `id` is empty on the route that has none.
pub(in crate::http) async fn put_rule(app: &HttpApp, request: &Request, id: &str) -> Answered {
    let mut body: BindingRule = from_slice(&request.body)?;
    if body.id.is_empty() {
        id.clone_into(&mut body.id);
    }
    same(id, &body.id, "binding rule ID")?;
    written(app, request, app.acls().put_binding_rule(body).await?)
}

pub(in crate::http) async fn delete_rule(app: &HttpApp, _: &Request, id: &str) -> Answered {
    not_empty(id, NO_RULE_ID)?;
    super::delete(app, Kind::BindingRule, id, ApiError::Refused("ACL binding rule not found".to_owned()))
        .await
}

/// Nomad reports no index for a login.
pub(in crate::http) async fn login(app: &HttpApp, request: &Request) -> Answered {
    written(app, request, Operated { index: 0, ..app.logins().login(&from_slice(&request.body)?).await? })
}

pub(in crate::http) async fn auth_url(app: &HttpApp, request: &Request) -> Answered {
    let auth_url = app.logins().oidc_auth_url(&from_slice(&request.body)?).await?;
    Ok(request.respond(&AuthUrl { auth_url }))
}

pub(in crate::http) async fn complete_auth(app: &HttpApp, request: &Request) -> Answered {
    written(app, request, app.logins().oidc_complete_auth(&from_slice(&request.body)?).await?)
}
