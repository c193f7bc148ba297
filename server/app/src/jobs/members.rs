//! What an operator does about single members of a group: holding one stopped, and going on without some.

use api::attention::Proceeding;
use model::Job;
use model::id::{AllocId, EvalId, JobKey};
use model::job::Excused;
use scheduler::explain::{awaited_members, doubted_volumes, excused_members, kept_idle_members};
use state::Operation;

use crate::Jobs;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;
use crate::requests::reader::{Guarded, Source};

/// An override ends by itself, so that one which is forgotten does not weaken a later update or drain.
const EXCUSED_NS: i64 = 3_600_000_000_000;

impl Jobs<'_> {
    /// Holds an allocation stopped, or releases it. Returns the evaluation that follows, and the index.
    ///
    /// # Errors
    /// Fails for an allocation that stands for no place of a service.
    pub async fn hold_alloc(self, id: AllocId, is_held: bool) -> Result<(EvalId, u64), ApiError> {
        let eval_id = self.app.seed().eval_id(0);
        match self.app.operate(Operation::HoldAlloc { id, is_held, eval_id }).await {
            Ok(done) => Ok((eval_id, done.index)),
            Err(ApiError::Refused(why)) => Err(ApiError::BadRequest(why)),
            Err(other) => Err(other),
        }
    }

    /// Lets the job's paced stops go on without the members that they wait for now, and the job without the volumes that
    /// a restore has left in doubt.
    ///
    /// # Errors
    /// Fails for an unknown job.
    pub async fn proceed(self, key: JobKey) -> Result<Proceeding, ApiError> {
        let (state, now_ns) = (self.app.state(), self.app.clock.now_ns());
        let job = state.job(&key).ok_or_else(|| ApiError::NotFound("job not found".to_owned()))?;
        let new_volumes = doubted_volumes(&state, job);
        if !new_volumes.is_empty() {
            let owner = JobKey::new(&job.namespace, job.registered_id());
            self.app.operate(Operation::EndDoubt { job: Some(owner) }).await?;
        }
        let mut names = awaited_members(&state, job, now_ns);
        if names.is_empty() {
            return Ok(Proceeding { without: Vec::new(), new_volumes });
        }
        let without = Vec::from_iter(names.iter().cloned());
        names.extend(excused_members(&state, job, now_ns));
        let excused =
            Excused { names, seen_index: state.index(), until_ns: now_ns.saturating_add(EXCUSED_NS) };
        let job_modify_index = job.job_modify_index;
        self.app.operate(Operation::ExcuseMembers { job: key, job_modify_index, excused }).await?;
        Ok(Proceeding { without, new_volumes })
    }

    /// Warns of each lower count that has to keep a member which does not serve.
    pub(crate) fn keeps_idle_members(self, caller: &Caller, new: &Job) -> Vec<String> {
        let brief = "The lower count stops a member that serves, and keeps one that does not.";
        readable(caller, new, kept_idle_members(&self.app.state(), new), brief)
    }
}

/// The warnings, or `brief` in their place if the caller may not read the job's allocations.
pub(super) fn readable(caller: &Caller, job: &Job, warnings: Vec<String>, brief: &str) -> Vec<String> {
    if warnings.is_empty() {
        return warnings;
    }
    caller.read(Guarded::new([Source::Jobs(job.namespace.clone())], warnings, vec![brief.to_owned()]))
}
