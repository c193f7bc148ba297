//! How large a job may be. `docs/reference/limits.md` lists these for users.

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
/// Bytes of what is repeated for each group of a job, and likewise for each of its allocations.
pub const REPEATED_BYTES_MAX: i64 = 64 << 20;
