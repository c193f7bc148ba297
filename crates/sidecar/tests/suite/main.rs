//! Proxies in this process, on loopback.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod endings;
mod foreign;
mod fuzz;
#[path = "../../../../tests/suites/fuzz/harness.rs"]
mod harness;
mod rig;
mod room;
mod trust;
