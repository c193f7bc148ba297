//! What users rely on when they update jobs, drain nodes and lose them, tried on real agents.
//!
//! A test that shows that something does not happen waits for a sign that the servers have decided, not for a time.

mod attention;
mod batch_work;
mod canaries;
mod collection;
mod commands;
mod counts;
mod disconnects;
mod drains;
mod evictions;
mod giving_way;
mod handover;
mod job_file;
mod job_restart;
mod launches;
mod log_sinks;
mod machines;
mod moved_data;
mod node_bad_days;
mod node_keys;
mod node_requests;
mod node_shutdown;
mod node_tasks;
mod notifications;
mod odd_neighbours;
mod pacing;
mod protected;
mod reasons;
mod restores;
mod room;
mod seen;
mod site;
mod system_jobs;
mod unsafe_mounts;
mod updates;
mod versions;
mod warnings;
