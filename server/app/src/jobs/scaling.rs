//! New counts and scaling events for the groups of a job, from a caller or from the autoscaler.

use std::collections::BTreeMap;

use api::job_actions::ScaleRequest;
use model::job::limits::SCALING_EVENT_BYTES_MAX;
use model::job::warnings::warnings_text;
use model::job::{Cause, ScalingEvent};
use model::{DeploymentStatus, Job, JobKey, JobType, TaskGroup, Trigger};
use state::{JobOperation, Scaling, State};

use super::JobWriteResult;
use crate::Jobs;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;

/// What is to be written for one job.
pub(crate) struct Asked {
    /// By group.
    pub(crate) events: BTreeMap<String, ScalingEvent>,
    pub(crate) cause: Cause,
    pub(crate) enforce_index: Option<u64>,
    pub(crate) policy_override: bool,
}

impl Jobs<'_> {
    /// Changes a group's count, or only records a scaling event if the request has no count.
    pub async fn scale_job(
        self,
        caller: &Caller,
        key: JobKey,
        request: ScaleRequest,
    ) -> Result<JobWriteResult, ApiError> {
        let ScaleRequest { count, message, meta, job_modify_index, policy_override, .. } = request;
        let event = ScalingEvent { count, error: request.error.0, message, meta, ..ScalingEvent::default() };
        let bytes = model::codec::encode(&event).len();
        if bytes > SCALING_EVENT_BYTES_MAX {
            return Err(ApiError::BadRequest(format!(
                "the scaling event has {bytes} bytes, and the limit is {SCALING_EVENT_BYTES_MAX}"
            )));
        }
        let events = [(request.target.get("Group").cloned().unwrap_or_default(), event)].into();
        let enforce_index = (request.enforce_index.0 || job_modify_index != 0).then_some(job_modify_index);
        self.scale_groups(caller, key, Asked { events, cause: Cause::Scale, enforce_index, policy_override })
            .await
    }

    /// Writes all events or none. Their counts make one version.
    pub(crate) async fn scale_groups(
        self,
        caller: &Caller,
        key: JobKey,
        asked: Asked,
    ) -> Result<JobWriteResult, ApiError> {
        let Some(job) = self.app.state().job(&key).cloned() else {
            return Err(ApiError::NotFound(format!("job \"{}\" not found", key.id())));
        };
        for (group, event) in &asked.events {
            check_scaling(&job, group, event.count).map_err(ApiError::BadRequest)?;
        }
        let scaling = Scaling {
            job: key.clone(),
            events: asked.events,
            enforce_index: asked.enforce_index,
            count_max: Some(self.app.options.limits.count_max),
            eval: self.new_eval(&key, job.kind.clone(), job.priority, Trigger::JobScaling),
            origin: self.origin(caller, asked.cause),
        };
        let mut warnings = Vec::new();
        if scaling.has_counts() {
            self.admit_counts(caller, &job, &scaling)?;
            warnings =
                self.app.policies().judge_scaling(caller, &job, &scaling, asked.policy_override).await?;
            warnings
                .extend(scaling.applied_to(&job).iter().flat_map(|new| self.keeps_idle_members(caller, new)));
        }
        let has_counts = scaling.has_counts();
        // Requests that wait for their commit would each keep an old version in memory.
        drop(job);
        let written = self.operate_job(JobOperation::ScaleGroups { scaling: Box::new(scaling) }).await?;
        warnings.extend(self.app.state().job(&key).filter(|_| has_counts).and_then(|job| kept_failure(job)));
        Ok(JobWriteResult {
            mistakes: Vec::new(),
            warnings: warnings_text(&[warnings, self.hold_warnings(caller, &key)].concat()),
            ..written
        })
    }

    fn admit_counts(self, caller: &Caller, job: &Job, scaling: &Scaling) -> Result<(), ApiError> {
        let (state, key) = (self.app.state(), &scaling.job);
        let refuse = |text| Err(ApiError::BadRequest(text));
        let scaled = scaling.applied_to(job).map_err(ApiError::Refused)?;
        // A job that is no longer allowed can still be made smaller, as it can be stopped.
        if scaling.raises(job) {
            self.admit_stored(job)?;
            scaled.second_writer().map_or(Ok(()), refuse)?;
        }
        if job.kept_version().is_some() {
            return refuse(format!(
                "the count cannot change yet. {}",
                self.hold_warnings(caller, key).join(" ")
            ));
        }
        if state.deployments_of_job(key).any(|deployment| deployment.status.active())
            && !takes_back_a_raise(&state, job, &scaled)
        {
            return refuse("job scaling blocked due to active deployment".to_owned());
        }
        if let Some(why) = self.keeps_the_broken(&scaled).first() {
            return refuse(format!(
                "{why}; fix what its template reads first, or run the job with that count"
            ));
        }
        // A new count makes a version that is deployed at once, without the other regions.
        if state.deployments_of_job(key).any(|deployment| deployment.is_of(job) && deployment.awaits_turn) {
            return refuse(format!(
                "version {} has failed before this region's turn, and scaling would deploy it; revert the job or run it again",
                job.version
            ));
        }
        Ok(())
    }
}

