//! What users rely on when they update jobs, drain nodes and lose them, tried on real agents.
//!
//! A test that shows that something does not happen waits for a sign that the servers have decided, not for a time.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod canaries;
mod collection;
mod commands;
mod disconnects;
mod drains;
mod job_file;
mod launches;
mod pacing;
mod reasons;
mod seen;
mod site;
mod system_jobs;
mod updates;
