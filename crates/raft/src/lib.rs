//! Consensus for Drover's servers, and the only crate that uses openraft.
//!
//! A server calls [`start`], mounts [`Raft::service`] on its gRPC listeners, and then proposes commands, waits for read
//! points and watches states through a [`Raft`] handle. The crate `state` decides what a command means.

mod apply;
mod bootstrap;
mod copy;
mod core_runtime;
mod depart;
mod election;
mod election_timer;
mod feature_level;
mod following;
mod handle;
mod identity;
mod inner;
mod known_peers;
mod last_contact;
mod leadership;
mod left_out;
mod log_types;
mod member;
mod membership;
mod metrics;
mod network;
mod options;
mod probe;
mod proposal;
mod purge;
mod read;
mod recovery;
mod service;
#[cfg(feature = "simulation")]
pub mod simulation;
mod snapshot;
mod start;
mod stats;
mod store;
mod subscription;
mod transfer;
mod type_config;
mod voters;
mod wait_until;
mod write_path;
mod zones;

pub use bootstrap::address::{ORDER_LOOKUP_LIMIT, ROUND_LOOKUP_LIMIT, resolve as resolve_seeds};
pub use feature_level::LevelError;
pub use following::{Follower, Following, Obstacle};
pub use handle::Raft;
pub use identity::IdentityError;
pub use leadership::Leadership;
pub use member::Member;
pub use membership::MemberError;
pub use options::Options;
pub use proposal::{Committed, ProposeError};
pub use read::ReadError;
pub use service::RaftService;
pub use start::{StartError, start};
pub use stats::Stats;
pub use store::load::{LoadError, StateSource};
pub use subscription::{Batch, Subscription, SubscriptionError};
pub use wal::{FatalHook, SyncHook, WalError};
