//! Servers that join, leave, fail and are overloaded. No acknowledged write may be lost.

mod acknowledged;
mod autopilot;
mod busy;
mod clocks;
mod formation;
mod grow;
pub(crate) mod health;
mod join;
mod leave;
pub(crate) mod liveness;
mod networks;
mod overload;
mod panics;
pub(crate) mod peers;
mod quorum;
mod replace;
pub(crate) mod rolling;
mod transfer;
mod zones;
