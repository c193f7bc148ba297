//! What the handlers under `/v1/acl` share. They run only with ACLs on: see `Route::without_acls`.

pub(crate) mod auth_methods;
pub(crate) mod policies;
pub(crate) mod roles;
pub(crate) mod tokens;

use std::sync::Arc;

use model::acl::{Kind, Object};
use serde::Serialize;
use serde_json::Value;
use state::{Answer, State, Table};

use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::json;
use app::operations::Operated;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

type Answered = Result<Response, ApiError>;

/// An object as the API shows it to a caller who may read it.
#[derive(Serialize)]
#[serde(untagged)]
enum Shown {
    /// With its secret. A `Value` would sort the fields, which Nomad does not do for tokens.
    Token(Box<api::acl::Token>),
    Other(Value),
}

fn shown(app: &HttpApp, state: &State, object: &Object) -> Shown {
    match object {
        Object::Token(token) => Shown::Token(app.acls().reveal_token(state, token).into()),
        _ => Shown::Other(event(object).map(|(_, value)| value).unwrap_or_default()),
    }
}

/// The topic of an object's events, and the object without any secret.
pub(crate) fn event(object: &Object) -> Option<(&'static str, Value)> {
    Some(match object {
        Object::Policy(policy) => ("ACLPolicy", json(policies::shown(policy))),
        Object::Token(token) => {
            let roles =
                token.role_ids.iter().map(|id| api::acl::RoleLink { id: id.clone(), name: String::new() });
            ("ACLToken", json(api::acl::Token::new(token, roles.collect())))
        }
        Object::Role(role) => ("ACLRole", json(api::acl::Role::from(&**role))),
        Object::AuthMethod(method) => ("ACLAuthMethod", json(api::acl::AuthMethod::from(&**method))),
        Object::BindingRule(rule) => ("ACLBindingRule", json(api::acl::BindingRule::from(&**rule))),
        Object::OneTimeToken(_) => return None,
    })
}

pub(in crate::http) async fn import(app: &HttpApp, request: &Request) -> Answered {
    written(app, request, app.acls().import(api::json::from_slice(&request.body)?).await?)
}

/// Answers with the object that `find` returns, or with `ACL <noun> not found`.
async fn read(
    app: &Arc<HttpApp>,
    request: &Request,
    noun: &str,
    find: impl Fn(&State) -> Option<Object>,
) -> Answered {
    blocking::read(app, request, &[Table::Acl], |state, _| match find(state) {
        // It shows the names of its roles.
        Some(Object::Token(token)) if !token.role_ids.is_empty() => {
            Found::new(shown(app, state, &Object::Token(token)))
        }
        Some(mut object) => {
            Found::new(shown(app, state, &object)).unchanged_since(object.written_mut().modify_index)
        }
        None => Found::missing(&format!("ACL {noun} not found")),
    })
    .await
}

/// Answers with what `find` returns for the request's prefix. As in Nomad, only tokens have filters and pages.
async fn list<T: Serialize>(
    app: &Arc<HttpApp>,
    request: &Request,
    find: impl Fn(&State, &str) -> T,
) -> Answered {
    blocking::read(app, request, &[Table::Acl], |state, options| Found::new(find(state, &options.prefix)))
        .await
}

/// Answers with the object that was written.
fn written(app: &HttpApp, request: &Request, done: Operated) -> Answered {
    let Answer::Acl(object) = done.answer else {
        return Err(ApiError::Internal("unexpected outcome of an ACL write".into()));
    };
    Ok(request.respond(&shown(app, &app.state(), &object)).with_header("x-nomad-index", done.index))
}

async fn delete(app: &HttpApp, kind: Kind, id: &str, unknown: ApiError) -> Answered {
    let (index, existed) = app.acls().delete_acl(kind, id).await?;
    if existed { Ok(Response::written(index)) } else { Err(unknown) }
}

fn not_empty(id: &str, fault: &str) -> Result<(), ApiError> {
    if id.is_empty() { Err(ApiError::BadRequest(fault.to_owned())) } else { Ok(()) }
}

/// Checks that the body names the object in the path, if the path names one.
fn same(in_path: &str, in_body: &str, what: &str) -> Result<(), ApiError> {
    if in_path.is_empty() || in_path == in_body {
        return Ok(());
    }
    Err(ApiError::BadRequest(format!("ACL {what} does not match request path")))
}

/// Nomad's answer to a workload identity on a route that takes only tokens.
fn not_a_token() -> ApiError {
    ApiError::Refused("acl token lookup failed: index error: UUID must be 36 characters".to_owned())
}
