//! Handlers that drain, evaluate and purge nodes, and set their eligibility.

use std::sync::Arc;

use api::actions::{NodeChanged, NodeUpdateDrainRequest, NodeUpdateEligibilityRequest, NodeUpdated};
use model::DrainStrategy;
use model::id::{EvalId, NodeId};
use model::node::Eligibility;
use state::{Answer, Command, Operation};

use crate::http::HttpApp;
use crate::http::lookup;
use app::error::ApiError;
use app::message::{Request, Response};
use app::operations::{Operated, operated};

pub(crate) async fn drain(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: NodeUpdateDrainRequest = api::json::from_slice(&request.body)?;
    let node_id = target_node(&body.node_id, id)?;
    let drain = body.drain_spec.map(|spec| DrainStrategy {
        deadline_ns: spec.deadline.0,
        ignore_system_jobs: spec.ignore_system_jobs,
        ..DrainStrategy::default()
    });
    let done = app
        .operate(Operation::DrainNode {
            node_id,
            drain,
            mark_eligible: body.mark_eligible,
            meta: body.meta.unwrap_or_default(),
            accessor_id: request.caller.accessor_id().to_owned(),
            seed: app.seed(),
        })
        .await?;
    Ok(changed(request, &done))
}

pub(crate) async fn eligibility(
    app: &Arc<HttpApp>,
    request: &Request,
    id: &str,
) -> Result<Response, ApiError> {
    let body: NodeUpdateEligibilityRequest = api::json::from_slice(&request.body)?;
    let eligibility = match body.eligibility.as_str() {
        "eligible" => Eligibility::Eligible,
        "ineligible" => Eligibility::Ineligible,
        other => return Err(ApiError::Refused(format!("invalid scheduling eligibility \"{other}\""))),
    };
    let node_id = target_node(&body.node_id, id)?;
    let known = app.state().node(node_id).map(|node| node.eligibility);
    if known == Some(eligibility) {
        // As in Nomad, nothing is written and the index is 0.
        let unchanged = Operated { index: 0, answer: Answer::Done };
        return Ok(changed(request, &unchanged));
    }
    let command = Command::SetNodeEligibility { node_id, eligibility, seed: app.seed() };
    let committed = app.propose(command).await?;
    Ok(changed(request, &operated(committed.index, committed.outcome)?))
}

pub(crate) async fn evaluate(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let node_id = NodeId(lookup::id(id, "node")?);
    let done = app.operate(Operation::EvaluateNode { node_id, seed: app.seed() }).await?;
    Ok(updated(request, &done))
}

pub(crate) async fn purge(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let node_id = NodeId(lookup::id(id, "node")?);
    let done = app.operate(Operation::PurgeNode { node_id, seed: app.seed() }).await?;
    Ok(updated(request, &done))
}

/// The target node. As in Nomad, an id in the body overrides the path.
fn target_node(body: &str, path: &str) -> Result<NodeId, ApiError> {
    lookup::id(if body.is_empty() { path } else { body }, "node").map(NodeId)
}

/// Returns the ids of the created evaluations, their create index and the node's modify index.
fn evals_and_indexes(done: &Operated) -> (Option<Vec<String>>, u64, u64) {
    let Answer::Node { eval_ids, node_modify_index } = &done.answer else { return (None, 0, 0) };
    if eval_ids.is_empty() {
        return (None, 0, *node_modify_index);
    }
    (Some(eval_ids.iter().map(EvalId::text).collect()), done.index, *node_modify_index)
}

fn changed(request: &Request, done: &Operated) -> Response {
    let (eval_ids, eval_create_index, node_modify_index) = evals_and_indexes(done);
    let answer = NodeChanged { eval_create_index, eval_ids, index: done.index, node_modify_index };
    Response::json(&answer, request.params.pretty()).with_header("x-nomad-index", done.index)
}

fn updated(request: &Request, done: &Operated) -> Response {
    let (eval_ids, eval_create_index, node_modify_index) = evals_and_indexes(done);
    let answer = NodeUpdated {
        eval_create_index,
        eval_ids,
        index: done.index,
        node_modify_index,
        ..NodeUpdated::default()
    };
    Response::json(&answer, request.params.pretty()).with_header("x-nomad-index", done.index)
}
