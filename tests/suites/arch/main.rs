//! Checks the rules of `ARCHITECTURE.md` and `CONTRIBUTING.md`, and that the manual is current.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod configuration;
mod dependencies;
mod files;
mod job_files;
mod layers;
mod licences;
mod openapi;
mod paths;
mod purity;
mod recorded;
mod wording;
