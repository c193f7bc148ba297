//! Handlers that list, read, register and deregister jobs.

use std::sync::Arc;

use acl::{Capability, Right};
use api::job::Job;
use api::jobs::{DeregisterResponse, JobStub, JobVersions, RegisterRequest, RegisterResponse, VersionOrigin};
use api::query::ReadOptions;
use model::id::JobKey;
use state::{State, Table};

use crate::http::HttpApp;
use crate::http::blocking::{self, Answer, Found};
use crate::http::filter_types::{self, FilterView};
use crate::http::page::{self, Token, seek};
use crate::http::pieces::Document;
use crate::http::pipeline::destination;
use crate::json_cache;
use app::jobs::JobWriteResult;
use app::jobs::admission::check_eval_priority;
use app::jobs::multiregion::Stop;
use app::jobs::plan::encoded_diff;
use app::jobs::summary::summary_of;
use app::requests::answer_memory::LazyJson;
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let meta = request.params.flag("meta")?;
    let tables = [Table::Jobs, Table::JobSummaries];
    blocking::read(app, request, &tables, |state, options| {
        listed(state, request, options).map(|jobs| stubs(app, state, &jobs, meta))
    })
    .await
}

/// Jobs as lists show them.
pub(super) fn stubs(app: &Arc<HttpApp>, state: &State, jobs: &[Listed<'_>], meta: bool) -> Document {
    let jobs = jobs.iter().map(|&(job, summary)| (job.clone(), summary.clone(), place_of(state, job)));
    let app = app.clone();
    Document(LazyJson::list(jobs.collect(), move |(job, summary, place), account| match *place {
        None => Ok(account.hold(app.json_cache.stub(job, summary, meta)?)?.into()),
        queue_position => {
            account.part(&JobStub { queue_position, ..JobStub::new(job, summary_of(job, summary), meta) })
        }
    }))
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
    FilterView::<Listed<'a>>::new("*Job", |(job, _)| filter_types::json(Job::without_groups(job)))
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
    destination::settle(app, request, &mut body.job);
    if request.params.flag("attach")? {
        request.caller.may_attach(namespace_or_default(request.namespace()))?;
    }
    if let Some(order) = request.copy_order() {
        return Ok(request.respond(&Box::pin(app.jobs().carry_out(order, request, body, path_id)).await?));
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
                app.jobs().register_in_regions(&request, &body, &block, &path_id).await
            });
            all.await.map_err(|error| ApiError::OutcomeUnknown(error.to_string()))??
        }
    };
    let answer = register_response(&written);
    Ok(request.respond(&answer).with_header("x-nomad-index", written.index))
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
    let Some(written) = app.jobs().stop_job(request, key, stop).await? else {
        return Ok(Response::empty(http::StatusCode::OK));
    };
    let answer = DeregisterResponse {
        eval_id: written.eval_id.text(),
        eval_create_index: written.index,
        job_modify_index: written.job_modify_index,
        index: written.index,
        ..DeregisterResponse::default()
    };
    Ok(request.respond(&answer).with_header("x-nomad-index", written.index))
}

struct StoredJob {
    job: Arc<model::Job>,
    queue_position: Option<u64>,
}

impl Answer for StoredJob {
    fn respond(self, app: &Arc<HttpApp>, request: &Request, is_shared: bool) -> Result<Response, ApiError> {
        let StoredJob { job, queue_position } = self;
        let account = request.account();
        let json = if queue_position.is_some() {
            json_cache::by_group(&Job { queue_position, ..Job::without_groups(&job) }, &job, &account)?
        } else if request.params.pretty() {
            app.json_cache.job_as_part(&job, &account)?
        } else {
            let kept = app.json_cache.job(&job, &account)?;
            return Ok(Response { shared_gzip: kept.gzip, ..account.hold(kept.text)?.into_json_response() });
        };
        Document(json).respond(app, request, is_shared)
    }
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, &[Table::Jobs], |state, options| match state.job(&key(options, id)) {
        Some(job) => {
            let queue_position = place_of(state, job);
            let found = Found::new(StoredJob { job: job.clone(), queue_position });
            if queue_position.is_none() { found.unchanged_since(job.modify_index) } else { found }
        }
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
        let diffs = match diffs.then(|| differences(&found, base, request.param("diff_tag"))) {
            Some(Err(error)) => return Found::of(Err(error)),
            Some(Ok(diffs)) => diffs.map(|diffs| (r#""Diffs":null"#, diffs)),
            None => None,
        };
        let origins = origins.then(|| found.iter().filter_map(|job| VersionOrigin::of(job)).collect());
        let rest = JobVersions { origins, index, known_leader: true, ..JobVersions::default() };
        let app = app.clone();
        let versions = LazyJson::list(found, move |job, account| app.json_cache.job_as_part(job, account));
        let members = Vec::from_iter(diffs.into_iter().chain([(r#""Versions":[]"#, versions)]));
        Found::later(move |account| LazyJson::filled(account.encode(&rest)?, members.clone()))
    })
    .await
}

/// Diffs each version against its predecessor, or against the version selected by `tag` or `base`.
fn differences(
    found: &[Arc<model::Job>],
    base: Option<u64>,
    tag: &str,
) -> Result<Option<LazyJson>, ApiError> {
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
    let pairs: Vec<_> = match at {
        Some(at) => found.iter().map(|job| (found[at].clone(), job.clone())).collect(),
        None => found.windows(2).map(|pair| (pair[1].clone(), pair[0].clone())).collect(),
    };
    let diffs = Some(pairs).filter(|pairs| !pairs.is_empty());
    Ok(diffs.map(|pairs| {
        LazyJson::list(pairs, |(old, new), account| encoded_diff(Some(old), new, account, &|_| {}))
    }))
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
