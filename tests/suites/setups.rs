//! What the subjects share: agents, clusters, jobs and loads. No test is here.
//!
//! A test that shows that something does not happen waits for a sign that the servers have decided, not for a time.

pub(crate) mod agent;
pub(crate) mod cluster;
pub(crate) mod job_file;
pub(crate) mod load;
pub(crate) mod own_machine;
pub(crate) mod provider;
pub(crate) mod seen;
pub(crate) mod servers;
pub(crate) mod shell;
pub(crate) mod site;
pub(crate) mod tasks;
