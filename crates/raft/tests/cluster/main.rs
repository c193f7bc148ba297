//! Tests of real servers over gRPC on loopback.

#![expect(clippy::unwrap_used, reason = "a test that cannot set up its servers has failed")]

mod feature_level;
mod formation;
mod life;
mod rivals;
mod server;
mod snapshot;
