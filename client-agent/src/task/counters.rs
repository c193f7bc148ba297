//! Per-task counters since the agent started. Task states cannot provide them, because they keep only recent events.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use drivers::TaskHandle;
use model::AllocId;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::oom::Survival;

type ByTask = BTreeMap<AllocId, BTreeMap<String, Tally>>;

/// The counts of all tasks.
#[derive(Default)]
pub(crate) struct Tallies(Mutex<ByTask>);

/// The counts of one task.
#[derive(Clone, Default)]
pub(crate) struct Tally {
    pub(crate) starts: u64,
    pub(crate) oom_kills: u64,
    /// The present run of the task.
    handle: Option<Weak<dyn TaskHandle>>,
    /// The OOM kills of that run which have an event.
    told_oom_kills: u64,
    /// The last look at that run, once it has had an OOM kill.
    pub(super) survival: Option<Survival>,
}

impl Tally {
    /// `told_oom_kills` is what an earlier agent has told of this run.
    pub(crate) fn follow(&mut self, handle: Option<&Arc<dyn TaskHandle>>, told_oom_kills: u64) {
        (self.handle, self.told_oom_kills) = (handle.map(Arc::downgrade), told_oom_kills);
        self.survival = None;
    }

    /// All OOM kills of the present run, if there are new ones.
    fn take_oom_kills(&mut self, kills_of_machine: Option<u64>) -> Option<u64> {
        let kills = self.handle.as_ref()?.upgrade()?.oom_kills();
        let is_new = kills > self.told_oom_kills;
        if kills > 0 {
            let since = self.survival.filter(|_| !is_new).map_or_else(Instant::now, |seen| seen.since);
            self.survival = Some(Survival { since, kills_of_machine });
        }
        is_new.then(|| {
            self.told_oom_kills = kills;
            kills
        })
    }
}

impl Tallies {
    pub(crate) fn count(&self, alloc: AllocId, task: &str, change: impl FnOnce(&mut Tally)) {
        change(self.0.lock().entry(alloc).or_default().entry(task.to_owned()).or_default());
    }

    /// The tasks with OOM kills that have no event yet, each with all kills of its present run.
    pub(crate) fn take_oom_kills(&self, kills_of_machine: Option<u64>) -> Vec<(AllocId, String, u64)> {
        let mut found = Vec::new();
        for (alloc, tasks) in self.0.lock().iter_mut() {
            for (task, tally) in tasks {
                found.extend(
                    tally.take_oom_kills(kills_of_machine).map(|kills| (*alloc, task.clone(), kills)),
                );
            }
        }
        found
    }

    pub(crate) fn forget(&self, alloc: AllocId) {
        self.0.lock().remove(&alloc);
    }

    pub(crate) fn of(&self, alloc: AllocId, task: &str) -> Tally {
        self.0.lock().get(&alloc).and_then(|tasks| tasks.get(task)).cloned().unwrap_or_default()
    }
}
