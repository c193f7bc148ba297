//! Types of the scheduler configuration and autopilot APIs.

use model::operator::{PreemptionConfig, SchedulerAlgorithm};

use crate::shape::shape;
use crate::time::GoDuration;

shape! {
    /// The response to reading the scheduler configuration.
    SchedulerAnswer as "SchedulerConfigurationResponse" {
        "Index" index: u64,
        "KnownLeader" known_leader: bool,
        "LastContact" last_contact: u64,
        "NextToken" next_token: String,
        /// The configuration.
        "SchedulerConfig" scheduler_config: SchedulerConfiguration,
    }
    /// The response to changing the scheduler configuration.
    SchedulerUpdated {
        "Index" index: u64,
        /// False if `cas` did not match, so that nothing changed.
        "Updated" updated: bool,
    }
    /// The scheduler's settings for the whole cluster.
    SchedulerConfiguration {
        "CreateIndex" create_index: u64,
        /// If true, a task may use memory up to its `MemoryMaxMB`.
        "MemoryOversubscriptionEnabled" memory_oversubscription: bool,
        "ModifyIndex" modify_index: u64,
        /// Stored and without effect.
        "NodeLimitForFeasibilityChecks" node_limit_for_feasibility_checks: u64,
        /// If true, no evaluation is processed.
        "PauseEvalBroker" pause_eval_broker: bool,
        /// The job types that may evict allocations of lower priority.
        "PreemptionConfig" preemption: Preemption,
        /// If true, only management tokens may register, dispatch and scale jobs.
        "RejectJobRegistration" reject_job_registration: bool,
        /// `binpack` fills few nodes, and `spread` prefers the emptiest.
        "SchedulerAlgorithm" algorithm: String,
    }
    /// The job types that may preempt others.
    Preemption as "PreemptionConfig" {
        /// True if batch jobs may.
        "BatchSchedulerEnabled" batch: bool,
        /// True if service jobs may.
        "ServiceSchedulerEnabled" service: bool,
        /// True if sysbatch jobs may.
        "SysBatchSchedulerEnabled" sysbatch: bool,
        /// True if system jobs may.
        "SystemSchedulerEnabled" system: bool,
    }
    /// When a server counts as healthy, and when the leader removes a dead one.
    Autopilot as "AutopilotConfiguration" {
        /// If true, the leader removes dead servers, as long as three voters remain.
        "CleanupDeadServers" cleanup_dead_servers: bool,
        "CreateIndex" create_index: u64,
        /// Has no effect.
        "DisableUpgradeMigration" disable_upgrade_migration: bool,
        /// Has no effect.
        "EnableCustomUpgrades" enable_custom_upgrades: bool,
        /// If true, each redundancy zone has one voter, and its other servers stand by.
        "EnableRedundancyZones" enable_redundancy_zones: bool,
        /// A server that has been silent for longer is unhealthy.
        "LastContactThreshold" last_contact_threshold: GoDuration,
        /// A server that is more entries behind the leader is unhealthy.
        "MaxTrailingLogs" max_trailing_logs: u64,
        /// The leader removes no server if fewer voters than this would remain.
        "MinQuorum" min_quorum: u64,
        "ModifyIndex" modify_index: u64,
        /// A server that has not responded for this long is dead.
        "ServerStabilizationTime" server_stabilization_time: GoDuration,
    }
    /// The health of the servers.
    AutopilotHealth {
        /// How many more servers may fail before the quorum is lost.
        "FailureTolerance" failure_tolerance: u64,
        /// True if all servers are healthy.
        "Healthy" healthy: bool,
        /// The id of the leader.
        "Leader" leader: String,
        /// One entry for each server.
        "Servers" servers: Vec<ServerHealth>,
        /// The ids of the servers that vote.
        "Voters" voters: Vec<String>,
    }
    /// The health of one server.
    ServerHealth like crate::agent::RaftServer {
        "Address" address: String,
        /// How many of the leader's log entries it lacks.
        "EntriesBehind" entries_behind: u64,
        /// True if it responds and keeps up with the log.
        "Healthy" healthy: bool,
        "ID" id: String,
        /// The time since its last contact with the leader.
        "LastContact" last_contact: GoDuration,
        /// The index of its last log entry.
        "LastIndex" last_index: u64,
        /// The term of its last log entry.
        "LastTerm" last_term: u64,
        "Leader" leader: bool,
        /// Its name.
        "Name" name: String,
        /// How it follows the leader: `current`, `gaining` or `not gaining`. Empty if no leader has said so.
        "Progress" progress: String,
        /// The usual time for a message from the leader to it and back.
        "RoundTrip" round_trip: GoDuration,
        /// Whether it responds, such as `alive` or `failed`.
        "SerfStatus" serf_status: String,
        /// When its health last changed, in RFC 3339.
        "StableSince" stable_since: String,
        /// The version that it reports.
        "Version" version: String,
        "Voter" voter: bool,
        /// Why it is not gaining; empty otherwise.
        "Warning" warning: String,
    }
}

