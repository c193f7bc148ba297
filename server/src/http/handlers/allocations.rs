//! Handlers for allocations, including the lists under jobs, nodes, evaluations and deployments.

use std::sync::{Arc, LazyLock};

use api::allocations::{AllocStub, Allocation};
use api::client::AllocStopResponse;
use api::evaluations::Metric;
use model::id::{AllocId, DeploymentId, EvalId, NodeId};
use state::{State, Table};

use super::client;
use super::jobs::{key_of, last_change};
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::{self, FilterView};
use crate::http::lookup;
use crate::http::page::{self, Token, seek};
use crate::http::pieces::Document;
use app::requests::answer_memory::{Account, LazyJson};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

const TABLES: [Table; 1] = [Table::Allocs];
/// What [`whole`] reads.
const WHOLE_TABLES: [Table; 4] = [Table::Allocs, Table::AllocRemovals, Table::Evals, Table::RootKeys];

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    lookup::prefix(request.param("prefix"), "alloc")?;
    let (resources, states) = shown(request)?;
    blocking::read(app, request, &TABLES, |state, options| {
        let namespace = namespace_or_default(options.namespace.as_deref());
        let wanted = |alloc: &&Arc<model::Allocation>| request.lists(namespace, &alloc.namespace);
        let token =
            |alloc: &Arc<model::Allocation>| Token::created(options, alloc.create_index, alloc.id.text());
        let allocs = state.seek_allocs(&seek::created(options));
        let page = page::take(allocs.filter(wanted).cloned(), options, token, filter_view(&options.filter));
        page.each(move |alloc| AllocStub::new(alloc, resources, states))
    })
    .await
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let id = AllocId(lookup::id(id, "alloc")?);
    blocking::read(app, request, &WHOLE_TABLES, |state, _| {
        match state.alloc(id).filter(|alloc| request.allows(&alloc.namespace)) {
            Some(alloc) => {
                let index = index_of_whole(state, alloc);
                let (app, state, alloc) = (app.clone(), state.clone(), alloc.clone());
                Found::later(move |account| whole(&app, &state, &alloc, account)).unchanged_since(index)
            }
            None => Found::missing("alloc not found"),
        }
    })
    .await
}