/// True if `scaled` only lowers counts that wait for room, and none below what it was before its raise. The deployment
/// of such a raise updates nothing, and would block the way back until its deadline.
fn takes_back_a_raise(state: &State, job: &Job, scaled: &Job) -> bool {
    let key = job.key();
    let history = state.job_versions(&key);
    let is_taken_back = |(raised, asked): (&TaskGroup, &TaskGroup)| {
        let mut counts = history.iter().filter_map(|version| Some(version.group(&raised.name)?.count));
        let before = counts.find(|count| *count < raised.count);
        let placed =
            state.allocs_of_job(&key).filter(|alloc| alloc.task_group == raised.name && !alloc.terminal());
        (placed.count() as u64) < raised.count.unsigned_abs()
            && before.is_some_and(|before| (before..raised.count).contains(&asked.count))
    };
    let groups = job.task_groups.iter().zip(&scaled.task_groups);
    let mut changed = groups.filter(|(now, asked)| now.count != asked.count).peekable();
    let mut active = state.deployments_of_job(&key).filter(|deployment| deployment.status.active());
    state.revisions(job).changes_only_counts()
        && active.all(|deployment| {
            deployment.status == DeploymentStatus::Running && state.only_lacked_room(deployment)
        })
        && changed.peek().is_some()
        && changed.all(is_taken_back)
}

/// Checks the parts of a scaling request that do not depend on the job.
pub fn check_scaling_request(request: &ScaleRequest, key: &JobKey) -> Result<(), String> {
    let differs =
        |field, own: &str| request.target.get(field).is_some_and(|named| !named.is_empty() && named != own);
    if differs("Job", key.id()) {
        return Err("job ID in payload did not match URL".to_owned());
    } else if differs("Namespace", key.namespace()) {
        return Err("namespace in payload did not match header".to_owned());
    }
    if request.target.get("Group").is_none_or(String::is_empty) {
        return Err("missing task group name for scaling action".to_owned());
    }
    match request.count {
        Some(count) if count < 0 => Err("scaling action count can't be negative".to_owned()),
        Some(_) if request.error.0 => {
            Err("scaling action should not contain count if error is true".to_owned())
        }
        _ => Ok(()),
    }
}

fn check_scaling(job: &Job, group: &str, count: Option<i64>) -> Result<(), String> {
    if job.kind == JobType::System && count.is_some_and(|count| count > 1) {
        return Err("jobs of type \"system\" can only be scaled between 0 and 1".to_owned());
    }
    let Some(found) = job.group(group) else {
        return Err(format!("task group \"{group}\" specified for scaling does not exist in job"));
    };
    let (Some(count), Some(policy)) = (count, &found.scaling) else {
        return Ok(());
    };
    if let Some(max) = policy.max.filter(|max| count > *max) {
        return Err(format!("group count was greater than scaling policy maximum: {count} > {max}"));
    }
    match policy.min.filter(|min| count < *min) {
        Some(min) => Err(format!("group count was less than scaling policy minimum: {count} < {min}")),
        None => Ok(()),
    }
}

fn kept_failure(job: &Job) -> Option<String> {
    job.kept_failure.as_ref().map(|_| {
        "The job's last deployment has failed, so only the count changes. New allocations get the last stable version, if \
         there is one. `drover job explain` says what has failed."
            .to_owned()
    })
}
