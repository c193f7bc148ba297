//! Handlers for `/v1/jobs/statuses`: jobs with their allocations, as Nomad's web UI lists them.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::json::JsonError;
use api::query::ReadOptions;
use api::statuses::{AllocStatus, JobStatus, JobStatusesRequest, LatestDeployment};
use model::Job;
use model::id::JobKey;
use sorting::Inserted;
use state::{State, Table};

use crate::http::HttpApp;
use crate::http::blocking;
use crate::http::filter_types::{self, FilterView};
use crate::http::page::{self, Token, seek};
use app::requests::answer_memory::{Account, LazyJson};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

const TABLES: [Table; 3] = [Table::Jobs, Table::Allocs, Table::Deployments];

/// Lists all jobs, most recently modified first.
pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let children = match request.params.get("include_children").unwrap_or_default() {
        "" => false,
        text => gotext::strconv::parse_bool(text).map_err(|fault| {
            let head = format!("Failed to parse value of \"include_children\" ({text}) as a bool");
            ApiError::BadRequest(format!("{head}: {fault}"))
        })?,
    };
    blocking::read(app, request, &TABLES, |state, options| {
        let options = &ReadOptions { reverse: !options.reverse, ..options.clone() };
        let namespace = namespace_or_default(options.namespace.as_deref());
        let wanted = |job: &Job| {
            request.lists(namespace, &job.namespace)
                && job.id.starts_with(&options.prefix)
                && (children || job.parent_id.is_empty() || state.is_orphan(job))
        };
        let jobs = state.seek_jobs_by_change(&seek::indexes(options));
        let token = |job: &Arc<Job>| Token::in_namespace(&job.namespace, &job.id).at(job.modify_index);
        page::take(jobs.filter(|job| wanted(job)).cloned(), options, token, filter_view())
            .each_lazily(status_in(state.clone()))
    })
    .await
}

/// The jobs that the body names, in that order.
pub(crate) async fn some(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let decoding = |error: JsonError| ApiError::BadRequest(format!("error decoding request: {error}"));
    let body: JobStatusesRequest = api::json::from_slice(&request.body).map_err(decoding)?;
    let named = body.jobs.unwrap_or_default();
    if named.is_empty() {
        return Err(ApiError::BadRequest("no jobs in request".into()));
    }
    blocking::read(app, request, &TABLES, |state, options| {
        let default = namespace_or_default(options.namespace.as_deref());
        let key = |name: &api::statuses::JobName| {
            let namespace = if name.namespace.is_empty() { default } else { &name.namespace };
            JobKey::new(namespace, &name.id)
        };
        let places: BTreeMap<JobKey, u64> = named.iter().map(key).zip(0..).inserted();
        let jobs =
            places.keys().filter_map(|key| state.job(key).filter(|job| request.allows(&job.namespace)));
        let token = |job: &Arc<Job>| Token::name(&job.id).at(places[&job.key()]);
        page::sort_and_take(jobs.cloned(), options, token, filter_view())
            .each_lazily(status_in(state.clone()))
    })
    .await
}

/// A job as the filter expressions of job lists see it.
pub(super) fn filter_view() -> FilterView<Arc<Job>> {
    let view =
        FilterView::new("*Job", |job: &Arc<Job>| filter_types::json(api::job::Job::without_groups(job)));
    view.with_fields(|job, name| filter_types::job_field(job, name))
}

fn status_in(state: State) -> impl Fn(&Arc<Job>, &Account) -> Result<LazyJson, ApiError> {
    move |job, account| {
        let current =
            state.allocs_of_job(&job.key()).filter(|alloc| alloc.job_create_index == job.create_index);
        let allocs = Some(Vec::from_iter(current.cloned())).filter(|allocs| !allocs.is_empty());
        let allocs = allocs.map(|allocs| {
            LazyJson::list(allocs, |alloc, account| account.part(&AllocStatus::from(&**alloc)))
        });
        LazyJson::filled(
            account.encode(&without_allocs(&state, job))?,
            allocs.map(|list| (r#""Allocs":null"#, list)),
        )
    }
}

fn without_allocs(state: &State, job: &Job) -> JobStatus {
    let key = job.key();

    let parent = job.periodic.is_some() || (job.parameterized_job.is_some() && !job.dispatched);
    let child_statuses = parent.then(|| {
        let below = format!("{}/", job.id);
        let children = state.jobs_with_prefix(&job.namespace, &below);
        let mine = children.filter(|(child, _)| child.parent_id == job.id);
        mine.map(|(child, _)| child.status.as_str().to_owned()).collect()
    });
    JobStatus {
        child_statuses,
        latest_deployment: state
            .latest_deployment(&key)
            .map(|deployment| LatestDeployment::from(&**deployment)),
        parent_id: job.parent_id.clone(),
        ..JobStatus::from(job)
    }
}
