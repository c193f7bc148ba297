//! When the autoscaler must leave a group alone, whatever its checks say.

use std::collections::BTreeMap;
use std::fmt;

use model::{Job, JobType};
use state::{Round, State};

use super::{Policy, events};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pause {
    Stopped,
    /// The count was changed less than `length_ns` ago, by the autoscaler or by a user.
    Cooldown {
        length_ns: i64,
        until_ns: i64,
    },
    Deploying,
    /// The servers wait for the nodes or for an operator after a restore.
    Restored,
    /// The version waits for another job, and a higher count would start nothing.
    Waiting,
    /// A lower count could remove the allocations that still work, and a higher one would start more that do not.
    RestartFailed,
    /// A new count makes a new version, which for a batch job is new work.
    WorkFinished,
}

impl fmt::Display for Pause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Pause::Stopped => f.write_str("the job is stopped"),
            Pause::Cooldown { length_ns, .. } => {
                let length = model::go_duration::format(*length_ns);
                write!(f, "the cooldown of {length} after the last change has not ended")
            }
            Pause::Deploying => f.write_str("the job has an active deployment"),
            Pause::Restored => f.write_str("the job waits after the restore of a backup"),
            Pause::Waiting => f.write_str("the job's new version waits for another job"),
            Pause::RestartFailed => f.write_str("the group's rolling restart has stopped"),
            Pause::WorkFinished => f.write_str("a new count would run finished batch work again"),
        }
    }
}

/// What the allocations and deployments of a job show. They are read once for all its groups.
pub struct Survey<'a> {
    pub(super) state: &'a State,
    pub(super) job: &'a Job,
    running: BTreeMap<&'a str, i64>,
    rounds: BTreeMap<&'a str, Round<'a>>,
    of_job: Option<Pause>,
    has_finished_work: bool,
}

impl<'a> Survey<'a> {
    pub fn of(state: &'a State, job: &'a Job) -> Self {
        let mut running = BTreeMap::new();
        for alloc in state.allocs_of_job(&job.key()).filter(|alloc| super::runs(alloc)) {
            *running.entry(alloc.task_group.as_str()).or_default() += 1;
        }
        let is_deploying = state.deployments_of_job(&job.key()).any(|deployment| deployment.status.active());
        let of_job = (state.awaits_nodes() || job.kept_version().is_some())
            .then_some(Pause::Restored)
            .or(is_deploying.then_some(Pause::Deploying))
            .or(job.hold.is_some().then_some(Pause::Waiting));
        Survey {
            state,
            job,
            running,
            rounds: state.rounds(job),
            of_job,
            has_finished_work: has_finished_work(state, job),
        }
    }

    /// How many allocations of a group run and are meant to.
    pub fn running(&self, group: &str) -> i64 {
        self.running.get(group).copied().unwrap_or(0)
    }

    /// Why the group's count must not change now, if it must not.
    pub fn pause(&self, group: &str, policy: &Policy, now_ns: i64) -> Option<Pause> {
        if self.job.stop {
            return Some(Pause::Stopped);
        }
        cooldown(self.state, self.job, group, policy, now_ns)
            .or(self.of_job)
            .or_else(|| self.has_stopped_round(group).then_some(Pause::RestartFailed))
            .or(self.has_finished_work.then_some(Pause::WorkFinished))
    }

    fn has_stopped_round(&self, group: &str) -> bool {
        self.job.group(group).is_some_and(|found| found.has_rolling_templates())
            && self.rounds.get(group).is_some_and(|round| !round.stopped_by.is_empty())
    }
}

fn has_finished_work(state: &State, job: &Job) -> bool {
    let is_finished = |alloc: &model::Allocation| alloc.leaving() == Some(model::alloc::Leaving::Finished);
    job.kind == JobType::Batch && state.batch_work(job).iter().any(|(alloc, _)| is_finished(alloc))
}

fn cooldown(state: &State, job: &Job, group: &str, policy: &Policy, now_ns: i64) -> Option<Pause> {
    let last = events(state, job, group).iter().find(|event| event.count.is_some())?;
    let length_ns =
        if last.count > Some(last.previous_count) { policy.cooldown_up_ns } else { policy.cooldown_ns };
    let until_ns = last.time_ns.saturating_add(length_ns);
    (now_ns < until_ns).then_some(Pause::Cooldown { length_ns, until_ns })
}
