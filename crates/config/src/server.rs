//! The `server` block.
//!
//! The keys are Nomad's. Keys of features that Drover lacks have no field: `unsupported.rs` removes them first, with an
//! error or a warning.

use super::{duration, join::ServerJoin};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const HOUR: Duration = Duration::from_secs(3600);
const MINUTE: Duration = Duration::from_secs(60);

/// `server { … }`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Server {
    /// Whether this agent is a server.
    pub enabled: bool,
    /// How many servers make the first cluster; the same number on every one. 0 for a server that joins an existing one.
    pub bootstrap_expect: u32,
    /// The server's [redundancy zone](servers.md#redundancy-zones), which counts with `autopilot.enable_redundancy_zones`.
    pub redundancy_zone: String,
    /// The server follows the log without a vote, unless the cluster would have fewer than three voters.
    pub non_voting_server: bool,
    /// Where the replicated state lives. Default `<data_dir>/server`.
    pub data_dir: String,
    /// The region from which all others copy policies, global tokens, namespaces and node pools while ACLs are on.
    /// This region if unset.
    pub authoritative_region: String,
    /// File with a key that seals the root keys in every snapshot, for clients that cannot send one. Nomad has no such key.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub snapshot_key_file: String,
    /// The URL at which others reach this API to verify workload identities. It becomes their claim `iss`, and turns on
    /// `/.well-known/openid-configuration`. Give every server the same.
    #[serde(rename(serialize = "OIDCIssuer"))]
    pub oidc_issuer: String,
    /// How to find the other servers.
    pub server_join: ServerJoin,
    /// Older form of `server_join.retry_join`; both are used.
    #[serde(serialize_with = "super::join::without_secrets")]
    pub retry_join: Vec<String>,
    /// Older form of `server_join.start_join`; both are used.
    #[serde(serialize_with = "super::join::without_secrets")]
    pub start_join: Vec<String>,
    /// Older form of `server_join.retry_interval`; wins when set.
    #[serde(with = "duration::option")]
    pub retry_interval: Option<Duration>,
    /// Older form of `server_join.retry_max`; wins when not 0.
    #[serde(rename(serialize = "RetryMaxAttempts"))]
    pub retry_max: u32,
    /// Whether a server that left comes back by itself.
    pub rejoin_after_leave: bool,

    /// Time beyond its TTL that a connected node may be silent before its allocations are replaced.
    #[serde(with = "duration")]
    pub heartbeat_grace: Duration,
    /// The heartbeat TTL that nodes get.
    #[serde(rename(serialize = "MinHeartbeatTTL"), with = "duration")]
    pub min_heartbeat_ttl: Duration,
    /// Time that a node has to reconnect after its connection ended or the leader changed.
    #[serde(rename(serialize = "FailoverHeartbeatTTL"), with = "duration")]
    pub failover_heartbeat_ttl: Duration,
    /// Has no effect: heartbeats are not capped.
    pub max_heartbeats_per_second: f64,

    /// Pause between two collections of dead jobs.
    #[serde(rename(serialize = "JobGCInterval"), with = "duration")]
    pub job_gc_interval: Duration,
    /// Age at which a dead job is collected.
    #[serde(rename(serialize = "JobGCThreshold"), with = "duration")]
    pub job_gc_threshold: Duration,
    /// Age at which a finished evaluation is collected.
    #[serde(rename(serialize = "EvalGCThreshold"), with = "duration")]
    pub eval_gc_threshold: Duration,
    /// Age at which a finished evaluation of a batch job is collected.
    #[serde(rename(serialize = "BatchEvalGCThreshold"), with = "duration")]
    pub batch_eval_gc_threshold: Duration,
    /// How long an expired ACL token is kept. 1h if unset.
    #[serde(
        rename(serialize = "ACLTokenGCThreshold"),
        serialize_with = "duration::as_text",
        deserialize_with = "duration::deserialize"
    )]
    pub acl_token_gc_threshold: Duration,
    /// Age at which a node that is down is forgotten.
    #[serde(rename(serialize = "NodeGCThreshold"), with = "duration")]
    pub node_gc_threshold: Duration,
    /// Age at which a finished deployment is collected.
    #[serde(rename(serialize = "DeploymentGCThreshold"), with = "duration")]
    pub deployment_gc_threshold: Duration,
    /// How long a [root key](backups.md#rotate-the-root-key) is active. Default: `"720h"`.
    #[serde(
        rename(serialize = "RootKeyRotationThreshold"),
        serialize_with = "duration::as_text",
        deserialize_with = "duration::deserialize"
    )]
    pub root_key_rotation_threshold: Duration,
    /// A retired root key stays for at least the rotation threshold and this time. Default: `"1h"`.
    #[serde(
        rename(serialize = "RootKeyGCThreshold"),
        serialize_with = "duration::as_text",
        deserialize_with = "duration::deserialize"
    )]
    pub root_key_gc_threshold: Duration,
    /// Pause between two collections of root keys. Default: `"10m"`.
    #[serde(
        rename(serialize = "RootKeyGCInterval"),
        serialize_with = "duration::as_text",
        deserialize_with = "duration::deserialize"
    )]
    pub root_key_gc_interval: Duration,

    /// Untagged versions of a job that are kept. As many revisions are kept too, so changes of counts push none out.
    pub job_tracked_versions: u32,
    /// Highest priority a job may have.
    pub job_max_priority: i32,
    /// Priority of a job that names none.
    pub job_default_priority: i32,
    /// Largest sum of a job's counts, also when it is scaled. 0 means the default. Default: 50000.
    pub job_max_count: u32,
    /// Largest job source kept for display, bytes or a text such as `"1M"`.
    pub job_max_source_size: String,
    /// Evaluations that may wait for the scheduler before new jobs wait too, and then get 429. 0 means the default.
    /// Default: 100000.
    pub eval_backlog_limit: u32,
    /// Scheduling workers. Default: 32.
    pub num_schedulers: Option<u32>,
    /// Kinds of job scheduled here. Empty (the default) means all: service, batch, system, sysbatch.
    pub enabled_schedulers: Vec<String>,
    /// Past changes that a new listener of `/v1/event/stream` can get.
    pub event_buffer_size: u32,
    /// Whether the event stream is offered.
    pub enable_event_broker: bool,

    /// Interval of the leader's heartbeats between servers. Default 100 ms × `raft_multiplier`.
    #[serde(with = "duration::option")]
    pub raft_heartbeat: Option<Duration>,
    /// Time that a candidate has to announce itself. The difference to `raft_election_max` is the range of the random
    /// election delay. Default 300 ms × `raft_multiplier`.
    #[serde(with = "duration::option")]
    pub raft_election_min: Option<Duration>,
    /// How long followers wait for a silent leader. Default 600 ms × `raft_multiplier`.
    #[serde(with = "duration::option")]
    pub raft_election_max: Option<Duration>,
    /// Stretches the three raft timings for slow networks, 1 to 10.
    pub raft_multiplier: u32,
    /// Log entries between two snapshots.
    pub raft_snapshot_threshold: u64,
    /// Log entries kept behind a snapshot for followers that lag.
    pub raft_trailing_logs: u64,

    /// The scheduler's configuration until an operator changes the stored one.
    pub default_scheduler_config: SchedulerConfig,
    /// Limits of the search endpoint.
    pub search: Search,
    /// Which new nodes may register.
    pub client_introduction: super::ClientIntroduction,
    /// The built-in [autoscaler](../guides/autoscaling.md). Give every server the same block. Nomad has none.
    #[serde(skip_serializing_if = "super::Autoscaling::is_unset")]
    pub autoscaling: super::Autoscaling,
    /// Refuses reads of services until [a backup is restored](../operate/recovery.md#restore-a-backup) or a service is registered, so that a proxy keeps its routes. Nomad has none.
    pub await_restore: bool,
    /// With this block, the leader writes [backups by the clock](../operate/backups.md). Give it to every server. Nomad has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_schedule: Option<super::SnapshotSchedule>,
    /// With this block, the leader [posts what needs attention](../operate/notifications.md). Give it to every server, or use `drover setup notifications`, whose settings replace it. Nomad has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub notifications: Option<super::Notifications>,
}

