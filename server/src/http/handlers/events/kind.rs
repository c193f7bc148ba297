//! The `Type` of an event.

use state::{Cause, Event};

/// As in Nomad, an event is named after the write that caused it. The exceptions are removals, new versions of jobs, and
/// the objects for which Nomad has writes of their own. `index` is that of the write.
pub(super) fn of(event: &Event, topic: &str, cause: Cause, index: u64) -> String {
    let (after_topic, is_own) = match event {
        Event::Job { job, .. } => {
            (if job.stop { "Deregistered" } else { "Registered" }, job.job_modify_index == index)
        }
        Event::Eval(_) | Event::Alloc { .. } => ("Updated", false),
        Event::Deployment(_) => ("StatusUpdate", false),
        Event::Node(_) => ("StreamEvent", false),
        Event::Plugin { .. } => return of_cause(cause).unwrap_or("NodeRegistration").to_owned(),
        Event::JobRemoved { .. } | Event::Volume { deleted: true, .. } => ("Deregistered", true),
        Event::NodeRemoved(_) | Event::Service { deleted: true, .. } => ("Deregistration", true),
        Event::AllocRemoved(_)
        | Event::DeploymentRemoved(_)
        | Event::NodePool { deleted: true, .. }
        | Event::Acl { deleted: true, .. }
        | Event::HostVolume { deleted: true, .. } => ("Deleted", true),
        Event::NodePool { .. } | Event::Acl { .. } => ("Upserted", true),
        Event::Volume { .. } | Event::HostVolume { .. } => ("Registered", true),
        Event::Service { .. } => ("Registration", true),
        Event::Condition { deleted, .. } => (if *deleted { "Cleared" } else { "Needed" }, true),
        Event::VolumeUse { .. } => ("Claim", true),
        Event::Variable { .. } | Event::Cause(_) | Event::Launched(_) | Event::Tenure(_) => ("Updated", true),
    };
    of_cause(cause).filter(|_| !is_own).map_or_else(|| [topic, after_topic].concat(), str::to_owned)
}

fn of_cause(cause: Cause) -> Option<&'static str> {
    Some(match cause {
        Cause::JobRegistration => "JobRegistered",
        Cause::JobStop => "JobDeregistered",
        Cause::Evaluation => "EvaluationUpdated",
        Cause::Plan => "PlanResult",
        Cause::AllocReport => "AllocationUpdated",
        Cause::AllocTransition => "AllocationUpdateDesiredStatus",
        Cause::DeploymentStatus => "DeploymentStatusUpdate",
        Cause::DeploymentPromotion => "DeploymentPromotion",
        Cause::DeploymentHealth => "DeploymentAllocHealth",
        Cause::NodeRegistration => "NodeRegistration",
        Cause::NodeRemoval => "NodeDeregistration",
        Cause::NodeStatus => "NodeStreamEvent",
        Cause::NodeDrain => "NodeDrain",
        Cause::Other => return None,
    })
}
