//! The leader's queues, timers and decisions, without I/O.
//!
//! Each controller consumes events in order and returns effects, which the server carries out. A new leader rebuilds
//! all of them from a snapshot. Times are monotonic milliseconds; names ending in `_ns` are wall-clock time unless
//! stated otherwise.

pub mod attention;
pub mod autopilot;
pub mod autoscale;
pub mod blocked_evals;
pub mod clock_skew;
pub mod deployment;
pub mod directory;
pub mod drain;
pub mod eval_broker;
pub mod evaluations;
pub mod gc;
pub mod health;
pub mod heartbeat;
pub mod leader;
pub mod periodic;
pub mod plan_check;
mod redelivery;
pub mod replica;
pub mod root_keys;
pub mod turns;
pub mod volumes;
pub mod waiting_updates;

pub use redelivery::REDELIVER_AFTER_MS;
