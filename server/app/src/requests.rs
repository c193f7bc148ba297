//! What every request has and needs: its caller, its errors, its budgets, and its way to the leader.

pub mod answer_memory;
pub mod caller;
pub mod error;
pub mod events;
pub mod forward;
pub mod limits;
pub mod long_work;
pub mod message;
pub mod peers;
pub mod reader;
pub mod team;
pub mod upload;
pub(crate) mod watch;
pub mod write_reply;
