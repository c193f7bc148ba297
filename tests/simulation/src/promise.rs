//! Violations of promises, and the planted bugs that must cause one.

// Included by path, because a dependency on the `tests` crate would build the whole program.
#[path = "../../src/invariant/promise.rs"]
mod definition;

pub use definition::Promise;
use model::injected_faults::Bug;

/// A broken promise.
#[derive(Debug, Clone)]
pub struct Broken {
    pub promise: Promise,
    pub how: String,
    /// Simulated time of the violation.
    pub at_ms: u64,
}

/// The planted bugs that the simulation must find. The processes level finds those in processes, tables and HTTP.
pub const BUGS: [Bug; 13] = [
    Bug::AcknowledgeBeforeSync,
    Bug::CommitBeforeSync,
    Bug::VoteBeforeSync,
    Bug::DamagedRecordAccepted,
    Bug::PlanOnOldSnapshot,
    Bug::OldTenureAccepted,
    Bug::EvaluationForgotten,
    Bug::EnforceIndexEarly,
    Bug::ReadWithoutBarrier,
    Bug::ReadBehindFollowers,
    Bug::SnapshotSectionDropped,
    Bug::OlderSetAccepted,
    Bug::AppendTimeLimit,
];
