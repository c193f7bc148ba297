//! The reliability promises that all fault levels check. The `simulation` crate includes this file too.

use std::fmt;

/// A reliability promise. `meaning` states each one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Promise {
    Durability,
    Convergence,
    Capacity,
    CheckAndSet,
    MonotonicIndex,
    TaskSurvival,
    ServerRestart,
    DamageTolerance,
    MinorityRefusal,
    ReplicaEquality,
    SlowIsNotDead,
}

impl Promise {
    pub const COUNT: usize = 11;
    /// All promises in declaration order, so `promise as usize` indexes this array.
    pub const ALL: [Promise; Promise::COUNT] = [
        Promise::Durability,
        Promise::Convergence,
        Promise::Capacity,
        Promise::CheckAndSet,
        Promise::MonotonicIndex,
        Promise::TaskSurvival,
        Promise::ServerRestart,
        Promise::DamageTolerance,
        Promise::MinorityRefusal,
        Promise::ReplicaEquality,
        Promise::SlowIsNotDead,
    ];

    pub fn meaning(self) -> &'static str {
        match self {
            Promise::Durability => "An acknowledged write appears in every later consistent read",
            Promise::Convergence => {
                "Once settled, no allocation name runs twice, and each job has its count or is blocked"
            }
            Promise::Capacity => "No node is over-committed",
            Promise::CheckAndSet => "A check-and-set succeeds if and only if its index is current",
            Promise::MonotonicIndex => {
                "Indexes never decrease; a blocking query returns when its index is passed"
            }
            Promise::TaskSurvival => {
                "A killed client agent keeps its tasks and exit codes and starts no task twice"
            }
            Promise::ServerRestart => "A killed server restarts without manual work",
            Promise::DamageTolerance => {
                "Damaged files are recovered or reported by name; a wrong clock breaks nothing"
            }
            Promise::MinorityRefusal => "A minority serves no write and no consistent read",
            Promise::ReplicaEquality => "Replicas are equal at equal indexes",
            Promise::SlowIsNotDead => {
                "A slow, far or lossy link costs no leader and no write, and a cut-off server costs no task"
            }
        }
    }
}

impl fmt::Display for Promise {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{self:?}"))
    }
}
