//! Converts the configuration to server options.

#[cfg(test)]
mod tests;

use super::data_dir::DataDir;
use super::proxy::Local;
use super::sockets::Addresses;
use config::Config;
use config::{Server, bytes};
use model::operator::{PreemptionConfig, SchedulerAlgorithm};
use model::{AutopilotConfiguration, SchedulerConfiguration};
use runtime::DROVER_VERSION;
use server::{HeartbeatTimes, KeyTimes, Limits, Options, RaftOptions, SearchLimits, Thresholds};
use std::sync::Arc;
use std::time::Duration;

/// Evaluations processed at a time. Workers mostly wait for commits, so there are more of them than cores.
const WORKERS: usize = 32;
/// The default of `server.acl_token_gc_threshold`.
const TOKEN_GC: Duration = Duration::from_secs(3_600);

pub(super) fn options(
    config: &Config,
    data_dir: &DataDir,
    addresses: &Addresses,
    transport: &transport::Transport,
    local: Arc<Local>,
) -> Options {
    let server = &config.server;
    Options {
        raft: RaftOptions { transport: transport.clone(), ..raft(config, data_dir, addresses) },
        serf_port: config.ports.serf,
        snapshot_key_file: Some(&server.snapshot_key_file).filter(|path| !path.is_empty()).map(Into::into),
        await_restore: server.await_restore,
        snapshot_schedule: server.snapshot_schedule.clone(),
        notifications: server.notifications.clone(),
        autoscaling: server.autoscaling.clone(),
        limits: limits(server, &config.limits),
        scheduler: scheduler(server),
        autopilot: autopilot(&config.autopilot),
        root_keys: root_keys(server),
        keystore_dir: data_dir.server.join("keystore"),
        machine_dir: super::membership::dir(config),
        heartbeats: HeartbeatTimes {
            ttl_ms: ms(server.min_heartbeat_ttl),
            grace_ms: ms(server.heartbeat_grace),
            failover_ms: ms(server.failover_heartbeat_ttl),
        },
        gc: Thresholds {
            job_ns: ns(server.job_gc_threshold),
            eval_ns: ns(server.eval_gc_threshold),
            batch_eval_ns: ns(server.batch_eval_gc_threshold),
            deployment_ns: ns(server.deployment_gc_threshold),
            node_ns: ns(server.node_gc_threshold),
        },
        acl: config.acl.clone(),
        oidc_issuer: server.oidc_issuer.clone(),
        authoritative_region: config.server.authoritative_region.clone(),
        consul: config.consul.clone(),
        separate_namespaces: config.discovery.separate_namespaces,
        consul_search: server::ConsulSearch {
            beside: None,
            is_upgraded: super::origin::is_from_earlier_release(config),
        },
        vault: config.vault.clone(),
        token_gc_ns: ns(Some(server.acl_token_gc_threshold).filter(|set| !set.is_zero()).unwrap_or(TOKEN_GC)),
        gc_interval_ms: ms(server.job_gc_interval),
        workers: server.num_schedulers.map_or(WORKERS, |count| usize::try_from(count).unwrap_or(WORKERS)),
        rpc_connections: super::listeners::rpc(config),
        introduction: server.client_introduction.clone(),
        prometheus: config.telemetry.prometheus_metrics,
        public_job_metrics: config.telemetry.public_job_metrics,
        http_headers: config
            .http_api_response_headers
            .iter()
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect(),
        ui: config.ui.clone(),
        // Serializing plain data cannot fail, and an empty response is better than a failed start.
        config_json: config.shown(),
        local_agent: config.client.enabled.then_some(local as Arc<dyn server::LocalAgent>),
    }
}

fn limits(server: &Server, of_agent: &config::Limits) -> Limits {
    let (usual, search) = (Limits::default(), &server.search);
    let source_max = bytes(&server.job_max_source_size).and_then(|bytes| bytes.try_into().ok());
    if source_max.is_none() {
        tracing::warn!("server.job_max_source_size is not a size such as \"2M\" and has no effect");
    }
    Limits {
        default_priority: server.job_default_priority.into(),
        priority_max: server.job_max_priority.into(),
        count_max: if server.job_max_count == 0 { usual.count_max } else { server.job_max_count.into() },
        eval_backlog_max: match server.eval_backlog_limit {
            0 => usual.eval_backlog_max,
            limit => limit as usize,
        },
        answer_memory: super::memory::budget(of_agent),
        source_max: source_max.unwrap_or(usual.source_max),
        event_buffer: server.enable_event_broker.then_some(server.event_buffer_size as usize),
        search: SearchLimits {
            fuzzy: search.fuzzy_enabled,
            text_min: search.min_term_length.max(1) as usize,
            objects_max: search
                .limit_query
                .filter(|max| *max > 0)
                .map_or(usual.search.objects_max, |max| max as usize),
            matches_max: search
                .limit_results
                .filter(|max| *max > 0)
                .map_or(usual.search.matches_max, |max| max as usize),
        },
    }
}

