//! How many evaluations a server processes at a time while it leads, and of which kinds.

/// Every kind of evaluation.
pub(crate) const KINDS: [&str; 5] = ["_core", "batch", "service", "sysbatch", "system"];

/// The scheduler workers of one server.
#[derive(Debug)]
pub(crate) struct Workers {
    pub(crate) count: usize,
    pub(crate) kinds: Vec<String>,
}

impl Workers {
    /// So many workers, at least one, for every kind.
    pub(super) fn new(count: usize) -> Self {
        Workers { count: count.max(1), kinds: KINDS.map(str::to_owned).into() }
    }

    /// True when they process evaluations of this kind.
    pub(crate) fn take(&self, kind: &str) -> bool {
        self.kinds.iter().any(|enabled| enabled == kind) || !KINDS.contains(&kind)
    }
}
