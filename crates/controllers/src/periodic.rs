//! Decides when periodic jobs launch their children.
//!
//! The last launch time is in the state. After a stall or a leader change, missed launches collapse into one, for the
//! latest due time. `state/src/apply/periodic_launch.rs` enforces `prohibit_overlap`.

use std::collections::{BTreeMap, BTreeSet};

use model::PeriodicSchedule;
use model::id::JobKey;
use state::State;

/// A launch that has not been applied is repeated after this time.
pub const LAUNCH_AGAIN_NS: i64 = 5_000_000_000;

/// The timers of all enabled periodic jobs.
#[derive(Debug, Default)]
pub struct PeriodicJobs {
    clocks: BTreeMap<JobKey, Clock>,
    due: BTreeSet<(i64, JobKey)>,
    /// The latest time passed in, ns since 1970.
    now_ns: i64,
}

#[derive(Debug)]
struct Clock {
    schedule: PeriodicSchedule,
    /// Launches up to this time are done.
    last_ns: i64,
    /// Replaces `last_ns` as the starting point while that is in the future.
    rewound_ns: i64,
    /// The next time to check this job.
    due_ns: i64,
}

/// A child to be launched.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Launch {
    /// The parent.
    pub job: JobKey,
    /// When it was due, ns since 1970.
    pub launch_ns: i64,
}

impl PeriodicJobs {
    /// Loads all periodic jobs from the state.
    pub fn new(state: &State, now_ns: i64) -> Self {
        let mut clocks = PeriodicJobs::default();
        for (key, _, _) in state.jobs().filter(|(_, job, _)| job.has_active_schedule()) {
            clocks.note(state, key, now_ns);
        }
        clocks
    }

    /// Updates or removes a job's timer from its current state.
    pub fn note(&mut self, state: &State, key: &JobKey, now_ns: i64) {
        self.set_time(now_ns);
        if let Some(old) = self.clocks.remove(key) {
            self.due.remove(&(old.due_ns, key.clone()));
        }
        let Some(last_ns) = state.periodic_launch(key) else {
            return;
        };
        let job = state.job(key).filter(|job| !job.awaits_dispatch());
        let schedule = job.and_then(|job| state.schedule_of(job));
        let Some(schedule) = schedule else { return };
        self.start(key.clone(), schedule, last_ns);
    }

    fn start(&mut self, key: JobKey, schedule: PeriodicSchedule, last_ns: i64) {
        let strikes_before =
            last_ns > self.now_ns && schedule.next(self.now_ns).is_some_and(|next| next < last_ns);
        let rewound_ns = if strikes_before { self.now_ns } else { last_ns };
        // A schedule without a next time needs no timer.
        if let Some(due_ns) = schedule.next(rewound_ns) {
            self.due.insert((due_ns, key.clone()));
            self.clocks.insert(key, Clock { schedule, last_ns, rewound_ns, due_ns });
        }
    }

    /// Recomputes all timers if the wall clock has moved backwards.
    fn set_time(&mut self, now_ns: i64) {
        if std::mem::replace(&mut self.now_ns, now_ns) > now_ns {
            self.due.clear();
            for (key, clock) in std::mem::take(&mut self.clocks) {
                self.start(key, clock.schedule, clock.last_ns);
            }
        }
    }

    /// Returns at most `max` due launches, repeating each until it is applied.
    pub fn tick(&mut self, now_ns: i64, max: usize) -> Vec<Launch> {
        self.set_time(now_ns);
        let mut launches = Vec::new();
        while launches.len() < max {
            let Some((_, job)) = self.due.first().filter(|(at, _)| *at <= now_ns).cloned() else {
                break;
            };
            let Some(clock) = self.clocks.get_mut(&job) else {
                self.due.pop_first();
                continue;
            };
            self.due.remove(&(clock.due_ns, job.clone()));
            clock.due_ns = now_ns.saturating_add(LAUNCH_AGAIN_NS);
            self.due.insert((clock.due_ns, job.clone()));
            let since_ns = if clock.last_ns > now_ns { clock.rewound_ns } else { clock.last_ns };
            if let Some(launch_ns) = clock.schedule.last(since_ns, now_ns) {
                launches.push(Launch { job, launch_ns });
            }
        }
        launches
    }

    /// When [`PeriodicJobs::tick`] has something to do next, ns since 1970.
    pub fn next_tick(&self) -> Option<i64> {
        self.due.first().map(|(at, _)| *at)
    }

    pub fn count(&self) -> usize {
        self.clocks.len()
    }
}
