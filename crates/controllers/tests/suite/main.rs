//! Tests of the controllers: each by itself, and some on a cluster in memory.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod ages;
mod autopilot;
mod autoscale;
mod blocked_evals;
mod clock_skew;
mod collection;
mod deployment;
mod directory;
mod drain;
mod eval_broker;
mod evaluations;
mod health;
mod heartbeat;
mod notifications;
mod periodic;
mod pins;
mod turns;
