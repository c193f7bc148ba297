//! Takes the steps of one volume, one at a time, and repeats those that fail.
//!
//! A step is chosen and entered in the record under one lock. So the node never confirms a release and then mounts.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::csi::{Trouble, VolumeKey};
use runtime::Backoff;
use tokio::time::{Instant, sleep, sleep_until};

use super::Mounts;
use super::calls::{Action, Call, blocking};
use super::record::{self, Record};
use super::volume::{Step, Volume};

const PAUSE_MIN: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// After this long, the allocations are told that a call has no answer yet.
const PATIENCE: Duration = Duration::from_secs(5);
/// How long a call may still take once an operator has abandoned the volume.
const LAST_CHANCE: Duration = Duration::from_secs(2);

struct Worker {
    mounts: Arc<Mounts>,
    key: VolumeKey,
    /// The steps that have failed, and when each may be repeated.
    pauses: BTreeMap<Step, (Backoff, Instant)>,
    was_abandoned: bool,
}

enum Next {
    Take(Step, Box<Call>),
    /// Until something changes, or at most until this time.
    Wait(Option<Instant>),
    End,
}

/// Runs for as long as the volume has a user or a record.
pub(super) async fn run(mounts: Arc<Mounts>, key: VolumeKey) {
    let (mut changes, mut plugins) = (mounts.asked.subscribe(), mounts.plugins.changes());
    let mut worker = Worker { mounts, key, pauses: BTreeMap::new(), was_abandoned: false };
    loop {
        changes.mark_unchanged();
        match worker.next() {
            Next::Take(step, call) => worker.take(step, &call).await,
            Next::Wait(until) => tokio::select! {
                _ = changes.changed() => {}
                // A new instance deserves an attempt at once.
                _ = plugins.changed() => worker.pauses.clear(),
                () = sleep_until(until.unwrap_or_else(Instant::now)), if until.is_some() => {}
            },
            Next::End => return,
        }
    }
}

impl Worker {
    fn next(&mut self) -> Next {
        let mounts = Arc::clone(&self.mounts);
        let mut table = mounts.table.lock();
        let told = table.told.is_some();
        let Some(volume) = table.volumes.get_mut(&self.key) else { return Next::End };
        let before = (volume.troubles.clone(), volume.abandoned);
        let next = self.choose(volume, told);
        let is_news =
            matches!(next, Next::End) || (&before.0, before.1) != (&volume.troubles, volume.abandoned);
        drop(table);
        if is_news {
            self.change(|_| {});
        }
        next
    }

    fn choose(&mut self, volume: &mut Volume, told: bool) -> Next {
        let steps = volume.steps(told);
        volume.troubles.retain(|step, _| steps.binary_search(step).is_ok());
        volume.abandoned &= steps.iter().any(|step| step.undoes());
        let is_newly_abandoned =
            !std::mem::replace(&mut self.was_abandoned, volume.abandoned) && volume.abandoned;
        self.pauses.retain(|step, _| steps.binary_search(step).is_ok() && !is_newly_abandoned);
        if volume.is_unused() {
            volume.has_worker = false;
            return Next::End;
        }
        let now = Instant::now();
        for step in steps.into_iter().filter(|step| self.pauses.get(step).is_none_or(|(_, due)| *due <= now))
        {
            match Call::prepare(&self.mounts, &self.key, volume, step) {
                Ok(call) => {
                    volume.record = Some(call.record.clone());
                    return Next::Take(step, Box::new(call));
                }
                Err(trouble) => drop(volume.troubles.insert(step, trouble)),
            }
        }
        Next::Wait(self.pauses.values().map(|(_, due)| *due).filter(|due| *due > now).min())
    }

    async fn take(&mut self, step: Step, call: &Call) {
        match self.attempt(step, call).await {
            Ok(mounted) => {
                tracing::debug!(volume = self.key.id, call = call.name(), "volume step done");
                self.pauses.remove(&step);
                self.change(|volume| {
                    volume.record =
                        volume.record.take().and_then(|record| call.action.finish(record, mounted));
                    volume.troubles.remove(&step);
                });
            }
            Err(trouble) => self.failed(step, trouble),
        }
    }

    /// Saves the intent, calls, and saves the result. Returns whether the call has left a mount point.
    async fn attempt(&self, step: Step, call: &Call) -> Result<bool, Trouble> {
        let (dirs, name) = (&self.mounts.dirs, call.name());
        if !matches!(call.action, Action::Leave(_)) {
            self.save(name, Some(call.record.clone())).await?;
        }
        let outcome = tokio::select! {
            biased;
            outcome = call.make(dirs) => outcome,
            () = self.watch_over(step, name) => Err(Trouble::new(name, "the call was given up")),
        };
        let mounted = match outcome {
            Err(trouble) if step.undoes() && self.is_abandoned() => {
                tracing::warn!(volume = self.key.id, %trouble, "unmounting an abandoned volume without its plugin");
                call.force(dirs).await?
            }
            outcome => outcome?,
        };
        self.save(name, call.action.finish(call.record.clone(), mounted)).await?;
        Ok(mounted)
    }

    /// Says when a call takes long. Returns only if an operator has abandoned the volume.
    async fn watch_over(&self, step: Step, name: &str) {
        let telling = async {
            sleep(PATIENCE).await;
            let why = format!("the plugin has not answered for {}s", PATIENCE.as_secs());
            self.change(|volume| drop(volume.troubles.insert(step, Trouble::new(name, why))));
            std::future::pending().await
        };
        let giving_up = async {
            let mut changes = self.mounts.asked.subscribe();
            while !self.is_abandoned() && changes.changed().await.is_ok() {}
            sleep(LAST_CHANCE).await;
        };
        tokio::select! {
            () = telling => {}
            () = giving_up => {}
        }
    }

    fn failed(&mut self, step: Step, trouble: Trouble) {
        let fresh = || (Backoff::new(PAUSE_MIN, PAUSE_MAX), Instant::now());
        let (backoff, due) = self.pauses.entry(step).or_insert_with(fresh);
        // An expansion that the plugin refuses stays due, so that it shows, but only a new instance is asked again.
        let is_final = trouble.permanent && matches!(step, Step::Expand(..));
        *due = Instant::now()
            + if is_final { Duration::from_secs(u32::MAX.into()) } else { backoff.next_delay() };
        self.change(|volume| {
            if volume.troubles.get(&step) != Some(&trouble) {
                tracing::warn!(volume = self.key.id, namespace = self.key.namespace, %trouble, "volume step failed");
            }
            match step {
                Step::Mount(target) if trouble.permanent => {
                    volume.users.entry(target.alloc).and_modify(|user| user.refused = Some(trouble));
                }
                _ => drop(volume.troubles.insert(step, trouble)),
            }
        });
    }

    async fn save(&self, step: &str, record: Option<Record>) -> Result<(), Trouble> {
        let (dirs, key) = (self.mounts.dirs.clone(), self.key.clone());
        let saved = blocking(move || record::write(&dirs, &key, record.as_ref())).await;
        saved.map_err(|error| Trouble::new(step, format!("cannot save the record of the mount: {error}")))
    }

    fn is_abandoned(&self) -> bool {
        self.mounts.table.lock().volumes.get(&self.key).is_some_and(|volume| volume.abandoned)
    }

    fn change(&self, change: impl FnOnce(&mut Volume)) {
        self.mounts.change_own(&self.key, change);
    }
}
