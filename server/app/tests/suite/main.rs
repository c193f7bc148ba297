//! Tests of those parts of a server that work without a cluster.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod answer_memory;
mod backlog;
mod backups;
mod errors;
mod events;
mod forward;
mod keystore;
mod liveness;
mod login;
mod long_work;
mod pace;
mod policies;
mod prometheus;
mod upload;
