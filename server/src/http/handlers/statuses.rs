//! Handlers for `/v1/jobs/statuses`: jobs with their allocations, as Nomad's web UI lists them.

use std::sync::Arc;

use api::json::JsonError;
use api::query::ReadOptions;
use api::statuses::{AllocStatus, JobStatus, JobStatusesRequest, LatestDeployment};
use model::Job;
use model::id::JobKey;
use state::{State, Table};

use crate::http::HttpApp;
use crate::http::blocking;
use crate::http::filter_types::{self, FilterView};
use crate::http::page::{self, Page, Token, seek};
use app::error::ApiError;
use app::jobs::namespace_or_default;
use app::message::{Request, Response};

const TABLES: [Table; 4] = [Table::Jobs, Table::JobSummaries, Table::Allocs, Table::Deployments];

/// Lists all jobs, most recently modified first.
pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let children = match request.params.get("include_children").unwrap_or_default() {
        "" => false,
        text => gotext::strconv::parse_bool(text).map_err(|fault| {
            let head = format!("Failed to parse value of \"include_children\" ({text}) as a bool");
            ApiError::BadRequest(format!("{head}: {fault}"))
        })?,
    };
    answer(app, request, |state, options| {
        let options = &ReadOptions { reverse: !options.reverse, ..options.clone() };
        let namespace = namespace_or_default(options.namespace.as_deref());
        let wanted = |job: &Job| {
            request.lists(namespace, &job.namespace)
                && job.id.starts_with(&options.prefix)
                && (children || job.parent_id.is_empty())
        };
        let jobs = seek::directed(state.seek_jobs_by_change(&seek::indexes(options)), options);
        take(jobs.filter(|job| wanted(job)).cloned(), options)
    })
    .await
}

/// The jobs that the body names.
pub(crate) async fn some(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let decoding = |error: JsonError| ApiError::BadRequest(format!("error decoding request: {error}"));
    let body: JobStatusesRequest = api::json::from_slice(&request.body).map_err(decoding)?;
    let named = body.jobs.unwrap_or_default();
    if named.is_empty() {
        return Err(ApiError::BadRequest("no jobs in request".into()));
    }
    answer(app, request, |state, options| {
        let default = namespace_or_default(options.namespace.as_deref());
        let key = |name: &api::statuses::JobName| {
            let namespace = if name.namespace.is_empty() { default } else { &name.namespace };
            JobKey::new(namespace, &name.id)
        };
        take(
            named.iter().filter_map(|name| {
                state.job(&key(name)).filter(|job| request.allows(&job.namespace)).cloned()
            }),
            options,
        )
    })
    .await
}

async fn answer(
    app: &Arc<HttpApp>,
    request: &Request,
    choose: impl Fn(&State, &ReadOptions) -> Result<Page<Arc<Job>>, ApiError>,
) -> Result<Response, ApiError> {
    blocking::read(app, request, &TABLES, |state, options| {
        let page = choose(state, options);
        // The index for blocking queries is that of the newest object in the response.
        let mut index = 0;
        let mut found = Page::found(page, 0, |job| {
            let (status, newest) = status(state, &job);
            index = index.max(newest);
            status
        });
        found.index = index;
        found
    })
    .await
}

fn take(jobs: impl Iterator<Item = Arc<Job>>, options: &ReadOptions) -> Result<Page<Arc<Job>>, ApiError> {
    page::take(jobs, options, |job| Token::Number(job.modify_index), filter_view())
}

/// A job as the filter expressions of job lists see it.
pub(super) fn filter_view() -> FilterView<Arc<Job>> {
    let view = FilterView::new("*Job", |job: &Arc<Job>| filter_types::json(api::job::Job::from(&**job)));
    view.with_fields(|job, name| filter_types::job_field(job, name))
}

fn status(state: &State, job: &Job) -> (JobStatus, u64) {
    let key = job.key();
    let mut newest = job.modify_index;
    let mut see = |index: u64| newest = newest.max(index);
    let current = state.allocs_of_job(&key).filter(|alloc| alloc.job_create_index == job.create_index);
    let allocs: Vec<AllocStatus> = current
        .map(|alloc| {
            see(alloc.modify_index);
            AllocStatus::from(&**alloc)
        })
        .collect();
    let latest_deployment = state.latest_deployment(&key).map(|deployment| {
        see(deployment.modify_index);
        LatestDeployment::from(&**deployment)
    });
    let parent = job.periodic.is_some() || (job.parameterized_job.is_some() && !job.dispatched);
    let child_statuses = parent.then(|| {
        let below = format!("{}/", job.id);
        let children = state.jobs_with_prefix(&job.namespace, &below);
        let mine = children.filter(|(child, _)| child.parent_id == job.id);
        let statuses = mine.map(|(child, _)| {
            see(child.modify_index);
            child.status.as_str().to_owned()
        });
        statuses.collect()
    });
    let status = JobStatus {
        allocs: (!allocs.is_empty()).then_some(allocs),
        child_statuses,
        latest_deployment,
        parent_id: job.parent_id.clone(),
        ..JobStatus::from(job)
    };
    (status, newest)
}
