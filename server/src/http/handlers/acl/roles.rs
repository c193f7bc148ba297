//! Handlers for roles. A caller without a management token sees only its own.

use std::sync::Arc;

use api::acl::Role;
use model::acl::{Kind, Object};

use super::{Answered, not_empty};
use crate::http::HttpApp;
use app::requests::caller::{Identity, require};
use app::requests::error::ApiError;
use app::requests::message::Request;

const READER: &str = "a management token, or one with this role";
const NO_ID: &str = "missing ACL role ID";

pub(in crate::http) async fn list(app: &Arc<HttpApp>, request: &Request) -> Answered {
    if let Identity::Task { .. } = request.caller.identity {
        return Err(super::not_a_token());
    }
    super::list(app, request, |state, prefix| {
        let roles = state.acl().roles.starting_with(prefix).filter(|role| may_read(request, &role.id));
        roles.map(|role| Role::from(&**role)).collect::<Vec<_>>()
    })
    .await
}

pub(in crate::http) async fn read(app: &Arc<HttpApp>, request: &Request, id: &str) -> Answered {
    not_empty(id, NO_ID)?;
    require(may_read(request, id), READER)?;
    super::read(app, request, "role", |state| state.acl().get(Kind::Role, id)).await
}

pub(in crate::http) async fn read_by_name(app: &Arc<HttpApp>, request: &Request, name: &str) -> Answered {
    not_empty(name, "missing ACL role name")?;
    let find = |state: &state::State| {
        state.acl().role_named(name).filter(|role| may_read(request, &role.id)).cloned().map(Object::Role)
    };
    require(request.caller.rights.is_management() || find(&app.state()).is_some(), READER)?;
    super::read(app, request, "role", find).await
}

/// `id` is empty on the route that has none.
pub(in crate::http) async fn put(app: &HttpApp, request: &Request, id: &str) -> Answered {
    let body: Role = api::json::from_slice(&request.body)?;
    super::same(id, &body.id, "role ID")?;
    super::written(app, request, app.acls().put_role(body).await?)
}

pub(in crate::http) async fn delete(app: &HttpApp, _: &Request, id: &str) -> Answered {
    not_empty(id, NO_ID)?;
    super::delete(app, Kind::Role, id, ApiError::Refused("ACL role not found".to_owned())).await
}

fn may_read(Request { caller, .. }: &Request, id: &str) -> bool {
    caller.rights.is_management()
        || caller.token().is_some_and(|token| token.role_ids.iter().any(|role_id| role_id == id))
}
