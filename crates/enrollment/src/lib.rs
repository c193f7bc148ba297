//! How a machine founds or joins a cluster, and gets its certificates. See `docs/internals/cluster-ca.md`.
//!
//! This crate has the machine's side and what both sides share. The servers' decisions are in `app`.

mod claim;
mod client;
mod error;
mod founding;
mod grant;
mod machine_dir;
mod token;
pub mod wire;

pub use claim::{Claim, machine_id};
pub use client::{Applicant, Joined, join, renew};
pub use error::Error;
pub use founding::{Founded, Founder, Founding, found};
pub use grant::{Grant, Issuer, new_root};
pub use machine_dir::MachineDir;
pub use token::{Token, secret_hash};

/// This machine's clock, in seconds since 1970.
pub fn now() -> i64 {
    runtime::Clock::system().now_ns() / 1_000_000_000
}
