//! The suites, as one program so that they are linked once. `docs/internals/testing.md` says what each checks.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod arch;
mod chaos;
mod commands;
mod contract;
mod costs;
mod failover;
mod fuzz;
mod lifecycle;
mod operations;
mod promises;
mod provider;
mod rig;
mod session;
mod ui;
