//! Text views of API objects: pure functions, one file per type.
//!
//! Views do no I/O and read no clock. The caller decides on ID length and passes the current time.

pub mod acl;
pub mod alloc;
pub mod attention;
pub mod checks;
pub mod deployment;
pub mod diagnostic;
pub mod diff;
pub mod eval;
pub mod explain;
pub mod files;
pub mod hosts;
pub mod job;
pub mod metric;
pub mod node;
pub mod node_pool;
pub mod operator;
pub mod quota;
pub mod rebalance;
pub mod scaling;
pub mod server;
pub mod service;
pub mod size;
pub mod usage;
pub mod var;

pub use size::bytes;
