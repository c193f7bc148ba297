//! Operations on an existing job: revert, tag, mark stable and re-evaluate.

use std::sync::Arc;

use api::job_actions::{RevertRequest, TagRequest};
use model::alloc::DesiredTransition;
use model::id::{JobKey, RolloutId};
use model::job::Cause;
use model::job::mistake::Effect;
use model::job::warnings::warnings_text;
use model::{Allocation, ClientStatus, Job, Trigger};
use state::{Command, JobOperation, Outcome, Refusal};

use super::admission::effects;
use super::{JobWriteResult, written};
use crate::Jobs;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;

/// Maximum number of attempts to revert a job that changes concurrently.
const REVERT_TRIES: u32 = 8;

impl Jobs<'_> {
    pub(crate) async fn operate_job(self, operation: JobOperation) -> Result<JobWriteResult, ApiError> {
        let committed = self.app.propose(Command::OperateJob { operation }).await?;
        written(committed.index, committed.outcome, String::new())
    }

    /// Registers an older version of a job as its newest.
    pub async fn revert_job(
        self,
        caller: &Caller,
        key: &JobKey,
        request: &RevertRequest,
    ) -> Result<JobWriteResult, ApiError> {
        for _ in 0..REVERT_TRIES {
            let (mut job, current) = self.version_to_revert_to(key, request)?;
            caller.may_mount_stored(&job)?;
            self.app.access().accepts_jobs_from(caller)?;
            self.admit_stored(&job)?;
            super::admission::services::may_take_names(self.app, caller, &job)?;
            super::admission::stopping::may_protect(&self.app.state(), caller, &job)?;
            let mut losses = effects::losses(&self.app.state(), caller, &job);
            losses.retain(|mistake| Effect::named(&mistake.name).is_some_and(Effect::loses_data));
            effects::require_consent(&self.app.state(), &job, &losses, request.accept.as_deref())?;
            caller.accessor_id().clone_into(&mut job.nomad_token_id);
            job.origin = self.origin(caller, Cause::Revert);
            let failed = self.app.policies().judge_revert(caller, &job).await?;
            let eval = self.new_eval(key, job.kind.clone(), job.priority, Trigger::JobRegister);
            let submission =
                self.app.state().job_submission(key, job.version).map(|kept| Box::new((**kept).clone()));
            let mut warnings =
                [caller.read_of_jobs(&job.namespace, job.warnings(self.oversubscribes())), failed].concat();
            warnings.extend(losses.into_iter().map(|mistake| mistake.text));
            let runs_already =
                |current: &&std::sync::Arc<Job>| current.hold.is_none() && current.same_specification(&job);
            if let Some(present) = self.app.state().job(key).filter(runs_already) {
                warnings.push(format!(
                    "The present version {} is the same as version {}.",
                    present.version, job.version
                ));
            }
            let command = Command::RegisterJob {
                job: Box::new(job),
                eval: Box::new(eval),
                enforce_index: Some(current),
                preserve_counts: false,
                submission,
            };
            let committed = self.app.propose_despite_backlog(command).await?;
            if !matches!(committed.outcome, Outcome::Refused(Refusal::JobChanged { .. })) {
                let warnings = warnings_text(&[warnings, self.hold_warnings(caller, key)].concat());
                return written(committed.index, committed.outcome, warnings);
            }
        }
        Err(ApiError::Internal(format!("job \"{}\" kept changing while it was reverted", key.id())))
    }

    /// Returns the target version and the current version's `job_modify_index`.
    fn version_to_revert_to(self, key: &JobKey, request: &RevertRequest) -> Result<(Job, u64), ApiError> {
        let state = self.app.state();
        let refuse = |text: String| Err(ApiError::Refused(text));
        let Some(current) = state.job(key) else {
            return refuse(format!("job \"{}\" not found", key.id()));
        };
        let mut version = request.job_version;
        if request.previous_release {
            let Some(last_good) = state.revisions(current).last_good() else {
                return refuse(format!(
                    "job \"{}\" has no earlier release in its history that has been healthy",
                    key.id()
                ));
            };
            version = last_good.version;
        }
        if !request.tagged_version.is_empty() {
            let tagged = |job: &&std::sync::Arc<Job>| {
                job.version_tag.as_ref().is_some_and(|tag| tag.name == request.tagged_version)
            };
            match state.job_versions(key).iter().find(tagged) {
                Some(job) => version = job.version,
                None => {
                    let unknown = Refusal::UnknownTag {
                        name: request.tagged_version.clone(),
                        job: key.id().to_owned(),
                    };
                    return refuse(unknown.to_string());
                }
            }
        }
        if version == current.version {
            return refuse("can't revert to current version".to_owned());
        }
        let Some(job) = state.job_version(key, current.create_index, version) else {
            return Err(unknown_version(key, version));
        };
        if let Some(wanted) = request.enforce_prior_version.filter(|wanted| *wanted != current.version) {
            return refuse(format!(
                "Current job has version {}; enforcing version {wanted}",
                current.version
            ));
        }
        let mut job = Job { version_tag: None, rollout_id: RolloutId::NIL, ..(**job).clone() };
        if request.previous_release {
            job.take_counts_of(current);
            let in_force = state.revisions(current).in_force();
            for group in &mut job.task_groups {
                // A lower count is not in force before its promotion.
                let earlier = in_force.as_ref().and_then(|job| job.group(&group.name));
                group.count = group.count.max(earlier.map_or(0, |earlier| earlier.count));
                let Some(scaling) = &group.scaling else { continue };
                group.count = group.count.min(scaling.max.unwrap_or(i64::MAX)).max(scaling.min.unwrap_or(0));
            }
        }
        Ok((job, current.job_modify_index))
    }

    pub async fn mark_stable(
        self,
        job: JobKey,
        version: u64,
        stable: bool,
    ) -> Result<JobWriteResult, ApiError> {
        self.operate_job(JobOperation::SetStability { job, version, stable }).await
    }

    /// Tags a job version. The default is the latest version, as Nomad documents.
    pub async fn tag_job(
        self,
        job: JobKey,
        name: &str,
        request: TagRequest,
    ) -> Result<JobWriteResult, ApiError> {
        // Go's client sends a 0 for a version that is not set.
        if request.latest && request.version > Some(0) {
            return Err(ApiError::BadRequest("Latest and Version cannot be given together".to_owned()));
        }
        let version = request.version.filter(|_| !request.latest);
        let (name, description) = (name.to_owned(), request.description);
        self.operate_job(JobOperation::Tag { job, name, version, description }).await
    }

    pub async fn untag_job(self, job: JobKey, name: &str) -> Result<JobWriteResult, ApiError> {
        self.operate_job(JobOperation::Untag { job, name: name.to_owned() }).await
    }

    /// Creates an evaluation for a job. `force` reschedules failed allocations regardless of their reschedule policy.
    pub async fn evaluate_job(self, key: &JobKey, force: bool) -> Result<JobWriteResult, ApiError> {
        let state = self.app.state();
        let refuse = |text: &str| ApiError::Refused(text.to_owned());
        let job = state.job(key).ok_or_else(|| refuse("job not found"))?;
        if job.periodic.is_some() {
            return Err(refuse("can't evaluate periodic job"));
        }
        if job.awaits_dispatch() {
            return Err(refuse("can't evaluate parameterized job"));
        }
        if force {
            let transition =
                DesiredTransition { force_reschedule: Some(true), ..DesiredTransition::default() };
            let failed = |alloc: &&Arc<Allocation>| {
                alloc.client_status == ClientStatus::Failed && alloc.next_allocation.is_nil()
            };
            let transitions: Vec<_> =
                state.allocs_of_job(key).filter(failed).map(|alloc| (alloc.id, transition)).collect();
            if !transitions.is_empty() {
                self.app.propose(Command::TransitionAllocs { transitions, evals: Vec::new() }).await?;
            }
        }
        let eval = Box::new(self.new_eval(key, job.kind.clone(), job.priority, Trigger::JobRegister));
        let committed = self.app.propose(Command::EvaluateJob { eval }).await?;
        written(committed.index, committed.outcome, String::new())
    }
}

/// The error for a missing job version.
fn unknown_version(key: &JobKey, version: u64) -> ApiError {
    let (job, namespace) = (key.id().to_owned(), key.namespace().to_owned());
    Refusal::UnknownVersion { job, namespace, version }.into()
}
