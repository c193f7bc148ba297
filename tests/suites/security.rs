//! Who may do and read what: tokens, policies, TLS, secrets, and what a job must not reach.

mod acl;
mod cross_origin;
mod guards;
mod policies;
pub(crate) mod readers;
mod root_keys;
mod secured;
pub(crate) mod tls;
mod unsafe_mounts;
mod variables;
