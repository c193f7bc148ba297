//! What the catalog makes of a state.
#![expect(clippy::unwrap_used, reason = "test helpers may unwrap")]

mod local_addresses;
mod reads;
mod routes;
mod unattended;
