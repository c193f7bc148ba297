//! What jobs mean, and their way from a file to their end: versions, updates, launches and dependencies.

mod autoscaling;
mod batch_work;
mod canaries;
mod collection;
pub(crate) mod counts;
mod effects;
mod job_files;
mod job_meaning;
mod job_restart;
mod launches;
mod members;
mod odd_jobs;
mod pacing;
mod periodic;
mod run;
mod system_gc;
mod system_jobs;
mod updates;
mod versions;
mod whole_job;
mod workers;
