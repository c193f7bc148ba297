//! Tests of the state machine, most of them through commands.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod commands;
mod job_links;
mod membership;
mod of_job;
mod on_node;
mod operations;
mod restore;

use model::FeatureLevel;
use test_cluster::{Checks, Cluster, Setup};

/// A cluster of the first level that makes every check after each command, and takes a nanosecond for it.
fn checked() -> Cluster {
    Cluster::new(Setup { level: FeatureLevel::FIRST, checks: Checks::Rows, step_ns: 1, ..Setup::default() })
}
