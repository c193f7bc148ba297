//! Handlers for `/v1/agent/servers`, `/v1/agent/reload`, `/v1/agent/join` and `/v1/agent/force-leave`.

use std::sync::Arc;

use api::agent::Joined;
use http::StatusCode;
use model::region::Departure;
use sorting::SliceOrder;

use super::system;
use crate::HttpOptions;
use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// Lists the servers known to this agent's client. Fails if the agent runs no client.
pub(crate) async fn servers(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    if app.options.local_agent.is_none() {
        return Ok(Response::text(StatusCode::NOT_IMPLEMENTED, "Invalid method"));
    }
    let mut addresses: Vec<_> = app.raft.members().into_iter().map(|member| member.rpc_addr).collect();
    addresses.order();
    Ok(request.respond(&addresses))
}

/// The list cannot be set, because a client learns it from the servers.
pub(crate) async fn set_servers(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    if app.options.local_agent.is_none() {
        return Ok(Response::text(StatusCode::NOT_IMPLEMENTED, "Invalid method"));
    }
    if request.params.get("address").unwrap_or_default().is_empty() {
        return Err(ApiError::BadRequest("missing server address".into()));
    }
    Err(ApiError::NotImplemented("setting the servers of a running client".to_owned()))
}

pub(crate) async fn reload(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    reload_this_agent(&app.http_options, request).await
}

/// Waits until the process has reloaded. The caller has checked the token.
pub(crate) async fn reload_this_agent(
    options: &HttpOptions,
    request: &Request,
) -> Result<Response, ApiError> {
    if !request.params.flag("check_token")? {
        let reloads =
            options.reloads.as_ref().ok_or(ApiError::Unsupported("this agent has no files to reload"))?;
        let (reply, outcome) = tokio::sync::oneshot::channel();
        // A request that is not taken is dropped, which ends the wait below.
        drop(reloads.send(reply).await);
        let outcome = outcome.await.unwrap_or_else(|_| Err("the agent is shutting down".to_owned()));
        outcome.map_err(|why| ApiError::Internal(format!("reload failed: {why}")))?;
    }
    Ok(Response::empty(StatusCode::OK))
}

/// Joins this server to others. The status is 200 even if joining fails.
pub(crate) async fn join(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let addresses: Vec<String> = values(request, "address");
    if addresses.is_empty() {
        return Err(ApiError::BadRequest("missing address to join".into()));
    }
    let answers =
        futures::future::join_all(addresses.iter().map(|address| app.regions().join(address))).await;
    let failed = addresses
        .iter()
        .zip(answers)
        .filter_map(|(address, answer)| Some(format!("Failed to join {address}: {}", answer.err()?)));
    let failed: Vec<String> = failed.collect();
    let joined = addresses.len() - failed.len();
    // One server that answers is enough: it knows the others.
    let error = if joined == 0 { failed.join("; ") } else { String::new() };
    let answer = Joined { error, num_joined: joined as u64 };
    Ok(request.respond(&answer))
}

/// Removes a permanently failed server from the cluster. An unknown name is not an error.
pub(crate) async fn force_leave(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let name = request.params.get("node").unwrap_or_default();
    if name.is_empty() {
        return Err(ApiError::BadRequest("missing node to force leave".into()));
    }
    let members = app.raft.members();
    let named =
        |member: &&raft::Member| member.name == name || format!("{}.{}", member.name, member.region) == name;
    let Some(member) = members.iter().find(named) else { return force_out_abroad(app, request, name).await };
    // A reachable server would just rejoin.
    if !app.servers().reachable(member.id) {
        system::remove(app, member.id).await?;
    }
    Ok(Response::empty(StatusCode::OK))
}

/// Marks a server of another region. Only its own region can take it out of raft, so that is asked too, if it can be.
async fn force_out_abroad(app: &Arc<HttpApp>, request: &Request, name: &str) -> Result<Response, ApiError> {
    let how = if request.params.flag("prune").unwrap_or(false) { Departure::Pruned } else { Departure::Left };
    match app.regions().force_out(name, how).await? {
        Some(region) if request.crossings() == 0 => {
            match app.regions().forward_to_region(&region, request, true, None).await {
                Ok(answer) => return Ok(answer),
                Err(error) => tracing::info!(
                    name,
                    why = error.text(),
                    "the region of a server that was forced out was not told"
                ),
            }
        }
        _ => {}
    }
    Ok(Response::empty(StatusCode::OK))
}

/// Every value of a parameter that may be given more than once.
fn values(request: &Request, name: &str) -> Vec<String> {
    let pairs = request.query.split('&').filter_map(|pair| pair.split_once('='));
    let mine = pairs.filter(|(key, value)| *key == name && !value.is_empty());
    mine.map(|(_, value)| api::query::percent_decode(value, true)).collect()
}
