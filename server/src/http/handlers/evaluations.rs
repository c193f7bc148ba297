//! Handlers that read evaluations.

use std::sync::Arc;

use api::evaluations::{Evaluation, EvaluationStub};
use model::id::EvalId;
use state::{State, Table};

use super::jobs::key_of;
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::{self, FilterView};
use crate::http::lookup;
use crate::http::page::{self, Token, seek};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

const TABLES: [Table; 1] = [Table::Evals];

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let text = |name| request.params.get(name).unwrap_or_default().to_owned();
    let (job, status) = (text("job"), text("status"));
    let narrowed = !job.is_empty() || !status.is_empty();
    if narrowed && !text("filter").is_empty() {
        let fault = "Filter expression cannot be used with other filter parameters";
        return Err(ApiError::BadRequest(fault.to_owned()));
    }
    lookup::prefix(&text("prefix"), "eval")?;
    blocking::read(app, request, &TABLES, |state, options| {
        let namespace = namespace_or_default(options.namespace.as_deref());
        let wanted = |eval: &&Arc<model::Evaluation>| {
            request.lists(namespace, &eval.namespace)
                && (job.is_empty() || eval.job_id == job)
                && (status.is_empty() || eval.status.as_str() == status)
        };
        let token =
            |eval: &Arc<model::Evaluation>| Token::created(options, eval.create_index, eval.id.text());
        let evals = state.seek_evals(&seek::created(options));
        let page = page::take(evals.filter(wanted).cloned(), options, token, filter_view());
        page.each(|eval| Evaluation::from(&**eval))
    })
    .await
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let id = EvalId(lookup::id(id, "failed to lookup eval: eval")?);
    let related = request.params.flag("related").unwrap_or(false);
    blocking::read(app, request, &TABLES, |state, _| {
        match state.eval(id).filter(|eval| request.allows(&eval.namespace)) {
            Some(eval) if related => Found::new(Evaluation {
                related_evals: Some(related_to(state, eval)),
                ..Evaluation::from(&**eval)
            }),
            Some(eval) => Found::new(Evaluation::from(&**eval)).unchanged_since(eval.modify_index),
            None => Found::missing("eval not found"),
        }
    })
    .await
}

/// The evaluations linked to this one as previous, next or blocked.
fn related_to(state: &State, eval: &model::Evaluation) -> Vec<EvaluationStub> {
    let near = [eval.previous_eval, eval.next_eval, eval.blocked_eval];
    let linked = |other: &&Arc<model::Evaluation>| {
        other.id != eval.id && (near.contains(&other.id) || other.previous_eval == eval.id)
    };
    let stub = |other: &Arc<model::Evaluation>| EvaluationStub {
        blocked_eval: other.blocked_eval.text(),
        create_index: other.create_index,
        create_time: other.create_time_ns,
        deployment_id: other.deployment_id.text(),
        id: other.id.text(),
        job_id: other.job_id.clone(),
        modify_index: other.modify_index,
        modify_time: other.modify_time_ns,
        namespace: other.namespace.clone(),
        next_eval: other.next_eval.text(),
        node_id: other.node_id.text(),
        previous_eval: other.previous_eval.text(),
        priority: other.priority,
        status: other.status.into(),
        status_description: other.status_description.clone(),
        triggered_by: other.triggered_by.as_str().to_owned(),
        kind: other.kind.as_str().to_owned(),
        wait_until: None,
    };
    state.evals_of_job(&eval.job_key()).filter(linked).map(stub).collect()
}

pub(crate) async fn of_job(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, &TABLES, |state, options| {
        let (key, _) = key_of(state, options, id);
        let evals: Vec<_> = state.evals_of_job(&key).cloned().collect();
        Found::new(evals).each(|eval| Evaluation::from(&**eval))
    })
    .await
}

pub(super) fn filter_view() -> FilterView<Arc<model::Evaluation>> {
    FilterView::new("*Evaluation", |eval| filter_types::json(Evaluation::from(&**eval)))
}
