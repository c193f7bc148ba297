//! Scoring rules for feasible nodes. A node's score is the mean of the parts that apply to it.

pub mod affinity;
pub mod anti_affinity;
pub mod binpack;
pub mod preempt;
pub(crate) mod present;
pub mod spread;

/// Nomad's names for the score parts.
pub mod part {
    /// How full the node gets, or how empty it stays.
    pub const FIT: &str = "binpack";
    /// Penalty for the group's other allocations on the node.
    pub const ANTI_AFFINITY: &str = "job-anti-affinity";
    /// An earlier allocation failed there.
    pub const RESCHEDULE: &str = "node-reschedule-penalty";
    pub const AFFINITY: &str = "node-affinity";
    pub const SPREAD: &str = "allocation-spread";
    pub const DEVICES: &str = "devices";
    /// Favors nodes whose evicted allocations have low priority.
    pub const PREEMPTION: &str = "preemption";
}

/// The score part for a node on which a predecessor failed.
pub const RESCHEDULE_PENALTY: f64 = -1.0;
