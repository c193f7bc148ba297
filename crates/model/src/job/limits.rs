//! How large a job may be. `docs/limits.md` lists these for users.

use super::{Job, TaskGroup};

/// Task groups of a job.
pub const GROUPS_MAX: usize = 10_000;
/// Tasks of a job, and likewise its ports, its services and its checks.
pub const OF_JOB_MAX: usize = 20_000;
/// Tasks of a group, and likewise its services and its `volume` blocks.
pub const OF_GROUP_MAX: usize = 1_000;
/// Canaries of all groups of a service.
pub const CANARIES_MAX: i64 = 50_000;
/// Bytes of a name, and of any other text that is copied into the blocks below it.
pub const NAME_MAX: usize = 512;
/// `depends_on` blocks of a job, and likewise of a group.
pub const DEPENDENCIES_MAX: usize = 64;
/// `volume` blocks of all allocations of a job. They take no resources, so nothing else bounds them.
pub const CLAIMS_MAX: i64 = 200_000;
/// Encoded bytes of the resources that a registration preserves.
pub const PRESERVED_BYTES_MAX: usize = 2 << 20;
/// Encoded bytes of a scaling event that a caller sends.
pub const SCALING_EVENT_BYTES_MAX: usize = 16 << 10;

impl Job {
    /// Names the first limit on a sum over all groups that the job is past. New counts and preserved resources change
    /// these sums, so ask this of the version that is to be stored. `count_max` is the servers' `job_max_count`.
    pub fn total_fault(&self, count_max: i64) -> Option<String> {
        let sum = |of: fn(&TaskGroup) -> i64| self.task_groups.iter().map(of).fold(0, i64::saturating_add);
        let count = sum(|group| group.count.max(0));
        if count > count_max {
            return Some(format!(
                "total count was greater than configured job_max_count: {count} > {count_max}"
            ));
        }
        let claims = sum(|group| group.count.max(0).saturating_mul(group.volumes.len() as i64));
        let sums = [
            (claims, "volume blocks in all its allocations", CLAIMS_MAX),
            (sum(ports), "ports", OF_JOB_MAX as i64),
        ];
        let (sum, what, max) = sums.into_iter().find(|(sum, _, max)| sum > max)?;
        Some(format!("the job has {sum} {what}, and the limit is {max}"))
    }
}

fn ports(group: &TaskGroup) -> i64 {
    let networks = group.networks.iter().chain(group.tasks.iter().flat_map(|task| &task.resources.networks));
    networks.map(|own| (own.dynamic_ports.len() + own.reserved_ports.len()) as i64).sum()
}