fn whole(
    app: &HttpApp,
    state: &State,
    alloc: &model::Allocation,
    account: &Account,
) -> Result<LazyJson, ApiError> {
    static BLANK: LazyLock<String> = LazyLock::new(|| {
        let job = api::json::to_vec(&api::job::Job::default(), false).expect("an empty job can be encoded");
        format!(r#""Job":{}"#, String::from_utf8_lossy(&job))
    });
    let job = app.json_cache.job_as_part(&alloc.job, account)?;
    let shown = Allocation { job: Some(api::job::Job::default()), ..Allocation::without_job(alloc) };
    LazyJson::filled(account.encode(&completed(state, alloc, shown))?, [(BLANK.as_str(), job)])
}

/// Adds the data from other tables: the allocation's placement metrics and the key that signs its identities.
pub(super) fn completed(state: &State, alloc: &model::Allocation, shown: Allocation) -> Allocation {
    let eval = state.eval(alloc.eval_id);
    let metric = eval.and_then(|eval| eval.placed_metrics.get(&alloc.task_group));
    Allocation {
        metrics: Some(metric.map(|metric| Metric::from(&**metric)).unwrap_or_default()),
        signing_key_id: state
            .root_keys()
            .find(|key| key.active)
            .map(|key| key.id.clone())
            .unwrap_or_default(),
        ..shown
    }
}

fn index_of_whole(state: &State, alloc: &model::Allocation) -> u64 {
    let of_eval =
        state.eval(alloc.eval_id).map_or(state.table_index(Table::AllocRemovals), |eval| eval.modify_index);
    alloc.modify_index.max(of_eval).max(state.table_index(Table::RootKeys))
}

/// Stops an allocation; the scheduler places another one.
pub(crate) async fn stop(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let no_shutdown_delay = request.params.flag("no_shutdown_delay")?;
    let reschedule = request.params.flag("reschedule")?;
    let id = allowed_alloc(app, request, id)?;
    let stopped = app.nodes().stop_alloc(id, no_shutdown_delay, reschedule).await?;
    let answer = AllocStopResponse { eval_id: stopped.eval_id.text(), index: stopped.index };
    Ok(request.respond(&answer).with_header("x-nomad-index", stopped.index))
}

pub(crate) async fn hold(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    set_held(app, request, id, true).await
}

pub(crate) async fn release(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    set_held(app, request, id, false).await
}

async fn set_held(app: &HttpApp, request: &Request, id: &str, is_held: bool) -> Result<Response, ApiError> {
    let (eval_id, index) = app.jobs().hold_alloc(allowed_alloc(app, request, id)?, is_held).await?;
    let answer = AllocStopResponse { eval_id: eval_id.text(), index };
    Ok(request.respond(&answer).with_header("x-nomad-index", index))
}

fn allowed_alloc(app: &HttpApp, request: &Request, id: &str) -> Result<AllocId, ApiError> {
    let id = AllocId(lookup::id(id, "alloc")?);
    let is_allowed = app.state().alloc(id).is_some_and(|alloc| request.allows(&alloc.namespace));
    is_allowed.then_some(id).ok_or_else(|| ApiError::NotFound("allocation not found".into()))
}

/// Fetches the statuses of an allocation's checks from its agent.
pub(crate) async fn checks(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let path = format!("/v1/client/allocation/{id}/checks");
    client::of_alloc(app, &Request { path, ..request.clone() }, id).await
}

pub(crate) async fn of_job(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    if id.is_empty() {
        return Err(ApiError::Refused("missing job ID".into()));
    }
    // As in Nomad, an invalid boolean counts as false here.
    let all = request.params.flag("all").unwrap_or(false);
    blocking::read(app, request, &[Table::Allocs, Table::Jobs], |state, options| {
        let (key, incarnation) = key_of(state, options, id);
        let mine = |alloc: &&Arc<model::Allocation>| {
            all || incarnation.is_none_or(|incarnation| alloc.job_create_index == incarnation)
        };
        stubs(state.allocs_of_job(&key).filter(mine)).unchanged_since(last_change(
            state,
            Table::Allocs,
            incarnation,
        ))
    })
    .await
}

pub(crate) async fn of_eval(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let id = EvalId(lookup::bare_id(id)?);
    blocking::read(app, request, &TABLES, |state, _| {
        stubs(state.allocs_of_eval(id).filter(|alloc| request.allows(&alloc.namespace)))
    })
    .await
}

pub(crate) async fn of_deployment(
    app: &Arc<HttpApp>,
    request: &Request,
    id: &str,
) -> Result<Response, ApiError> {
    if id.is_empty() {
        return Err(ApiError::Refused("missing deployment ID".into()));
    }
    let id = DeploymentId(lookup::bare_id(id)?);
    blocking::read(app, request, &[Table::Allocs, Table::Deployments], |state, _| {
        let key = state
            .deployment(id)
            .filter(|found| request.allows(&found.namespace))
            .map(|deployment| deployment.job_key());
        let allocs =
            key.iter().flat_map(|key| state.allocs_of_job(key)).filter(|alloc| alloc.deployment_id == id);
        stubs(allocs)
    })
    .await
}

pub(crate) async fn of_node(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let id: NodeId = id.parse().unwrap_or(NodeId::NIL);
    blocking::read(app, request, &WHOLE_TABLES, |state, _| {
        let shown = || state.allocs_of_node(id).filter(|alloc| request.allows(&alloc.namespace));
        // Changes on other nodes must not wake the query, because clusters have a watcher for each node.
        let indexes = shown().map(|alloc| index_of_whole(state, alloc));
        let index = indexes.fold(state.table_index(Table::AllocRemovals), u64::max);
        let (allocs, app, state) = (shown().cloned().collect::<Vec<_>>(), app.clone(), state.clone());
        Found::new(allocs)
            .each_lazily(move |alloc, account| whole(&app, &state, alloc, account))
            .unchanged_since(index)
    })
    .await
}

fn stubs<'a>(allocs: impl Iterator<Item = &'a Arc<model::Allocation>>) -> Found<Document> {
    Found::new(allocs.cloned().collect::<Vec<_>>()).each(|alloc| AllocStub::from(&**alloc))
}

/// Whether a list includes allocated resources, and whether it includes task states.
fn shown(request: &Request) -> Result<(bool, bool), ApiError> {
    let states = request.params.flag("task_states")?;
    let unsaid = request.params.get("task_states").unwrap_or_default().is_empty();
    Ok((request.params.flag("resources")?, states || unsaid))
}

fn filter_view(filter: &str) -> FilterView<Arc<model::Allocation>> {
    // The job is most of an allocation's JSON, so it is encoded only if the filter may select it.
    if filter.contains(filter_types::GROUPS) {
        return FilterView::new("*Allocation", |alloc| filter_types::json(Allocation::from(&**alloc)));
    }
    if filter.matches("Job").count() > filter.matches("JobID").count() {
        return FilterView::new("*Allocation", |alloc| {
            let job = Some(api::job::Job::without_groups(&alloc.job));
            filter_types::json(Allocation { job, ..Allocation::without_job(alloc) })
        });
    }
    FilterView::new("*Allocation", |alloc| filter_types::json(Allocation::without_job(alloc)))
}
