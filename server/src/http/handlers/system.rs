//! Handlers for `/v1/system` and for changes to raft membership and leadership.

use std::sync::Arc;

use api::agent::{RaftPeer, Transferred};
use controllers::gc::{Ages, Thresholds, candidates};
use http::StatusCode;
use state::{Collect, Command, Operation};

use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

/// Maximum rounds of a forced garbage collection. Each round can make more objects collectable.
const ROUNDS_MAX: usize = 64;

/// Garbage-collects all terminal objects now.
pub(crate) async fn gc(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let _ = request;
    app.acls().collect_tokens(0).await?;
    let mut before = Collect::default();
    for _ in 0..ROUNDS_MAX {
        let (state, now_ns) = (app.state(), app.clock.now_ns());
        let tenure = state.tenure();
        let walk =
            runtime::task::spawn_blocking(move || candidates(&state, &Ages::at(now_ns), &Thresholds::now()));
        let what = walk.await.map_err(|error| ApiError::Internal(error.to_string()))?;
        // Stop if no progress was made: `apply` would reject the same candidates again.
        if what.is_empty() || what == before {
            break;
        }
        before.clone_from(&what);
        app.propose(Command::Collect { tenure, what }).await?;
    }
    Ok(Response::empty(StatusCode::OK))
}

/// Recomputes the summary of every job.
pub(crate) async fn reconcile(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let _ = request;
    app.operate(Operation::ReconcileSummaries).await?;
    Ok(Response::empty(StatusCode::OK))
}

/// Removes a server from the raft membership.
pub(crate) async fn remove_peer(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let text = |name| request.params.get(name).unwrap_or_default();
    if !text("address").is_empty() {
        let fault = "Removing a peer by address is not supported in the current raft protocol version";
        return Err(ApiError::BadRequest(fault.into()));
    }
    if text("id").is_empty() {
        return Err(ApiError::BadRequest("Must specify the peer's ID to remove".into()));
    }
    let id = member_with(app, text("id")).map_err(ApiError::Refused)?;
    remove(app, id).await?;
    Ok(Response::empty(StatusCode::OK))
}

/// Transfers leadership to another server.
pub(crate) async fn transfer(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let text = |name| request.params.get(name).unwrap_or_default();
    let target = match (text("id"), text("address")) {
        ("", "") => return Err(ApiError::BadRequest("must specify id or address".into())),
        (id, "") => member_with(app, id).map_err(ApiError::BadRequest)?,
        ("", address) => {
            let members = app.raft.members();
            let found = members.iter().find(|member| member.rpc_addr == address);
            let fault = || format!("address \"{address}\" was not found in the Raft configuration");
            found.map(|member| member.id).ok_or_else(|| ApiError::BadRequest(fault()))?
        }
        _ => return Err(ApiError::BadRequest("must specify either id or address".into())),
    };
    let me = app.raft.server_id();
    if target != me {
        app.raft.transfer_leadership(target).await?;
    }
    let members = app.raft.members();
    let named = |id: u64| {
        let member = members.iter().find(|member| member.id == id);
        RaftPeer { address: member.map(|member| member.rpc_addr.clone()), id: id.to_string() }
    };
    let answer = Transferred { error: None, from: named(me), noop: target == me, to: named(target) };
    Ok(request.respond(&answer))
}

/// The member that an id names.
fn member_with(app: &HttpApp, id: &str) -> Result<u64, String> {
    let members = app.raft.members();
    let found = members.iter().find(|member| member.id.to_string() == id);
    found
        .map(|member| member.id)
        .ok_or_else(|| format!("id \"{id}\" was not found in the Raft configuration"))
}

/// Removes a member, mapping a failure to an API error.
pub(crate) async fn remove(app: &HttpApp, id: u64) -> Result<(), ApiError> {
    Ok(app.raft.remove_member(id).await?)
}
