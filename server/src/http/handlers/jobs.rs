//! Handlers that list, read, register and deregister jobs.

use std::sync::Arc;

use acl::{Capability, Right};
use api::diff::JobDiff;
use api::job::Job;
use api::jobs::{DeregisterResponse, JobStub, JobVersions, RegisterRequest, RegisterResponse, VersionOrigin};
use api::query::ReadOptions;
use model::id::JobKey;
use state::{State, Table};

use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::{self, FilterView};
use crate::http::list::List;
use crate::http::page::{self, Token, seek};
use crate::http::pipeline::destination;
use crate::json_cache::{self, Encoded};
use app::admission::check_eval_priority;
use app::error::ApiError;
use app::job_summary::summary_of;
use app::jobs::{JobWriteResult, namespace_or_default};
use app::message::{Request, Response};
use app::multiregion::Stop;

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let meta = request.params.flag("meta")?;
    let tables = [Table::Jobs, Table::JobSummaries];
    blocking::read(app, request, &tables, |state, options| {
        listed(state, request, options).map(|jobs| stubs(app, state, &jobs, meta))
    })
    .await
}

/// Jobs as lists show them.
pub(super) fn stubs(app: &Arc<HttpApp>, state: &State, jobs: &[Listed<'_>], meta: bool) -> List {
    let jobs = jobs.iter().map(|&(job, summary)| (job.clone(), summary.clone(), place_of(state, job)));
    let app = app.clone();
    List::new(jobs.collect(), move |(job, summary, place)| match *place {
        None => app.json_cache.stub(job, summary, meta),
        queue_position => json_cache::encoded(&JobStub {
            queue_position,
            ..JobStub::new(job, summary_of(job, summary), meta)
        }),
    })
}

/// A child's place in its queue. It changes while the job does not, so an answer with one is not cached.
fn place_of(state: &State, job: &model::Job) -> Option<u64> {
    state.queue_position(job).map(|place| place as u64)
}

/// The requested page of jobs.
fn listed<'a>(state: &'a State, request: &Request, options: &'a ReadOptions) -> Found<Vec<Listed<'a>>> {
    let namespace = namespace_or_default(options.namespace.as_deref());
    let jobs = state.seek_jobs(seek::jobs(namespace, options));
    page::take(
        jobs.filter(|(job, _)| job.id.starts_with(&options.prefix) && request.allows(&job.namespace)),
        options,
        token,
        filter_view(),
    )
}

/// A job in a list, with its summary.
pub(crate) type Listed<'a> = (&'a Arc<model::Job>, &'a Arc<state::JobSummary>);

/// A job's pagination token.
pub(super) fn token((job, _): &Listed<'_>) -> Token {
    Token::in_namespace(&job.namespace, &job.id)
}

pub(super) fn filter_view<'a>() -> FilterView<Listed<'a>> {
    FilterView::<Listed<'a>>::new("*Job", |(job, _)| filter_types::json(Job::from(&***job)))
        .with_fields(|(job, _), name| filter_types::job_field(job, name))
}

/// Registers the job in the body.
pub(crate) async fn register(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    update(app, request, "").await
}

/// Registers the job in the body. Its id must equal `path_id`, unless that is empty.
pub(crate) async fn update(
    app: &Arc<HttpApp>,
    request: &Request,
    path_id: &str,
) -> Result<Response, ApiError> {
    let mut body: RegisterRequest = api::json::from_slice(&request.body)?;
    destination::settle(app, request, &body.region, &mut body.job);
    if request.params.flag("attach")? {
        let named = request.namespace().or(Some(body.namespace.as_str()).filter(|name| !name.is_empty()));
        request
            .caller
            .may_attach(namespace_or_default(named.or_else(|| body.job.as_ref()?.namespace.as_deref())))?;
    }
    if let Some(order) = request.copy_order() {
        return Ok(Response::json(
            &Box::pin(app.jobs().carry_out(order, request, body, path_id)).await?,
            false,
        ));
    }
    let written = match body.job.as_ref().and_then(|job| job.multiregion.clone()) {
        None => app.jobs().register_job(&request.caller, body, path_id, request.namespace()).await?,
        Some(_) if body.job.as_ref().is_some_and(Job::was_read_back) => {
            let mut written =
                app.jobs().register_job(&request.caller, body, path_id, request.namespace()).await?;
            written.warn("Only this region has got the job, because it is one region's copy of a multiregion job: it has a CreateIndex. Run the job's file to change all regions.");
            written
        }
        Some(block) => {
            let (app, request, path_id) = (app.clone(), request.clone(), path_id.to_owned());
            // Spawned, so that a client that hangs up does not leave the job in some regions only.
            let all = runtime::task::spawn(async move {
                app.register_in_regions(&request, &body, &block, &path_id).await
            });
            all.await.map_err(|error| ApiError::OutcomeUnknown(error.to_string()))??
        }
    };
    let answer = register_response(&written);
    Ok(Response::json(&answer, request.params.pretty()).with_header("x-nomad-index", written.index))
}

/// The response to a registration, also used by revert, evaluate and scale.
pub(crate) fn register_response(written: &JobWriteResult) -> RegisterResponse {
    RegisterResponse {
        eval_id: written.eval_id.text(),
        eval_create_index: if written.eval_id.is_nil() { 0 } else { written.index },
        job_modify_index: written.job_modify_index,
        warnings: written.warnings.clone(),
        mistakes: written.mistakes.clone(),
        index: written.index,
        ..RegisterResponse::default()
    }
}

pub(crate) async fn deregister(
    app: &Arc<HttpApp>,
    request: &Request,
    id: &str,
) -> Result<Response, ApiError> {
    if id.is_empty() {
        return Err(ApiError::Refused("missing job ID for deregistering".into()));
    }
    let purge = request.params.flag("purge")? || request.params.flag("Purge")?;
    let global = request.params.flag("global")?;
    let no_shutdown_delay = request.params.flag("no_shutdown_delay")?;
    let eval_priority = match request.params.get("eval_priority") {
        None | Some("") => 0,
        Some(text) => gotext::strconv::atoi(text).map_err(|why| {
            ApiError::Refused(format!("Failed to parse value of \"eval_priority\" ({text}) as a int: {why}"))
        })?,
    };
    check_eval_priority(eval_priority)?;
    let key = JobKey::new(namespace_or_default(request.namespace()), id);
    if purge {
        request.caller.require(Right::In(key.namespace(), &[Capability::SubmitJob, Capability::PurgeJob]))?;
    }
    let stop = Stop { purge, global, no_shutdown_delay, eval_priority };
    let Some(written) = app.stop_job(request, key, stop).await? else {
        return Ok(Response::empty(http::StatusCode::OK));
    };
    let answer = DeregisterResponse {
        eval_id: written.eval_id.text(),
        eval_create_index: written.index,
        job_modify_index: written.job_modify_index,
        index: written.index,
        ..DeregisterResponse::default()
    };
    Ok(Response::json(&answer, request.params.pretty()).with_header("x-nomad-index", written.index))
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, &[Table::Jobs], |state, options| match state.job(&key(options, id)) {
        Some(job) => match place_of(state, job) {
            None => Found::of(app.json_cache.job(job)).unchanged_since(job.modify_index),
            queue_position => Found::of(json_cache::encoded(&Job { queue_position, ..Job::from(&**job) }))
                .map(Encoded::from),
        },
        None => Found::missing("job not found"),
    })
    .await
}

