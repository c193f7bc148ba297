//! Holds the volumes that a job brings to the rules of `volume create`: quotas and Sentinel policies.

use model::Job;
use model::node::DynamicVolume;
use state::State;

use crate::App;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;

pub(super) fn quota_fault(state: &State, job: &Job) -> Option<String> {
    let volume = new_volumes(state, job).pop()?;
    state.check_quota_of_volume(&volume).err()
}

/// Returns the policies' warnings. No node has been chosen yet, so a policy sees none.
pub(crate) async fn judge(
    app: &App,
    caller: &Caller,
    job: &Job,
    overrides: bool,
) -> Result<Vec<String>, ApiError> {
    let (volumes, mut warnings) = (new_volumes(&app.state(), job), Vec::new());
    for volume in volumes {
        warnings.extend(app.policies().judge_volume(caller, &volume, overrides).await?);
    }
    Ok(warnings)
}

/// One for each `volume` block that lacks any of its volumes.
fn new_volumes(state: &State, job: &Job) -> Vec<DynamicVolume> {
    let mut found = Vec::new();
    for group in &job.task_groups {
        for request in group.volumes.values().filter(|request| request.create) {
            let indexes = if request.per_alloc { group.count.max(1).unsigned_abs() } else { 1 };
            let new = (0..indexes)
                .map(|index| request.source_of(index))
                .find(|name| state.own_volume_claim(name).is_none());
            let volume = new.and_then(|name| DynamicVolume::brought(&name, 0));
            found.extend(volume.map(|volume| DynamicVolume { node_pool: job.node_pool.clone(), ..volume }));
        }
    }
    found
}
