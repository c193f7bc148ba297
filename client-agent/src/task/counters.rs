//! Per-task counters since the agent started. Task states cannot provide them, because they keep only recent events.

use std::collections::BTreeMap;

use model::AllocId;
use parking_lot::Mutex;

type ByTask = BTreeMap<AllocId, BTreeMap<String, Tally>>;

/// The counts of all tasks.
#[derive(Default)]
pub(crate) struct Tallies(Mutex<ByTask>);

/// The counts of one task.
#[derive(Clone, Copy, Default)]
pub(crate) struct Tally {
    pub(crate) starts: u64,
    pub(crate) oom_kills: u64,
}

impl Tallies {
    pub(crate) fn count(&self, alloc: AllocId, task: &str, change: impl FnOnce(&mut Tally)) {
        change(self.0.lock().entry(alloc).or_default().entry(task.to_owned()).or_default());
    }

    pub(crate) fn forget(&self, alloc: AllocId) {
        self.0.lock().remove(&alloc);
    }

    pub(crate) fn of(&self, alloc: AllocId, task: &str) -> Tally {
        self.0.lock().get(&alloc).and_then(|tasks| tasks.get(task)).copied().unwrap_or_default()
    }
}
