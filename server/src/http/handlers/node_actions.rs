//! Handlers that drain, evaluate and purge nodes, set their eligibility, and say which machine is which node.

use std::collections::BTreeSet;
use std::sync::Arc;

use api::actions::{
    NodeChanged, NodeCopiesRequest, NodeReclaimRequest, NodeUpdateDrainRequest, NodeUpdateEligibilityRequest,
    NodeUpdated,
};
use model::DrainStrategy;
use model::id::{EvalId, JobKey, NodeId};
use model::node::Eligibility;
use sorting::Inserted;
use state::{Answer, Command, Operation};

use crate::http::HttpApp;
use crate::http::lookup;
use app::operations::{Operated, operated};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

pub(crate) async fn drain(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: NodeUpdateDrainRequest = api::json::from_slice(&request.body)?;
    let of_body = target_node(&body.node_id, id)?;
    let node_id = id.parse().unwrap_or(of_body);
    // Nomad's clients expect its response for a node that does not exist.
    if node_id != of_body && app.state().node(node_id).is_some() {
        return Err(ApiError::BadRequest("the NodeID of the body is not the node of the path".to_owned()));
    }
    let drain = body.drain_spec.map(|spec| DrainStrategy {
        deadline_ns: spec.deadline.0,
        ignore_system_jobs: spec.ignore_system_jobs,
        unprotected: spec
            .unprotect
            .iter()
            .flatten()
            .map(|job| {
                JobKey::new(
                    namespace_or_default(
                        Some(job.namespace.as_str()).filter(|name| !name.is_empty()).or(request.namespace()),
                    ),
                    &job.id,
                )
            })
            .collect(),
        ..DrainStrategy::default()
    });
    if let Some(drain) = drain.as_ref().filter(|drain| !drain.unprotected.is_empty()) {
        let state = app.state();
        let protected = state.allocs_of_node(node_id).filter(|alloc| state.is_protected(alloc));
        let mut jobs: BTreeSet<_> = protected.map(|alloc| alloc.job_key()).inserted();
        if let Some(job) = drain.unprotected.iter().find(|job| !jobs.remove(job)) {
            let (id, namespace) = (job.id(), job.namespace());
            return Err(ApiError::BadRequest(format!(
                "job {id:.128?} of namespace {namespace:.128?} is named twice, or has no protected allocation on this node"
            )));
        }
    }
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
    // Such a drain never completes, so this is the end of the maintenance.
    let is_done = |state: &state::State| {
        state.node(node_id).is_some_and(|node| state.drain_has_only_protected_left(node))
    };
    if eligibility == Eligibility::Eligible && is_done(&app.state()) {
        let operation = Operation::DrainNode {
            node_id,
            drain: None,
            mark_eligible: true,
            meta: Default::default(),
            accessor_id: request.caller.accessor_id().to_owned(),
            seed: app.seed(),
        };
        return Ok(changed(request, &app.operate(operation).await?));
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
    let (state, is_forced) = (app.state(), request.params.flag("force")?);
    let node = state.node(node_id);
    if let Some(directory) = node.filter(|_| !is_forced).and_then(|node| state.awaited_data(node)) {
        return Err(ApiError::Refused(format!(
            "a job needs {directory} of this node, and a purge would forget where its data is; if the machine was \
             reinstalled, run `drover node reclaim`; if the data is gone for good, add ?force=true"
        )));
    }
    let done = app.operate(Operation::PurgeNode { node_id, seed: app.seed() }).await?;
    app.operate_each(node.filter(|_| is_forced).and_then(|node| state.release_of_files_on(node, None)))
        .await?;
    Ok(updated(request, &done))
}

pub(crate) async fn copies(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: NodeCopiesRequest = api::json::from_slice(&request.body)?;
    let node_id = NodeId(lookup::id(id, "node")?);
    let admit = (!body.admit.is_empty()).then(|| lookup::id(&body.admit, "copy")).transpose()?;
    if let Some(run) = admit
        && app.nodes().holder_answers(node_id, run, true).await == Some(true)
    {
        let text = "the node's present agent still answers; stop it and run it once with -end-tasks, or both machines would run the same tasks";
        return Err(ApiError::Refused(text.to_owned()));
    }
    Ok(changed(request, &app.operate(Operation::SettleCopies { node_id, admit }).await?))
}

pub(crate) async fn reclaim(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let body: NodeReclaimRequest = api::json::from_slice(&request.body)?;
    let find = |id| {
        app.state()
            .node(NodeId(lookup::id(id, "node")?))
            .cloned()
            .ok_or(ApiError::from(state::Refusal::UnknownNode))
    };
    let (node, former) = (find(id)?, find(&body.former_node_id)?);
    if !former.is_unreachable() {
        return Err(state::Refusal::FormerNodeIsUp.into());
    }
    if node.is_unreachable() {
        return Err(ApiError::Refused("the new node has to be connected".to_owned()));
    }
    if let Some(refusal) = super::volumes::pass_on(app, request, &former, &node).await? {
        return Ok(refusal);
    }
    let operation = Operation::ReclaimNode { node_id: node.id, former: former.id, seed: app.seed() };
    Ok(changed(request, &app.operate(operation).await?))
}

pub(crate) async fn repair(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let node =
        app.state().node(NodeId(lookup::id(id, "node")?)).cloned().ok_or(state::Refusal::UnknownNode)?;
    if node.is_unreachable() {
        return Err(ApiError::Refused("the node has to be connected".to_owned()));
    }
    let asked: api::actions::NodeRepairRequest =
        if request.body.is_empty() { Default::default() } else { api::json::from_slice(&request.body)? };
    let mut unreadable = model::Node::clone(&node);
    unreadable
        .dynamic_volumes
        .retain(|_, volume| asked.volume.is_empty() && node.faults.unreadable_volumes.contains(&volume.id));
    if let Some(refusal) = super::volumes::pass_on(app, request, &unreadable, &node).await? {
        return Ok(refusal);
    }
    let target = format!("/v1/client/repair?node_id={}", node.id);
    let body = serde_json::json!({ "Volume": asked.volume }).to_string();
    super::client::as_server(app, request, http::Method::PUT, &target, body.into()).await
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
    request.respond(&answer).with_header("x-nomad-index", done.index)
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
    request.respond(&answer).with_header("x-nomad-index", done.index)
}
