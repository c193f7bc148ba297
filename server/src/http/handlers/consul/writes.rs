//! The requests of Consul's API that are not GET: intentions in their three forms, `authorize`, and a rotation.

use std::sync::Arc;

use acl::Right;
use catalog::intentions::{ENTRY_KIND, bare, other_entry, verdict};
use http::Method;
use model::mesh::{Intention, NOT_IN_FORCE, service_of};
use serde_json::{Value, json};
use state::State;

use super::written::Written;
use crate::http::{HttpApp, blocking};
use app::requests::caller::require;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};
use app::services::mesh::intentions::Change;

pub(crate) async fn write(app: &Arc<HttpApp>, request: &Request, path: &str) -> Result<Response, ApiError> {
    if !super::is_of_mesh(path) {
        return Err(ApiError::MethodNotAllowed);
    }
    if !super::is_of_stored_intentions(path) {
        app.mesh().require_own()?;
    }
    let deletes = request.method == Method::DELETE;
    let body: Value =
        if deletes || request.body.is_empty() { Value::Null } else { api::json::from_slice(&request.body)? };
    let mut answer = json!(true);
    match path {
        "agent/connect/authorize" if !deletes => answer = authorize(app, request, Written(&body)).await?,
        "connect/ca/rotate" if !deletes => {
            request.caller.require(Right::Management)?;
            answer = json!({"ActiveRootID": app.mesh().rotate(request.params.flag("distrust")?).await?});
        }
        _ => {
            let asked = Asked { app, request, body: (!deletes).then_some(Written(&body)) };
            app.mesh().change_intentions(request, |state| asked.change(state, path, &mut answer)).await?;
        }
    }
    let response = request.respond(&answer);
    Ok(if app.mesh().is_consuls() {
        response.with_header("warning", format!("299 - \"{NOT_IN_FORCE}\""))
    } else {
        response
    })
}

async fn authorize(app: &HttpApp, request: &Request, body: Written<'_>) -> Result<Value, ApiError> {
    blocking::barrier(app).await?;
    let (state, target) = (app.state(), body.text("Target"));
    require(
        super::own_services(&state, request).is_some_and(|own| own.contains(&target))
            || super::reads_intentions(&request.caller.rights, state.mesh_owner(target).unwrap_or("*")),
        "read-job where the target runs",
    )?;
    let source =
        state.mesh_authority().and_then(|own| service_of(body.text("ClientCertURI"), &own.trust_domain));
    let Some(source) = source.filter(|_| !target.is_empty()) else {
        return Err(ApiError::BadRequest(
            "Target must be set, and ClientCertURI must name a service of this mesh".to_owned(),
        ));
    };
    let (allowed, reason) = verdict(&state, source, target);
    Ok(json!({"Authorized": allowed, "Reason": reason}))
}

struct Asked<'a> {
    app: &'a HttpApp,
    request: &'a Request,
    /// `None` for a deletion.
    body: Option<Written<'a>>,
}

impl Asked<'_> {
    fn change(&self, state: &State, path: &str, answer: &mut Value) -> Result<Change, ApiError> {
        let in_body =
            ["SourceName", "DestinationName"].map(|name| self.body.map_or("", |body| body.text(name)));
        let (names, old) = match (&path.splitn(3, '/').collect::<Vec<_>>()[..], self.body) {
            (["config"], Some(body)) => {
                return self.entry(state, [body.text("Kind"), body.text("Name")], answer);
            }
            (["config", kind, name], None) => return self.entry(state, [kind, name], answer),
            (["connect", "intentions"], Some(_)) => (in_body, None),
            (["connect", "intentions", "exact"], _) => {
                let names = ["source", "destination"].map(|name| bare(self.request.param(name)));
                (names, state.intention(names[0], names[1]))
            }
            (["connect", "intentions", id], _) => {
                let found = state.intentions().find(|one| one.id == *id);
                (in_body, Some(found.ok_or_else(|| ApiError::NotFound("Intention not found".to_owned()))?))
            }
            _ => return Err(ApiError::MethodNotAllowed),
        };
        let new = self.body.map(|body| body.intention(names, &self.or_new(old))).transpose()?;
        if let Some(new) = new.as_ref().filter(|_| !path.ends_with("/exact")) {
            *answer = json!({"ID": new.id});
        }
        Ok(Change { remove: Vec::from_iter(old.cloned()), put: Vec::from_iter(new) })
    }

    /// Replaces all intentions of a destination.
    fn entry(&self, state: &State, [kind, name]: [&str; 2], answer: &mut Value) -> Result<Change, ApiError> {
        if kind != ENTRY_KIND {
            return Err(ApiError::BadRequest(other_entry(kind)));
        }
        let mut change = Change { remove: state.intentions_to(name).cloned().collect(), put: Vec::new() };
        let index = change.remove.iter().map(|one| one.modify_index).max().unwrap_or(0);
        if self.request.params.get("cas").is_some_and(|cas| cas.parse() != Ok(index)) {
            *answer = json!(false);
            return Ok(Change::default());
        }
        if let Some(body) = self.body {
            body.refuse_unbuilt()?;
            let sources = body.field("Sources").as_array().filter(|sources| !sources.is_empty());
            for source in
                sources.ok_or_else(|| ApiError::BadRequest("At least one source is required".to_owned()))?
            {
                let from = Written(source).text("Name");
                change.put.push(
                    Written(source).intention([from, name], &self.or_new(state.intention(from, name)))?,
                );
            }
        }
        Ok(change)
    }

    fn or_new(&self, old: Option<&Arc<Intention>>) -> Arc<Intention> {
        old.cloned().unwrap_or_else(|| Arc::new(Intention { id: self.app.mint.id(), ..Intention::default() }))
    }
}
