//! Scheduler decisions, checked against recordings, text scenarios and a plain search.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod csi;
mod fixtures;
mod histories;
mod limits;
mod older_versions;
mod placement;
mod play;
mod priorities;
mod quotas;
mod rebalance;
mod request;
mod scenarios;
mod updates;
mod waiting;
