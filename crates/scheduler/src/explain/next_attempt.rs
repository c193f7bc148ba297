//! Says when a failing allocation is tried again, or why it is not.

use model::{Allocation, ClientStatus, DeploymentStatus, EventKind, Job, TaskState};
use state::State;

use super::current::{is_broken, runs_everywhere};
use crate::places::{Course, NoAttempt, Places, Wait};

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
    /// Its node may be a clone, and starts it once an operator has admitted that.
    AwaitsAdmission,
    /// No attempt follows unless an operator acts.
    Never(NoAttempt),
}

impl NextAttempt {
    /// `blamed` is the task that made the allocation fail or restart. `places` finds those of the allocation's job.
    pub(super) fn of<'a>(
        state: &State,
        alloc: &Allocation,
        blamed: Option<&TaskState>,
        places: impl FnOnce(&Job) -> &'a Places,
    ) -> NextAttempt {
        if !alloc.next_allocation.is_nil() {
            return NextAttempt::Replaced;
        }
        let job = state.job(&alloc.job_key());
        let Some(job) = job.filter(|job| !job.stop && job.create_index == alloc.job_create_index) else {
            return NextAttempt::Never(NoAttempt::JobStopped);
        };
        if !is_broken(alloc) && !alloc.terminal() {
            if state.node(alloc.node_id).is_some_and(|node| node.holds_back(alloc)) {
                return NextAttempt::AwaitsAdmission;
            }
            return NextAttempt::Restart(blamed.and_then(restart_ns).unwrap_or(0));
        }
        let has_failed = |deployment: &model::Deployment| deployment.status == DeploymentStatus::Failed;
        match places(job).of_alloc(alloc).map(|place| &place.course) {
            Some(Course::Starts(_)) => NextAttempt::Due,
            Some(Course::Waits { why: Wait::Delay | Wait::StandIn, until_ns: Some(at_ns) }) => {
                NextAttempt::Reschedule(*at_ns)
            }
            Some(Course::Waits { why: Wait::Gate, .. }) => NextAttempt::Due,
            Some(Course::Waits { .. } | Course::Serves) => NextAttempt::AwaitsNode,
            Some(Course::GivenUp(why)) => NextAttempt::Never(*why),
            // A system job has no place on a node that is down, and a failed deployment none for its canaries.
            None if runs_everywhere(job) && alloc.client_status != ClientStatus::Failed => {
                NextAttempt::AwaitsNode
            }
            None if state.deployment(alloc.deployment_id).is_some_and(|found| has_failed(found)) => {
                NextAttempt::Never(NoAttempt::DeploymentFailed)
            }
            None | Some(Course::Done) => NextAttempt::Never(NoAttempt::NotNeeded),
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
            NextAttempt::AwaitsAdmission => {
                "It waits for `drover node admit`, because its client may be a clone."
            }
            NextAttempt::Due => "A replacement is due.",
            NextAttempt::Replaced => "The allocation was replaced.",
            NextAttempt::AwaitsNode => "The allocation waits for its client to return.",
            NextAttempt::Never(NoAttempt::JobStopped) => "No attempt follows, because the job is stopped.",
            NextAttempt::Never(NoAttempt::NotNeeded) => {
                "No attempt follows, because the job does not need it any more."
            }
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

/// The time that the task's last `Restarting` event has announced.
fn restart_ns(task: &TaskState) -> Option<i64> {
    let event = task.events.iter().rfind(|event| event.kind == EventKind::Restarting)?;
    Some(event.time_ns.saturating_add(event.details.get("start_delay")?.parse().ok()?))
}
