//! Scheduler decisions, checked against recorded updates and text scenarios.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod cluster;
mod csi;
mod histories;
mod limits;
mod older_versions;
mod play;
mod priorities;
mod quotas;
mod rebalance;
mod request;
mod scenarios;
mod updates;
mod waiting;
