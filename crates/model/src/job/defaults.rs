//! The default values of jobs, as Nomad documents them.
//!
//! The `api` crate knows which fields a request omitted and fills them from here.

use super::{
    DelayFunction, EphemeralDisk, JobType, LogConfig, MigrateStrategy, ReschedulePolicy, Resources,
    RestartMode, RestartPolicy, UpdateStrategy,
};
use crate::job::HealthCheck;

pub const SECOND_NS: i64 = 1_000_000_000;
const MINUTE_NS: i64 = 60 * SECOND_NS;
const HOUR_NS: i64 = 60 * MINUTE_NS;

pub const DEFAULT_PRIORITY: i64 = 50;
pub const DEFAULT_REGION: &str = "global";
pub const DEFAULT_NODE_POOL: &str = "default";
/// The pool that every node is in.
pub const ALL_NODE_POOL: &str = "all";
pub const DEFAULT_DATACENTER_GLOB: &str = "*";
/// Time between kill signal and SIGKILL, ns.
pub const DEFAULT_KILL_TIMEOUT_NS: i64 = 5 * SECOND_NS;
/// The default Consul or Vault cluster.
pub const DEFAULT_CLUSTER: &str = "default";
/// The default host network of a port.
pub const DEFAULT_PORT_NETWORK: &str = "default";

impl RestartPolicy {
    pub fn default_for(kind: &JobType) -> Self {
        let (attempts, interval_ns) = match kind {
            JobType::Batch | JobType::Sysbatch => (3, 24 * HOUR_NS),
            _ => (2, 30 * MINUTE_NS),
        };
        RestartPolicy {
            attempts,
            interval_ns,
            delay_ns: 15 * SECOND_NS,
            mode: RestartMode::Fail,
            render_templates: false,
            clean_exit_is_normal: false,
        }
    }
}

impl ReschedulePolicy {
    /// `None` for system jobs, which are not rescheduled.
    pub fn default_for(kind: &JobType) -> Option<Self> {
        match kind {
            JobType::Service => Some(ReschedulePolicy {
                attempts: 0,
                interval_ns: 0,
                delay_ns: 30 * SECOND_NS,
                delay_function: DelayFunction::Exponential,
                max_delay_ns: HOUR_NS,
                unlimited: true,
            }),
            JobType::Batch => Some(ReschedulePolicy {
                attempts: 1,
                interval_ns: 24 * HOUR_NS,
                delay_ns: 5 * SECOND_NS,
                delay_function: DelayFunction::Constant,
                max_delay_ns: 0,
                unlimited: false,
            }),
            _ => None,
        }
    }
}

impl UpdateStrategy {
    pub fn default_group() -> Self {
        UpdateStrategy {
            stagger_ns: 30 * SECOND_NS,
            max_parallel: 1,
            health_check: HealthCheck::Checks,
            min_healthy_time_ns: 10 * SECOND_NS,
            healthy_deadline_ns: 5 * MINUTE_NS,
            progress_deadline_ns: 10 * MINUTE_NS,
            auto_revert: false,
            auto_promote: false,
            canary: 0,
        }
    }

    /// The subset of an update strategy that is stored at job level.
    pub fn at_job_level(stagger_ns: i64, max_parallel: i64) -> Self {
        if max_parallel == 0 {
            return UpdateStrategy::default();
        }
        UpdateStrategy { stagger_ns, max_parallel, ..UpdateStrategy::default() }
    }
}

impl MigrateStrategy {
    pub fn default_service() -> Self {
        MigrateStrategy {
            max_parallel: 1,
            health_check: HealthCheck::Checks,
            min_healthy_time_ns: 10 * SECOND_NS,
            healthy_deadline_ns: 5 * MINUTE_NS,
            surge: false,
        }
    }
}

impl EphemeralDisk {
    pub fn default_group() -> Self {
        EphemeralDisk { sticky: false, size_mb: 300, migrate: false, cache: false }
    }
}

impl Resources {
    pub fn default_task() -> Self {
        Resources { cpu: 100, memory_mb: 300, ..Resources::default() }
    }
}

impl LogConfig {
    pub fn default_task() -> Self {
        LogConfig { max_files: 10, max_file_size_mb: 10, disabled: false, stays_on_node: false }
    }
}