/// The three timings of consensus.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RaftTiming {
    /// Interval of the leader's heartbeats.
    pub heartbeat: Duration,
    /// The time that a candidate has to announce itself.
    pub election_min: Duration,
    /// How long followers wait for a silent leader.
    pub election_max: Duration,
}

impl Server {
    /// The timings of consensus with the multiplier applied to those that are not set.
    pub fn raft_timing(&self) -> RaftTiming {
        let scaled = |ms: u64| Duration::from_millis(ms) * self.raft_multiplier.clamp(1, 10);
        RaftTiming {
            heartbeat: self.raft_heartbeat.unwrap_or(scaled(100)),
            election_min: self.raft_election_min.unwrap_or(scaled(300)),
            election_max: self.raft_election_max.unwrap_or(scaled(600)),
        }
    }

    /// `server_join` with the older keys beside it folded in.
    pub fn join(&self) -> ServerJoin {
        let mut join = self.server_join.clone();
        join.start_join.extend(self.start_join.iter().cloned());
        join.retry_join.extend(self.retry_join.iter().cloned());
        join.retry_interval = self.retry_interval.unwrap_or(join.retry_interval);
        if self.retry_max != 0 {
            join.retry_max = self.retry_max;
        }
        join
    }
}

impl Default for Server {
    fn default() -> Self {
        Server {
            enabled: false,
            bootstrap_expect: 0,
            redundancy_zone: String::new(),
            non_voting_server: false,
            data_dir: String::new(),
            authoritative_region: String::new(),
            snapshot_key_file: String::new(),
            oidc_issuer: String::new(),
            server_join: ServerJoin::default(),
            retry_join: Vec::new(),
            start_join: Vec::new(),
            retry_interval: None,
            retry_max: 0,
            rejoin_after_leave: false,
            heartbeat_grace: Duration::from_secs(7),
            min_heartbeat_ttl: Duration::from_secs(3),
            failover_heartbeat_ttl: Duration::from_secs(30),
            max_heartbeats_per_second: 0.0,
            job_gc_interval: 5 * MINUTE,
            job_gc_threshold: 4 * HOUR,
            eval_gc_threshold: HOUR,
            batch_eval_gc_threshold: 24 * HOUR,
            acl_token_gc_threshold: Duration::ZERO,
            node_gc_threshold: 24 * HOUR,
            deployment_gc_threshold: HOUR,
            root_key_rotation_threshold: Duration::ZERO,
            root_key_gc_threshold: Duration::ZERO,
            root_key_gc_interval: Duration::ZERO,
            job_tracked_versions: model::operator::DEFAULT_TRACKED_VERSIONS,
            job_max_priority: 100,
            job_default_priority: 50,
            job_max_count: 0,
            eval_backlog_limit: 0,
            job_max_source_size: "1M".to_owned(),
            num_schedulers: None,
            enabled_schedulers: Vec::new(),
            event_buffer_size: 100,
            enable_event_broker: true,
            raft_heartbeat: None,
            raft_election_min: None,
            raft_election_max: None,
            raft_multiplier: 1,
            raft_snapshot_threshold: 20_000,
            raft_trailing_logs: 2_000,
            default_scheduler_config: SchedulerConfig::default(),
            search: Search::default(),
            client_introduction: Default::default(),
            autoscaling: Default::default(),
            await_restore: false,
            snapshot_schedule: None,
            notifications: None,
        }
    }
}

