//! Handlers for `/v1/agent/self`, `/v1/agent/health` and `/v1/agent/members`.

use std::collections::BTreeMap;
use std::sync::Arc;

use api::agent::{AgentSelf, HealthOf, Member, Members};
use controllers::directory::Status;
use controllers::health::Fault;
use http::StatusCode;
use model::region::RegionServer;
use sorting::{Inserted, SliceOrder};

use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

pub(crate) async fn own(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let me = app.raft.server_id();
    let member = app.raft.servers().into_iter().find(|member| member.id == me);
    let member = member.map(|found| member_of(app, found)).unwrap_or_default();
    let text = |value: &dyn ToString| value.to_string();
    let leader =
        app.leadership.borrow().leader.as_ref().map(|leader| leader.rpc_addr.clone()).unwrap_or_default();
    let nomad: BTreeMap<String, String> = [
        ("server".to_owned(), text(&true)),
        ("leader".to_owned(), text(&app.leads())),
        ("leader_addr".to_owned(), leader),
        ("bootstrap".to_owned(), text(&(app.options.raft.bootstrap_expect == 1))),
        ("services".to_owned(), app.services().where_services_go()),
        ("known_regions".to_owned(), text(&app.regions().alive().len())),
    ]
    .into();
    let serf = [("members".to_owned(), text(&app.raft.members().len()))].into();
    let runtime = [
        ("arch".to_owned(), runtime::PROCESSOR.to_owned()),
        ("kernel.name".to_owned(), std::env::consts::OS.to_owned()),
        ("version".to_owned(), runtime::DROVER_VERSION.to_owned()),
    ];
    let mut stats: BTreeMap<String, BTreeMap<String, String>> = [
        ("nomad".to_owned(), nomad),
        ("feature_levels".to_owned(), feature_levels(app)),
        ("raft".to_owned(), raft_stats(app).into_iter().inserted()),
        ("serf".to_owned(), serf),
        ("runtime".to_owned(), runtime.into()),
    ]
    .into();
    if let Some(agent) = &app.options.local_agent {
        stats.insert("client".to_owned(), agent.stats().into_iter().inserted());
    }
    let member = serde_json::to_value(member).map_err(|error| ApiError::Internal(error.to_string()))?;
    let mut config = app.options.config_json.clone();
    api::agent::complete_config(&mut config, runtime::COMPAT_VERSION);
    let answer = AgentSelf { config, member, stats };
    Ok(request.respond(&answer))
}

/// The cluster's feature level, and the highest that each server knows.
fn feature_levels(app: &HttpApp) -> BTreeMap<String, String> {
    let known = |server: raft::Member| (format!("{}.{}", server.name, server.region), server.feature_level());
    let cluster = ("cluster".to_owned(), app.state().feature_level());
    let all = app.raft.servers().into_iter().map(known).chain([cluster]);
    all.map(|(name, level)| (name, level.to_string())).inserted()
}

/// Raft's statistics as strings.
pub(crate) fn raft_stats(app: &HttpApp) -> Vec<(String, String)> {
    let stats = app.raft.stats();
    let position = |index: Option<u64>| index.unwrap_or(0);
    let figures = [
        ("term", stats.term),
        ("last_log_index", position(stats.last_log_index)),
        ("commit_index", position(stats.commit_index)),
        ("applied_index", position(stats.applied_log_index)),
        ("last_snapshot_index", position(stats.snapshot_log_index)),
        ("installed_snapshots", stats.installed_snapshots),
        ("purged_index", position(stats.purged_log_index)),
        ("log_entries", stats.log_entries),
        ("entries_written", stats.entries_written),
        ("syncs", stats.syncs),
        ("sync_p50_us", stats.sync_p50_us),
        ("queue_commands", stats.queue_commands),
        ("poisoned_commands", stats.poisoned_commands),
        ("replayed_on_start", stats.replayed_on_start),
        ("start_ms", stats.start_ms),
        ("num_peers", app.raft.members().len().saturating_sub(1) as u64),
    ];
    let mut texts: Vec<_> = figures.map(|(name, value)| (name.to_owned(), value.to_string())).into();
    texts.push(("state".to_owned(), if app.leads() { "Leader" } else { "Follower" }.to_owned()));
    texts.push(("state_source".to_owned(), format!("{:?}", stats.state_source)));
    texts
}