pub(crate) async fn summary(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, &[Table::JobSummaries], |state, options| {
        let key = key(options, id);
        match (state.job(&key), state.job_summary(&key)) {
            (Some(job), Some(summary)) => {
                Found::new(summary_of(job, summary)).unchanged_since(summary.modify_index)
            }
            _ => Found::missing("job not found"),
        }
    })
    .await
}

pub(crate) async fn versions(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let diffs = request.params.flag("diffs")?;
    let origins = request.params.flag("origins")?;
    let base = match request.param("diff_version") {
        "" => None,
        text => Some(gotext::strconv::parse_uint(text).map_err(|why| ApiError::Refused(why.to_string()))?),
    };
    // The scheduler's configuration says how many versions are shown.
    let tables = [Table::Jobs, Table::Configurations];
    blocking::read(app, request, &tables, |state, options| {
        let (found, index) = (state.job_versions(&key(options, id)), state.last_index(&tables));
        if found.is_empty() {
            return Found::missing("job versions not found");
        }
        let versions = vec![Job::default(); found.len()];
        let diffs = match diffs.then(|| differences(&found, base, request.param("diff_tag"))) {
            Some(Err(error)) => return Found::of(Err(error)),
            Some(Ok(diffs)) => Some(diffs).filter(|diffs| !diffs.is_empty()),
            None => None,
        };
        let origins = origins.then(|| found.iter().filter_map(|job| VersionOrigin::of(job)).collect());
        let answer =
            JobVersions { versions, origins, diffs, index, known_leader: true, ..JobVersions::default() };
        Found::of(app.json_cache.with_jobs(&answer, &found).map(Encoded::from))
    })
    .await
}

/// Diffs each version against its predecessor, or against the version selected by `tag` or `base`.
fn differences(found: &[Arc<model::Job>], base: Option<u64>, tag: &str) -> Result<Vec<JobDiff>, ApiError> {
    let at = if !tag.is_empty() {
        let tagged = |job: &Arc<model::Job>| {
            job.version_tag.as_ref().is_some_and(|version_tag| version_tag.name == tag)
        };
        let unknown = || ApiError::Refused(format!("tag \"{tag}\" not found"));
        Some(found.iter().position(tagged).ok_or_else(unknown)?)
    } else if let Some(base) = base {
        let unknown = || ApiError::Refused(format!("version {base} not found"));
        Some(found.iter().position(|job| job.version == base).ok_or_else(unknown)?)
    } else {
        None
    };
    Ok(match at {
        Some(at) => found.iter().map(|job| api::diff::job(Some(&found[at]), job)).collect(),
        None => found.windows(2).map(|pair| api::diff::job(Some(&pair[1]), &pair[0])).collect(),
    })
}

pub(crate) fn key(options: &api::query::ReadOptions, id: &str) -> JobKey {
    JobKey::new(namespace_or_default(options.namespace.as_deref()), id)
}

/// The key of the job in a path, and its create index if the job exists.
pub(crate) fn key_of(state: &State, options: &api::query::ReadOptions, id: &str) -> (JobKey, Option<u64>) {
    let key = key(options, id);
    let incarnation = state.job(&key).map(|job| job.create_index);
    (key, incarnation)
}

/// The last change of a job's objects in `table`. Which of them are shown depends on the job's incarnation, so its
/// registration and its purge count too, but no other change of a job.
pub(super) fn last_change(state: &State, table: Table, incarnation: Option<u64>) -> u64 {
    state.table_index(table).max(incarnation.unwrap_or_else(|| state.table_index(Table::Jobs)))
}
