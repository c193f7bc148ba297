//! Decides when the next root key is published, when it becomes active, and which retired keys are removed.

use std::sync::Arc;

use model::RootKey;
use state::State;

/// With this many keys the leader makes no further one by itself, because every backup and every verifier reads all.
pub const KEYS_MAX: usize = 128;

/// The keys `server.root_key_*`.
#[derive(Debug, Clone, Copy)]
pub struct KeyTimes {
    /// How long a key is active.
    pub rotation_ns: i64,
    /// How long a retired key stays beyond `rotation_ns`.
    pub gc_ns: i64,
    /// The pause between two collections.
    pub gc_interval_ms: u64,
}

/// The next step of the rotation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Make a key that becomes active at this time, ns since 1970.
    Prepublish(i64),
    /// The time of this prepublished key has come.
    Activate(Arc<RootKey>),
    /// Nothing is due for this many ns.
    Wait(i64),
    /// A new key is due, and there are [`KEYS_MAX`] already.
    Full,
}

/// A key is published for half of the threshold before it signs, even if the active one is overdue, so that verifiers
/// and backups have it by then.
pub fn next_step(state: &State, active: &RootKey, times: KeyTimes, now_ns: i64) -> Step {
    let half_ns = times.rotation_ns / 2;
    let successor_due_ns = active.create_time_ns.max(active.publish_time_ns).saturating_add(half_ns);
    let (due_ns, step) = match state.root_keys().find(|key| key.is_prepublished()) {
        Some(next) => (next.publish_time_ns, Step::Activate(Arc::clone(next))),
        None if state.root_keys().count() >= KEYS_MAX => (successor_due_ns, Step::Full),
        None => (successor_due_ns, Step::Prepublish(now_ns.saturating_add(half_ns))),
    };
    if due_ns <= now_ns { step } else { Step::Wait(due_ns.saturating_sub(now_ns)) }
}

/// The ids of the keys to remove. The wait is for what the state does not show: cookies and the tokens of nodes.
pub fn collectable(state: &State, times: KeyTimes, now_ns: i64) -> Vec<String> {
    let cutoff_ns = now_ns.saturating_sub(times.rotation_ns).saturating_sub(times.gc_ns);
    let old = state.root_keys().filter(|key| (1..=cutoff_ns).contains(&key.retire_time_ns));
    let mut ids: Vec<String> = old.map(|key| key.id.clone()).collect();
    if !ids.is_empty() {
        let needed = state.needed_root_keys(now_ns);
        ids.retain(|id| !needed.contains(id));
    }
    ids
}