/// Reports the health of the server, the client or both. Answers 500 if one is unhealthy.
pub(crate) async fn health(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let asked = request.params.get("type").unwrap_or_default();
    let mut answer: BTreeMap<&str, HealthOf> = BTreeMap::new();
    let well =
        |ok: bool, fault: &str| HealthOf { ok, message: if ok { "ok".into() } else { fault.to_owned() } };
    if asked.is_empty() || asked == "server" {
        // Leader contact is checked now; everything else comes from the last probe.
        let fault = app.servers().seen(app.raft.server_id()).fault.filter(|fault| *fault != Fault::CutOff);
        let health = match fault {
            Some(fault) => well(false, &fault.to_string()),
            None => well(app.servers().known_leader().is_some(), "No cluster leader"),
        };
        answer.insert("server", health);
    }
    match &app.options.local_agent {
        Some(agent) if asked.is_empty() || asked == "client" => {
            let fault = agent.fault();
            answer.insert("client", well(fault.is_none(), &fault.unwrap_or_default()));
        }
        None if asked == "client" => {
            answer.insert("client", well(false, "client not enabled"));
        }
        _ => {}
    }
    if answer.values().all(|health| health.ok) {
        return Ok(request.respond(&answer));
    }
    let text = serde_json::to_string(&answer).map_err(|error| ApiError::Internal(error.to_string()))?;
    Ok(Response::text(StatusCode::INTERNAL_SERVER_ERROR, text))
}

pub(crate) async fn members(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let me = &app.options.raft;
    let mut members: Vec<_> = app.raft.servers().into_iter().map(|member| member_of(app, member)).collect();
    members.extend(
        app.regions().members().into_iter().map(|(region, server, status)| shown(&region, server, status)),
    );
    members.order_by(|left, right| left.name.cmp(&right.name));
    let answer = Members {
        server_name: me.name.clone(),
        server_region: me.region.clone(),
        server_dc: me.datacenter.clone(),
        members,
    };
    Ok(request.respond(&answer))
}

fn member_of(app: &HttpApp, member: raft::Member) -> Member {
    let status = if app.servers().reachable(member.id) { Status::Alive } else { Status::Failed };
    let zone = member.zone().map(|zone| ("ap_zone".to_owned(), zone.to_owned()));
    let abstains = member.abstains().then(|| ("nonvoter".to_owned(), "1".to_owned()));
    let mut shown = shown(&member.region.clone(), app.regions().entry_of(member), status);
    shown.tags.extend(zone.into_iter().chain(abstains));
    let expect = app.options.raft.bootstrap_expect;
    shown.tags.insert("expect".to_owned(), expect.to_string());
    shown.tags.extend((expect == 1).then(|| ("bootstrap".to_owned(), "1".to_owned())));
    shown
}

fn shown(region: &str, server: RegionServer, status: Status) -> Member {
    let (addr, port) = gotext::split_host_port(&server.rpc_addr).unwrap_or((&server.rpc_addr, "0"));
    let tags = [
        ("role", "nomad"),
        ("region", region),
        ("dc", &server.datacenter),
        ("build", runtime::COMPAT_VERSION),
        ("raft_vsn", "3"),
        ("vsn", "1"),
        ("id", &server.id.to_string()),
        ("rpc_addr", addr),
        ("port", port),
    ];
    let status = match status {
        Status::Alive => "alive",
        Status::Failed => "failed",
        Status::Left => "left",
    };
    Member {
        name: format!("{}.{region}", server.name),
        addr: addr.to_owned(),
        port: if server.serf_port == 0 { port.parse().unwrap_or(0) } else { server.serf_port as _ },
        tags: tags.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).inserted(),
        status: status.to_owned(),
        protocol_min: 1,
        protocol_max: 5,
        protocol_cur: 2,
        delegate_min: 2,
        delegate_max: 5,
        delegate_cur: 4,
    }
}
