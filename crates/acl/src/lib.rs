//! ACL policies and the decisions that follow from them. See `docs/internals/access-control.md`.
//!
//! [`Policy::parse`] reads a policy's text, and [`Rights`] merges policies and answers what they allow. Nothing here
//! knows tokens, requests or the time.

mod capability;
mod error;
mod policy;
mod right;
mod rights;
mod scope;
#[cfg(test)]
mod tests;

pub use capability::Capability;
pub use error::PolicyError;
pub use policy::{Block, Policy};
pub use right::Right;
pub use rights::{Rights, Workload};
pub use scope::Scope;

/// The variable of the namespace `default` in which the servers keep the URLs for notifications. No token has any right
/// to it, and no user can write this path.
pub const NOTIFICATIONS_VARIABLE: &str = "nomad/notifications";
