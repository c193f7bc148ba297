//! How a job is doing. The scheduler's explanations decide that, and the metrics show the same.

pub(crate) mod reason;

pub(crate) use scheduler::explain::Health;
