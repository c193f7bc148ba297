//! Handlers for cluster status, the raft configuration, regions and metrics.

use std::sync::Arc;

use api::agent::{RaftConfiguration, RaftServer};
use api::replication::ReplicationStatus;
use http::StatusCode;
use runtime::metrics::Audience;
use sorting::SliceOrder;

use crate::http::pipeline::budget;
use crate::http::pipeline::router::NO_LEADER_LIMIT;
use crate::http::{HttpApp, proxy};
use crate::scrapes::Format;
use app::metrics::audience_of;
use app::requests::answer_memory::{Account, CountedBuffer};
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

pub(crate) async fn leader(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let mut leadership = app.leadership.clone();
    let known = tokio::time::timeout(NO_LEADER_LIMIT, leadership.wait_for(|now| now.leader.is_some())).await;
    let address = known.ok().and_then(|now| Some(now.ok()?.leader.as_ref()?.rpc_addr.clone()));
    let address = address.ok_or(ApiError::NoLeader)?;
    Ok(request.respond(&address))
}

pub(crate) async fn peers(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let mut addresses: Vec<_> = app.raft.members().into_iter().map(|member| member.rpc_addr).collect();
    addresses.order();
    Ok(request.respond(&addresses))
}

pub(crate) async fn regions(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    Ok(request.respond(&app.regions().alive()))
}

pub(crate) async fn replication(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let authoritative_region = app.regions().followed().unwrap_or_default().to_owned();
    let status = ReplicationStatus { authoritative_region, ..app.leader.replication.lock().clone() };
    Ok(request.respond(&status))
}

pub(crate) async fn raft_configuration(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let leader = app.servers().known_leader().map(|leader| leader.id);
    let server = |member: raft::Member| RaftServer {
        id: member.id.to_string(),
        node: format!("{}.{}", member.name, member.region),
        address: member.rpc_addr,
        leader: leader == Some(member.id),
        voter: member.voter,
        raft_protocol: "3".to_owned(),
    };
    let servers = app.raft.members().into_iter().map(server).collect();
    Ok(request.respond(&RaftConfiguration { servers, index: 0 }))
}

pub(crate) async fn metrics(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    if request.params.flag("list_namespaces")? {
        let audience = audience_of(app, request.secret()).await;
        return Ok(Response::typed(
            StatusCode::OK,
            "text/plain; charset=utf-8",
            proxy::metrics::namespace_lines(&audience).into(),
        ));
    }
    let format = match request.param("format") {
        "prometheus" if app.options.prometheus => Format::Prometheus,
        "prometheus" => {
            return Ok(Response::text(StatusCode::UNSUPPORTED_MEDIA_TYPE, "Prometheus is not enabled"));
        }
        _ => Format::Json { pretty: request.params.pretty() },
    };
    let account = match app.acls_enabled() {
        true => budget::account_of(app, request).await,
        // The metrics must be able to show a full budget, and no token can give them a share of their own.
        false => Account::new(&app.answer_memory, app::requests::team::Team::Management),
    };
    let audience = match app.options.public_job_metrics {
        true => Audience::Unlimited,
        false => audience_of(app, request.secret()).await,
    };
    let scrape = || {
        publish_gauges(app);
        match format {
            Format::Prometheus => {
                for_prometheus(app, &audience, &account).unwrap_or_else(ApiError::into_response)
            }
            Format::Json { pretty } => account.respond(&app.metrics.to_json(&audience, &app.clock), pretty),
        }
    };
    Ok(app.scrapes.share(format, &audience, scrape).await)
}

fn for_prometheus(app: &HttpApp, audience: &Audience, account: &Account) -> Result<Response, ApiError> {
    let mut buffer = CountedBuffer::new(account);
    let _told_by_finish = app.metrics.write_prometheus(audience, &mut buffer);
    let text = buffer.finish()?;
    Ok(Response {
        held: text.held,
        ..Response::typed(StatusCode::OK, "text/plain; version=0.0.4", text.bytes)
    })
}

/// Sets the gauges that are cheaper to compute on demand than to maintain.
fn publish_gauges(app: &HttpApp) {
    let state = app.state();
    let gauge = |name: &str, value: f64| app.metrics.gauge(name, &[]).set(value);
    gauge("nomad.state.index", state.index() as f64);
    gauge("nomad.state.jobs", state.job_count() as f64);
    gauge("nomad.server.sessions", app.sessions.count() as f64);
    gauge("nomad.http.answers.memory_used", app.answer_memory.used() as f64);
    gauge("nomad.http.answers.memory_limit", app.answer_memory.total() as f64);
    let (healthy, failure_tolerance) = app.servers().cluster_health();
    gauge("nomad.raft.is_leader", f64::from(app.leads()));
    gauge("nomad.raft.disk_full", f64::from(app.raft.is_disk_full()));
    gauge("nomad.nomad.autopilot.healthy", f64::from(healthy));
    gauge("nomad.nomad.autopilot.failure_tolerance", failure_tolerance as f64);
    gauge("nomad.regions.alive", app.regions().alive().len() as f64);
    if app.leads() && app.regions().followed().is_some() {
        gauge("nomad.replication.up_to_date", f64::from(app.leader.replication.lock().up_to_date));
    }
    for (name, value) in super::agent::raft_stats(app) {
        if let Ok(number) = value.parse::<f64>() {
            gauge(&format!("nomad.raft.{name}"), number);
        }
    }
}
