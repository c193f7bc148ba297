//! Decides what the other regions of a multiregion job mean for this region's deployment.
//!
//! Each region decides only for itself, from what the others say of themselves. See `docs/internals/multiregion.md`.

use model::job::multiregion::OnFailure;
use model::{Deployment, DeploymentStatus, Job, JobType};
use state::{Standing, TurnStep};

/// The step that is due for an active deployment of `job`, which is this region's copy. `standing` gives another
/// region's answer to a question that was asked after the deployment was created, or `None` if it gave none.
pub fn step(
    job: &Job,
    deployment: &Deployment,
    standing: impl Fn(&str) -> Option<Standing>,
) -> Option<TurnStep> {
    let block = job.multiregion.as_ref().filter(|_| deployment.is_of(job))?;
    let own = block.names().position(|name| name == job.region)?;
    let has_begun = |name| matches!(standing(name), Some(Standing::Running | Standing::Complete));
    // Regions get their copies in order, and none begins before all have one. One that lacks it then has had it.
    let all_had_it =
        !deployment.awaits_turn || block.names().any(|name| name != job.region && has_begun(name));
    let of = |had_it: bool, name| match standing(name) {
        Some(Standing::Absent) if had_it => Some(Standing::Withdrawn),
        other => other,
    };
    let earlier: Vec<_> = block.names().take(own).map(|name| of(true, name)).collect();
    let later: Vec<_> = block.names().skip(own + 1).map(|name| of(all_had_it, name)).collect();
    let others = || earlier.iter().chain(&later).copied();
    let failed = Some(Standing::Failed);
    let fails = match block.on_failure() {
        _ if job.kind == JobType::System => false,
        Some(OnFailure::LaterRegions) => earlier.contains(&failed),
        Some(OnFailure::AllRegions) => others().any(|other| other == failed),
        Some(OnFailure::NoOtherRegion) | None => false,
    };
    if fails {
        return Some(TurnStep::Fail);
    }
    match deployment.status {
        DeploymentStatus::Pending => {
            let all_take_part =
                others().all(|other| !matches!(other, None | Some(Standing::Absent | Standing::Superseded)));
            let ahead =
                earlier.iter().filter(|other| matches!(other, Some(Standing::Waiting | Standing::Running)));
            (all_take_part && ahead.count() < block.max_parallel()).then_some(TurnStep::Begin)
        }
        DeploymentStatus::Blocked => {
            let are_done =
                others().all(|other| matches!(other, Some(Standing::Complete | Standing::Withdrawn)));
            are_done.then_some(TurnStep::Succeed)
        }
        _ => None,
    }
}
