//! Compares the servers' desired set with this node's allocations and returns actions. Pure.
//!
//! An allocation is stopped only when a complete set says so or omits it, never because its body has not arrived.

use std::collections::BTreeMap;

use model::AllocId;
use model::injected_faults::{self, Bug};
pub use proto::desired::DesiredAlloc;

/// The node's local state of one allocation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KnownAlloc {
    /// The index of the local copy.
    pub alloc_modify_index: u64,
    pub stopping: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// Fetch the allocation from the servers.
    Want,
    /// Stop the tasks and keep the record.
    Stop,
    /// Stop the tasks, then delete the record and directory.
    Forget,
}

/// Whether a desired set may be acted on: an older one than the last is dropped.
pub fn acceptable(index: u64, last_index: u64) -> bool {
    index >= last_index || injected_faults::is_active(Bug::OlderSetAccepted)
}

/// Stops are ordered before fetches, so that resources are freed first.
pub fn reconcile(
    desired: &BTreeMap<AllocId, DesiredAlloc>,
    known: &BTreeMap<AllocId, KnownAlloc>,
) -> Vec<(AllocId, Action)> {
    let mut actions = Vec::new();
    for (id, have) in known {
        match desired.get(id) {
            None => actions.push((*id, Action::Forget)),
            Some(wanted) if !wanted.run && !have.stopping => actions.push((*id, Action::Stop)),
            Some(_) => {}
        }
    }
    for (id, wanted) in desired {
        let news = known.get(id).is_none_or(|have| have.alloc_modify_index < wanted.alloc_modify_index);
        if news {
            actions.push((*id, Action::Want));
        }
    }
    actions
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    fn id(number: u128) -> AllocId {
        AllocId(Uuid::from_u128(number))
    }

    #[test]
    fn actions_follow_desired_and_known_state() {
        let wanted = |alloc_modify_index, run| {
            Some(DesiredAlloc { alloc_modify_index, run, no_shutdown_delay: false })
        };
        let have = |alloc_modify_index, stopping| Some(KnownAlloc { alloc_modify_index, stopping });
        let cases: &[(Option<DesiredAlloc>, Option<KnownAlloc>, &[Action])] = &[
            (wanted(5, true), None, &[Action::Want]),
            (wanted(5, false), None, &[Action::Want]),
            (wanted(5, true), have(5, false), &[]),
            (wanted(6, true), have(5, false), &[Action::Want]),
            (wanted(6, false), have(5, false), &[Action::Stop, Action::Want]),
            (wanted(6, false), have(6, true), &[]),
            (wanted(4, true), have(5, false), &[]),
            (None, have(5, false), &[Action::Forget]),
            (None, have(5, true), &[Action::Forget]),
        ];
        for (desired, known, expected) in cases {
            let desired_set = desired.iter().map(|d| (id(1), *d)).collect();
            let known_set = known.iter().map(|k| (id(1), *k)).collect();
            let actions: Vec<Action> =
                reconcile(&desired_set, &known_set).into_iter().map(|(_, a)| a).collect();
            assert_eq!(&actions, expected, "{desired:?} × {known:?}");
        }
    }

    #[test]
    fn an_older_set_is_dropped_and_a_repeated_one_is_harmless() {
        assert!(!acceptable(6, 7));
        assert!(acceptable(7, 7));
        assert!(acceptable(8, 7));
    }
}
