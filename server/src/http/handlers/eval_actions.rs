//! Counting and removing evaluations.

use std::sync::Arc;

use api::actions::{EvalCount, EvalDeleteRequest, EvalsDeleted};
use model::id::EvalId;
use model::{ClientStatus, Evaluation, JobStatus};
use state::{Answer, Operation, State, Table};

use super::evaluations::filter_view;
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::lookup;
use crate::http::page::parse_filter;
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

pub(crate) async fn count(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    blocking::read(app, request, &[Table::Evals], |state, options| {
        let index = state.table_index(Table::Evals);
        let namespace = namespace_or_default(options.namespace.as_deref());
        let counted =
            matching(state, request, namespace, &options.prefix, &options.filter).map(|found| found.len());
        let value = counted.map(|count| EvalCount {
            count: count as u64,
            index,
            known_leader: true,
            ..EvalCount::default()
        });
        Found::of(value)
    })
    .await
}

/// Removes evaluations, by id or by filter, while the broker is paused.
pub(crate) async fn delete(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let body: EvalDeleteRequest = api::json::from_slice(&request.body)?;
    let named = body.eval_ids.unwrap_or_default();
    match (named.is_empty(), body.filter.is_empty()) {
        (true, true) => {
            return Err(ApiError::BadRequest("evals must be deleted by either ID or filter".into()));
        }
        (false, false) => {
            return Err(ApiError::BadRequest("evals cannot be deleted by both ID and filter".into()));
        }
        _ => {}
    }
    let state = app.state();
    if !state.scheduler_configuration().pause_eval_broker {
        return Err(ApiError::Refused(state::Refusal::EvalBrokerEnabled.to_string()));
    }
    let ids = if named.is_empty() {
        let namespace = namespace_or_default(request.namespace());
        let found = matching(&state, request, namespace, "", &body.filter)?;
        found.iter().filter(|eval| safe_to_delete(&state, eval)).map(|eval| eval.id).collect()
    } else {
        by_name(&state, &named)?
    };
    if ids.is_empty() {
        let nothing = EvalsDeleted::default();
        return Ok(request.respond(&nothing).with_header("x-nomad-index", 0));
    }
    let done = app.operate(Operation::DeleteEvals { ids }).await?;
    let count = if let Answer::Deleted(count) = done.answer { count } else { 0 };
    let answer = EvalsDeleted { count, index: done.index };
    Ok(request.respond(&answer).with_header("x-nomad-index", done.index))
}

fn by_name(state: &State, named: &[String]) -> Result<Vec<EvalId>, ApiError> {
    let mut ids = Vec::with_capacity(named.len());
    for text in named {
        let id = EvalId(lookup::id(text, "eval")?);
        let Some(eval) = state.eval(id) else {
            return Err(ApiError::Refused(state::Refusal::UnknownEval.to_string()));
        };
        if !safe_to_delete(state, eval) {
            return Err(ApiError::Refused(format!("eval {id} is not safe to delete")));
        }
        ids.push(id);
    }
    Ok(ids)
}

/// True if the evaluation can be deleted. Its allocations may still need it while they run or can be rescheduled.
fn safe_to_delete(state: &State, eval: &Evaluation) -> bool {
    let job = state.job(&eval.job_key());
    if job.is_none_or(|job| job.stop || job.status == JobStatus::Dead) {
        return true;
    }
    let live = |status: ClientStatus| {
        matches!(status, ClientStatus::Running | ClientStatus::Unknown | ClientStatus::Failed)
    };
    !state.allocs_of_eval(eval.id).any(|alloc| live(alloc.client_status))
}

/// The evaluations of a namespace that match a filter. As in Nomad, an invalid filter is a 500 here.
fn matching(
    state: &State,
    request: &Request,
    namespace: &str,
    prefix: &str,
    filter: &str,
) -> Result<Vec<Arc<Evaluation>>, ApiError> {
    let filter = parse_filter(filter).map_err(|error| ApiError::Refused(error.to_string()))?;
    let filter_view = filter_view();
    let mut found = Vec::new();
    for eval in state.evals() {
        if !request.lists(namespace, &eval.namespace) || !lookup::begins(&eval.id.0, prefix) {
            continue;
        }
        let passes = filter.as_ref().map_or(Ok(true), |filter| filter_view.passes(filter, eval));
        if passes.map_err(|error| ApiError::Refused(error.to_string()))? {
            found.push(eval.clone());
        }
    }
    Ok(found)
}
