//! Handlers for the scheduler configuration and for autopilot.

use std::sync::Arc;

use api::json::JsonError;
use api::operator::{
    Autopilot, AutopilotHealth, SchedulerAnswer, SchedulerConfiguration, SchedulerUpdated, ServerHealth,
};
use api::time::GoDuration;
use state::{Answer, Operation, Table};

use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

pub(crate) async fn scheduler(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    blocking::read(app, request, &[Table::Configurations], |state, _| {
        let config = state.scheduler_configuration();
        let index = config.modify_index;
        let scheduler_config = SchedulerConfiguration::from(&*config);
        let answer =
            SchedulerAnswer { index, known_leader: true, scheduler_config, ..SchedulerAnswer::default() };
        Found::new(answer).unchanged_since(index)
    })
    .await
}

/// Replaces the configuration. Omitted settings are turned off.
pub(crate) async fn set_scheduler(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let parsing = |error: JsonError| ApiError::BadRequest(format!("Error parsing scheduler config: {error}"));
    let body: SchedulerConfiguration = api::json::from_slice(&request.body).map_err(parsing)?;
    let mut config = Box::new(body.into_model().map_err(ApiError::BadRequest)?);
    config.tracked_versions = app.options.scheduler.tracked_versions;
    let cas = cas(request)?;
    let done = app.operate(Operation::SetSchedulerConfiguration { config, cas }).await?;
    let answer = SchedulerUpdated { index: done.index, updated: done.answer == Answer::Updated(true) };
    Ok(request.respond(&answer).with_header("x-nomad-index", done.index))
}

pub(crate) async fn autopilot(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    request.params.read_options()?;
    let config = app.state().autopilot_configuration();
    Ok(request.respond(&Autopilot::from(&*config)))
}

/// Replaces the configuration. The answer is a bare `true` or `false`.
pub(crate) async fn set_autopilot(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let parsing = |error: JsonError| ApiError::BadRequest(format!("Error parsing autopilot config: {error}"));
    let body: Autopilot = api::json::from_slice(&request.body).map_err(parsing)?;
    let config = Box::new(model::AutopilotConfiguration::from(body));
    let cas = cas(request)?;
    let done = app.operate(Operation::SetAutopilotConfiguration { config, cas }).await?;
    Ok(request.respond(&(done.answer == Answer::Updated(true))))
}

/// Reports the servers' health as this server sees it.
pub(crate) async fn autopilot_health(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let leader = app.servers().known_leader().map(|leader| leader.id);
    let (members, followers) = (app.raft.members(), app.servers().followers());
    let server = |member: &raft::Member| {
        let seen = app.servers().seen(member.id);
        let last_contact_ns = i64::try_from(seen.condition.last_contact_ms.saturating_mul(1_000_000));
        let follower = followers.iter().find(|follower| follower.id == member.id);
        let progress = match follower {
            Some(follower) if !follower.obstacle.is_empty() => "not gaining",
            Some(follower) if !follower.current => "gaining",
            None if leader != Some(member.id) => "",
            _ => "current",
        };
        let follower = follower.cloned().unwrap_or_default();
        let round_trip_ns = i64::try_from(follower.round_trip_us.saturating_mul(1_000));
        ServerHealth {
            entries_behind: follower.entries_behind,
            progress: progress.to_owned(),
            round_trip: GoDuration(round_trip_ns.unwrap_or(i64::MAX)),
            warning: follower.obstacle,
            id: member.id.to_string(),
            name: format!("{}.{}", member.name, member.region),
            address: member.rpc_addr.clone(),
            serf_status: if app.servers().reachable(member.id) { "alive" } else { "failed" }.to_owned(),
            version: runtime::COMPAT_VERSION.to_owned(),
            leader: leader == Some(member.id),
            last_contact: GoDuration(last_contact_ns.unwrap_or(i64::MAX)),
            last_term: seen.condition.term,
            last_index: seen.condition.applied,
            healthy: seen.fault.is_none(),
            voter: member.voter,
            stable_since: api::time::rfc3339(seen.since_ns),
        }
    };
    let servers: Vec<_> = members.iter().map(server).collect();
    let voters: Vec<_> = members.iter().filter(|member| member.voter).map(|m| m.id.to_string()).collect();
    let (healthy, failure_tolerance) = app.servers().cluster_health();
    let answer = AutopilotHealth {
        failure_tolerance: failure_tolerance as u64,
        healthy,
        leader: leader.map(|leader| leader.to_string()).unwrap_or_default(),
        servers,
        voters,
    };
    Ok(request.respond(&answer))
}

/// Nomad answers 404 for unsupported methods on these paths.
pub(crate) async fn unknown_method(_: &Arc<HttpApp>, _: &Request) -> Result<Response, ApiError> {
    Err(ApiError::NotFound("Invalid method".to_owned()))
}

/// Parses the check-and-set index.
pub(crate) fn cas(request: &Request) -> Result<Option<u64>, ApiError> {
    let Some(text) = request.params.get("cas") else { return Ok(None) };
    let number = gotext::strconv::parse_uint(text);
    number.map(Some).map_err(|fault| ApiError::BadRequest(format!("Error parsing cas value: {fault}")))
}