fn autopilot(block: &config::Autopilot) -> AutopilotConfiguration {
    let initial = AutopilotConfiguration::initial();
    AutopilotConfiguration {
        cleanup_dead_servers: block.cleanup_dead_servers.unwrap_or(initial.cleanup_dead_servers),
        enable_redundancy_zones: block.enable_redundancy_zones.unwrap_or(initial.enable_redundancy_zones),
        last_contact_threshold_ns: ns(block.last_contact_threshold),
        max_trailing_logs: block.max_trailing_logs,
        min_quorum: block.min_quorum,
        server_stabilization_time_ns: ns(block.server_stabilization_time),
        ..initial
    }
}

fn root_keys(server: &Server) -> KeyTimes {
    let or = |set: Duration, usual| if set.is_zero() { usual } else { set };
    // A new node is refused if the key of its introduction token is gone.
    let introduction = Some(&server.client_introduction).filter(|block| block.enforcement == "strict");
    let token_life = introduction.map_or(Duration::ZERO, |block| block.max_identity_ttl);
    KeyTimes {
        rotation_ns: ns(or(server.root_key_rotation_threshold, Duration::from_hours(720))),
        gc_ns: ns(or(server.root_key_gc_threshold, Duration::from_hours(1)).max(token_life)),
        gc_interval_ms: ms(or(server.root_key_gc_interval, Duration::from_mins(10))),
    }
}

fn scheduler(server: &Server) -> SchedulerConfiguration {
    let config = &server.default_scheduler_config;
    let preempts = &config.preemption_config;
    let tracked = server.job_tracked_versions;
    SchedulerConfiguration {
        algorithm: if config.scheduler_algorithm == "spread" {
            SchedulerAlgorithm::Spread
        } else {
            SchedulerAlgorithm::Binpack
        },
        preemption: PreemptionConfig {
            system: preempts.system_scheduler_enabled,
            sysbatch: preempts.sysbatch_scheduler_enabled,
            batch: preempts.batch_scheduler_enabled,
            service: preempts.service_scheduler_enabled,
        },
        memory_oversubscription: config.memory_oversubscription_enabled,
        reject_job_registration: config.reject_job_registration,
        pause_eval_broker: config.pause_eval_broker,
        tracked_versions: if tracked == Server::default().job_tracked_versions { 0 } else { tracked },
        ..SchedulerConfiguration::default()
    }
}

fn raft(config: &Config, data_dir: &DataDir, addresses: &Addresses) -> RaftOptions {
    let (server, timing) = (&config.server, config.server.raft_timing());
    RaftOptions {
        data_dir: data_dir.server.clone(),
        name: config.node_name(),
        region: config.region.clone(),
        datacenter: config.datacenter.clone(),
        rpc_advertise: addresses.rpc_advertise.clone(),
        http_advertise: addresses.http_advertise.clone(),
        version: DROVER_VERSION.to_owned(),
        zone: server.redundancy_zone.clone(),
        abstains: server.non_voting_server,
        waits_for_third: config.tls.managed,
        bootstrap_expect: usize::try_from(server.bootstrap_expect).unwrap_or(usize::MAX),
        retry_join: server.join().addresses(),
        heartbeat_ms: ms(timing.heartbeat),
        election_min_ms: ms(timing.election_min),
        election_max_ms: ms(timing.election_max),
        snapshot_after_entries: server.raft_snapshot_threshold,
        keep_entries: server.raft_trailing_logs,
        durable: data_dir.durable(),
        ..RaftOptions::default()
    }
}

fn ms(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

fn ns(duration: Duration) -> i64 {
    i64::try_from(duration.as_nanos()).unwrap_or(i64::MAX)
}