/// `default_scheduler_config { … }`: what `/v1/operator/scheduler/configuration` starts with.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct SchedulerConfig {
    /// `binpack` or `spread`.
    pub scheduler_algorithm: String,
    /// Whether tasks may use `memory_max`.
    pub memory_oversubscription_enabled: bool,
    /// Refuse registrations without a management token.
    pub reject_job_registration: bool,
    /// Stop handing out evaluations.
    pub pause_eval_broker: bool,
    /// Which kinds of job may preempt.
    pub preemption_config: PreemptionConfig,
}

impl Default for SchedulerConfig {
    fn default() -> Self {
        SchedulerConfig {
            scheduler_algorithm: "binpack".to_owned(),
            memory_oversubscription_enabled: false,
            reject_job_registration: false,
            pause_eval_broker: false,
            preemption_config: PreemptionConfig::default(),
        }
    }
}

/// `preemption_config { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct PreemptionConfig {
    /// System jobs may preempt.
    pub system_scheduler_enabled: bool,
    /// Sysbatch jobs may preempt.
    pub sysbatch_scheduler_enabled: bool,
    /// Batch jobs may preempt.
    pub batch_scheduler_enabled: bool,
    /// Services may preempt.
    pub service_scheduler_enabled: bool,
}

impl Default for PreemptionConfig {
    fn default() -> Self {
        PreemptionConfig {
            system_scheduler_enabled: true,
            sysbatch_scheduler_enabled: false,
            batch_scheduler_enabled: false,
            service_scheduler_enabled: false,
        }
    }
}

/// `search { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Search {
    /// Whether the fuzzy search is offered.
    pub fuzzy_enabled: bool,
    /// Objects of each kind that a fuzzy search examines. Default: all.
    #[serde(serialize_with = "shown_or::<20, _>")]
    pub limit_query: Option<u32>,
    /// Matches of each kind in a response. Default: 20.
    #[serde(serialize_with = "shown_or::<100, _>")]
    pub limit_results: Option<u32>,
    /// Shortest text of a fuzzy search.
    pub min_term_length: u32,
}

impl Default for Search {
    fn default() -> Self {
        Search { fuzzy_enabled: true, limit_query: None, limit_results: None, min_term_length: 2 }
    }
}

/// The API shows Nomad's default for a limit that is not set.
fn shown_or<const DEFAULT: u32, S: serde::Serializer>(limit: &Option<u32>, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_u32(limit.unwrap_or(DEFAULT))
}
