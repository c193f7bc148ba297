//! Says when a failing allocation is tried again, or why it is not.

use model::eval::Trigger;
use model::{Allocation, ClientStatus, DeploymentStatus, Job, TaskState};
use state::State;

use super::current::runs_everywhere;
use crate::reconcile::reschedule::{self, RescheduleTime};

/// What follows a failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NextAttempt {
    /// The task restarts in place. Holds the time, ns since 1970; 0 if the restart is under way.
    Restart(i64),
    /// A follow-up evaluation replaces the allocation. Holds its time, ns since 1970.
    Reschedule(i64),
    /// A replacement is due, and no time is set for it.
    Due,
    /// The replacement exists.
    Replaced,
    /// The allocation's node may return.
    AwaitsNode,
    /// No attempt follows unless an operator acts.
    Never(NoAttempt),
}

/// Why no attempt follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NoAttempt {
    JobStopped,
    DeploymentFailed,
    SystemJob,
    ReschedulingOff,
    AttemptsUsed,
    ReplacingOff,
}

impl NextAttempt {
    /// `blamed` is the task that made the allocation fail or restart.
    pub(super) fn of(state: &State, alloc: &Allocation, blamed: Option<&TaskState>) -> NextAttempt {
        if !alloc.next_allocation.is_nil() {
            return NextAttempt::Replaced;
        }
        let job = state.job(&alloc.job_key());
        let Some(job) = job.filter(|job| !job.stop && job.create_index == alloc.job_create_index) else {
            return NextAttempt::Never(NoAttempt::JobStopped);
        };
        let follow_up = state.eval(alloc.follow_up_eval).filter(|eval| {
            !eval.terminal() && eval.wait_until_ns > 0 && eval.triggered_by != Trigger::MaxDisconnectTimeout
        });
        let later = follow_up.map(|eval| NextAttempt::Reschedule(eval.wait_until_ns));
        match alloc.client_status {
            ClientStatus::Unknown if forbids_replacing(alloc) => NextAttempt::Never(NoAttempt::ReplacingOff),
            ClientStatus::Unknown => {
                later.or_else(|| stand_in(state, job, alloc)).unwrap_or(NextAttempt::AwaitsNode)
            }
            ClientStatus::Lost if runs_everywhere(job) => NextAttempt::AwaitsNode,
            ClientStatus::Lost => later.unwrap_or(NextAttempt::Due),
            ClientStatus::Failed => {
                obstacle(state, job, alloc).map(NextAttempt::Never).or(later).unwrap_or(NextAttempt::Due)
            }
            _ => NextAttempt::Restart(blamed.and_then(restart_ns).unwrap_or(0)),
        }
    }

    /// The time of the attempt, ns since 1970; 0 if none is set.
    pub fn at_ns(self) -> i64 {
        match self {
            NextAttempt::Restart(at_ns) | NextAttempt::Reschedule(at_ns) => at_ns,
            _ => 0,
        }
    }

    /// One sentence, without the time.
    pub fn sentence(self) -> &'static str {
        match self {
            NextAttempt::Restart(_) => "It will be restarted.",
            NextAttempt::Reschedule(_) => "The allocation will be replaced.",
            NextAttempt::Due => "A replacement is due.",
            NextAttempt::Replaced => "The allocation was replaced.",
            NextAttempt::AwaitsNode => "The allocation waits for its client to return.",
            NextAttempt::Never(NoAttempt::JobStopped) => "No attempt follows, because the job is stopped.",
            NextAttempt::Never(NoAttempt::DeploymentFailed) => {
                "No attempt follows, because its deployment has failed."
            }
            NextAttempt::Never(NoAttempt::SystemJob) => {
                "No attempt follows, because system and sysbatch jobs are not rescheduled."
            }
            NextAttempt::Never(NoAttempt::ReschedulingOff) => {
                "No attempt follows, because the reschedule block allows none."
            }
            NextAttempt::Never(NoAttempt::AttemptsUsed) => {
                "No attempt follows, because those of the reschedule block are used up."
            }
            NextAttempt::Never(NoAttempt::ReplacingOff) => {
                "It goes on if its client returns. The disconnect block forbids a replacement until an operator stops the allocation."
            }
        }
    }
}

fn forbids_replacing(alloc: &Allocation) -> bool {
    alloc.group().is_some_and(|group| !group.replaces_unreachable()) && !alloc.stopped_by_operator()
}

/// When an unknown allocation gets another beside it, if it does.
fn stand_in(state: &State, job: &Job, alloc: &Allocation) -> Option<NextAttempt> {
    let group =
        alloc.group().filter(|group| group.stop_on_client_after_ns().is_none() && !runs_everywhere(job))?;
    let since_ns = alloc.unknown_since_ns()?;
    let lacks_room =
        state.job_summary(&job.key())?.groups.get(&group.name).is_some_and(|counts| counts.queued > 0);
    match reschedule::decide(alloc, since_ns, since_ns) {
        RescheduleTime::Never => None,
        RescheduleTime::At(at_ns, _) if !lacks_room => Some(NextAttempt::Reschedule(at_ns)),
        _ => Some(NextAttempt::Due),
    }
}

/// What keeps a failed allocation from being replaced.
fn obstacle(state: &State, job: &Job, alloc: &Allocation) -> Option<NoAttempt> {
    if alloc.desired_transition.force_reschedule == Some(true) {
        return None;
    }
    let failed = state
        .deployment(alloc.deployment_id)
        .is_some_and(|deployment| deployment.status == DeploymentStatus::Failed)
        && super::waiting::gate(state, job) != state::Gate::Short;
    if failed && (alloc.verdict() != Some(true) || runs_everywhere(job)) {
        return Some(NoAttempt::DeploymentFailed);
    }
    if runs_everywhere(job) {
        return Some(NoAttempt::SystemJob);
    }
    let policy = alloc.group().and_then(|group| group.reschedule_policy.as_ref());
    if !policy.is_some_and(|policy| policy.enabled()) {
        return Some(NoAttempt::ReschedulingOff);
    }
    let failed_ns = reschedule::failed_at(alloc);
    (reschedule::decide(alloc, failed_ns, failed_ns) == RescheduleTime::Never)
        .then_some(NoAttempt::AttemptsUsed)
}

/// The time that the task's last `Restarting` event has announced.
fn restart_ns(task: &TaskState) -> Option<i64> {
    let event = task.events.iter().rfind(|event| event.kind == "Restarting")?;
    Some(event.time_ns.saturating_add(event.details.get("start_delay")?.parse().ok()?))
}
