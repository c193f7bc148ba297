//! Scheduler worker settings: how many evaluations a leader processes concurrently, and of which types.

/// Every kind of evaluation.
pub const KINDS: [&str; 5] = ["_core", "batch", "service", "sysbatch", "system"];

/// The scheduler workers of one server.
#[derive(Debug)]
pub struct Workers {
    pub count: usize,
    pub kinds: Vec<String>,
}

impl Workers {
    /// `count` workers, at least one, with all evaluation types enabled.
    pub(crate) fn new(count: usize) -> Self {
        Workers { count: count.max(1), kinds: KINDS.map(str::to_owned).into() }
    }

    /// True if the workers process evaluations of this type.
    pub fn take(&self, kind: &str) -> bool {
        self.kinds.iter().any(|enabled| enabled == kind) || !KINDS.contains(&kind)
    }
}
