//! Asks a node to create, register or delete a host volume, and waits until the node's registration shows the change.

use std::sync::Arc;
use std::time::Duration;

use acl::{Capability, Right, Scope};
use api::volumes::{HostVolumeDeleted, HostVolumeRequest, HostVolumeWritten};
use http::{Method, StatusCode};
use model::job::warnings::warnings_text;
use model::node::DynamicVolume;
use model::node::volume::{MKDIR, RECLAIMED};
use state::{State, Table};
use tokio::time::Instant;

use super::{definition, find, users};
use crate::http::HttpApp;
use crate::http::handlers::client;
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

/// How long to wait for the node to re-register.
const REGISTERED_LIMIT: Duration = Duration::from_secs(15);

pub(crate) async fn create(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let (mut volume, policy_override) = asked(request, Capability::HostVolumeCreate)?;
    if volume.plugin_id.is_empty() {
        MKDIR.clone_into(&mut volume.plugin_id);
    }
    put(app, request, volume, policy_override).await
}

pub(crate) async fn register(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let (volume, policy_override) = asked(request, Capability::HostVolumeRegister)?;
    for (value, name) in [(&volume.node_id, "node ID"), (&volume.host_path, "host path")] {
        if value.is_empty() {
            return Err(ApiError::Refused(format!("cannot register volume: {name} is required")));
        }
    }
    put(app, request, DynamicVolume { plugin_id: String::new(), ..volume }, policy_override).await
}

pub(crate) async fn delete(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let state = app.state();
    let found = find(&state, namespace_or_default(request.namespace()), id)
        .filter(|(_, volume)| request.allows(&volume.namespace));
    let (node, volume) = found.ok_or_else(|| ApiError::Unknown(format!("no such volume: {id}")))?;
    let allocs: Vec<String> = users(&state, node, volume).map(|alloc| alloc.id.text()).collect();
    if !allocs.is_empty() {
        return Err(ApiError::Refused(format!("volume {id} in use by allocations: [{}]", allocs.join(" "))));
    }
    if node.is_unreachable() {
        return Err(ApiError::Refused(format!(
            "the node of volume {id} is down; if it is gone for good, PUT /v1/node/{}/purge forgets its volumes",
            node.id
        )));
    }
    let answer = ask(app, request, Method::DELETE, &format!("/v1/client/volume/{id}"), volume).await?;
    if answer.status != StatusCode::OK {
        return Ok(answer);
    }
    app.operate_each(state.release_of_files_on(node, Some(&volume.name))).await?;
    let index = registered(app, |state| find(state, "*", id).is_none().then(|| state.index())).await?;
    Ok(request.respond(&HostVolumeDeleted { index }).with_header("x-nomad-index", index))
}

/// Has a reinstalled machine offer the volumes of its `former` node, with their ids. Returns the agent's answer if it
/// refuses one. A second call goes on where the first has ended.
pub(crate) async fn pass_on(
    app: &Arc<HttpApp>,
    request: &Request,
    former: &model::Node,
    node: &model::Node,
) -> Result<Option<Response>, ApiError> {
    for volume in former.dynamic_volumes.values() {
        request.caller.require(Right::In(&volume.namespace, &[Capability::HostVolumeRegister]))?;
    }
    for volume in former.dynamic_volumes.values() {
        let volume = DynamicVolume { node_id: node.id.text(), ..volume.clone() };
        let answer = ask(
            app,
            request,
            Method::PUT,
            "/v1/client/volume",
            &DynamicVolume { state: RECLAIMED.to_owned(), ..volume.clone() },
        )
        .await?;
        if answer.status != StatusCode::OK {
            return Ok(Some(answer));
        }
        registered(app, |state| state.node(node.id)?.host_volumes.get(&volume.name).map(drop)).await?;
    }
    Ok(None)
}

/// The volume in the body, and whether the body overrides policies.
fn asked(request: &Request, needed: Capability) -> Result<(DynamicVolume, bool), ApiError> {
    let body: HostVolumeRequest = api::json::from_slice(&request.body)?;
    let mut volume = body.volume.ok_or_else(|| ApiError::Refused("missing volume definition".into()))?;
    if volume.namespace.is_empty() {
        namespace_or_default(request.namespace()).clone_into(&mut volume.namespace);
    }
    request.caller.require(Right::In(&volume.namespace, &[needed]))?;
    request.caller.may_override(&volume.namespace, body.policy_override)?;
    Ok((volume, body.policy_override))
}

async fn put(
    app: &Arc<HttpApp>,
    request: &Request,
    volume: DynamicVolume,
    policy_override: bool,
) -> Result<Response, ApiError> {
    let mut volume = definition::complete(&app.state(), volume).map_err(ApiError::Refused)?;
    // Its job needs no permission to mount it, and only `mkdir` is sure to make an empty directory.
    if !volume.job_id.is_empty() && volume.plugin_id != MKDIR {
        request.caller.require(Right::Named(Scope::HostVolume, &volume.name, Capability::MountReadwrite))?;
    }
    app.state().check_quota_of_volume(&volume).map_err(ApiError::Refused)?;
    let warnings =
        warnings_text(&app.policies().judge_volume(&request.caller, &volume, policy_override).await?);
    // An index before the node's registration: Nomad's command line waits for a change after this one.
    let (index, now_ns) = (app.state().index(), app.clock.now_ns());
    volume.state.clear();
    (volume.modify_index, volume.modify_time_ns) = (index, now_ns);
    if volume.id.is_empty() {
        // The newest of a job's volumes counts, and this one is still empty.
        let present = app.state().own_volume_claim(&volume.name).map(|(_, claim)| claim.own_since_ns - 1);
        let create_time_ns = present.filter(|_| !volume.job_id.is_empty()).unwrap_or(now_ns);
        (volume.id, volume.create_index, volume.create_time_ns) = (app.mint.id(), index, create_time_ns);
    }
    let answer = ask(app, request, Method::PUT, "/v1/client/volume", &volume).await?;
    if answer.status != StatusCode::OK {
        return Ok(answer);
    }
    let volume = registered(app, |state| {
        let (node, found) = find(state, "*", &volume.id)?;
        (found.modify_index >= index).then(|| found.on(node))
    })
    .await?;
    let answer = HostVolumeWritten { index, volume, warnings };
    Ok(request.respond(&answer).with_header("x-nomad-index", index))
}

async fn ask(
    app: &Arc<HttpApp>,
    cause: &Request,
    method: Method,
    path: &str,
    volume: &DynamicVolume,
) -> Result<Response, ApiError> {
    let body = serde_json::to_vec(volume).map_err(|error| ApiError::Internal(error.to_string()))?;
    let target = format!("{path}?node_id={}", volume.node_id);
    client::as_server(app, cause, method, &target, body).await
}

async fn registered<T>(app: &HttpApp, look: impl Fn(&State) -> Option<T>) -> Result<T, ApiError> {
    let deadline = Instant::now() + REGISTERED_LIMIT;
    while Instant::now() < deadline {
        let state = app.state();
        if let Some(found) = look(&state) {
            return Ok(found);
        }
        app.tables.changed(&[Table::Nodes], state.table_index(Table::Nodes), deadline).await;
    }
    Err(ApiError::OutcomeUnknown(
        "the node has changed the volume and has not registered that yet".to_owned(),
    ))
}