impl From<&model::SchedulerConfiguration> for SchedulerConfiguration {
    fn from(config: &model::SchedulerConfiguration) -> Self {
        let preemption = config.preemption;
        SchedulerConfiguration {
            create_index: config.create_index,
            memory_oversubscription: config.memory_oversubscription,
            modify_index: config.modify_index,
            node_limit_for_feasibility_checks: config.node_limit_for_feasibility_checks,
            pause_eval_broker: config.pause_eval_broker,
            preemption: Preemption {
                batch: preemption.batch,
                service: preemption.service,
                sysbatch: preemption.sysbatch,
                system: preemption.system,
            },
            reject_job_registration: config.reject_job_registration,
            algorithm: config.algorithm.as_str().to_owned(),
        }
    }
}

impl SchedulerConfiguration {
    /// Converts to the model.
    ///
    /// # Errors
    /// The scheduler algorithm is unknown.
    pub fn into_model(self) -> Result<model::SchedulerConfiguration, String> {
        let algorithm = match self.algorithm.as_str() {
            "" | "binpack" => SchedulerAlgorithm::Binpack,
            "spread" => SchedulerAlgorithm::Spread,
            other => return Err(format!("invalid scheduler algorithm: {other}")),
        };
        Ok(model::SchedulerConfiguration {
            algorithm,
            preemption: PreemptionConfig {
                system: self.preemption.system,
                sysbatch: self.preemption.sysbatch,
                batch: self.preemption.batch,
                service: self.preemption.service,
            },
            memory_oversubscription: self.memory_oversubscription,
            reject_job_registration: self.reject_job_registration,
            pause_eval_broker: self.pause_eval_broker,
            node_limit_for_feasibility_checks: self.node_limit_for_feasibility_checks,
            ..model::SchedulerConfiguration::default()
        })
    }
}

impl From<&model::AutopilotConfiguration> for Autopilot {
    fn from(config: &model::AutopilotConfiguration) -> Self {
        Autopilot {
            cleanup_dead_servers: config.cleanup_dead_servers,
            create_index: config.create_index,
            disable_upgrade_migration: config.disable_upgrade_migration,
            enable_custom_upgrades: config.enable_custom_upgrades,
            enable_redundancy_zones: config.enable_redundancy_zones,
            last_contact_threshold: GoDuration(config.last_contact_threshold_ns),
            max_trailing_logs: config.max_trailing_logs,
            min_quorum: config.min_quorum,
            modify_index: config.modify_index,
            server_stabilization_time: GoDuration(config.server_stabilization_time_ns),
        }
    }
}

impl From<Autopilot> for model::AutopilotConfiguration {
    fn from(config: Autopilot) -> Self {
        model::AutopilotConfiguration {
            cleanup_dead_servers: config.cleanup_dead_servers,
            last_contact_threshold_ns: config.last_contact_threshold.0,
            max_trailing_logs: config.max_trailing_logs,
            min_quorum: config.min_quorum,
            server_stabilization_time_ns: config.server_stabilization_time.0,
            enable_redundancy_zones: config.enable_redundancy_zones,
            disable_upgrade_migration: config.disable_upgrade_migration,
            enable_custom_upgrades: config.enable_custom_upgrades,
            ..model::AutopilotConfiguration::default()
        }
    }
}
