//! The promises of `reliability`, how often each was checked, and the first that was broken.

// Included by path, because a dependency on the `tests` crate would build the whole program.
#[path = "../../src/invariant/promise.rs"]
mod definition;

pub use definition::Promise;
use model::injected_faults::Bug;

/// A broken promise.
#[derive(Debug, Clone)]
pub struct Broken {
    /// Which.
    pub promise: Promise,
    /// How.
    pub how: String,
    /// When, ms of the cluster's time.
    pub at_ms: u64,
}

/// The planted bugs that this level has to find. The others are those of processes, tables and HTTP: level B's.
pub const BUGS: [Bug; 12] = [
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
];
