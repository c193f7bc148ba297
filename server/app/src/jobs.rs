//! Registering and stopping jobs.

pub mod admission;
pub(crate) mod autoscaling;
pub mod backlog;
pub mod dispatch;
pub mod ids;
mod members;
pub mod multiregion;
pub mod operations;
pub mod plan;
pub(crate) mod rebalance;
pub mod scaling;
pub mod summary;
pub(crate) mod whatif;

use api::jobs::RegisterRequest;
use model::id::{EvalId, JobKey};
use model::injected_faults::{self, Bug};
use model::job::Cause;
use model::{EvalStatus, Evaluation, JobType, Trigger};
use state::{Command, Outcome, Refusal};

use super::Jobs;
use super::jobs::admission::Registration;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;

/// Maximum number of attempts to register a job that keeps resources or counts while it changes concurrently.
const PRESERVE_TRIES: u32 = 64;

/// The result of a write to a job.
#[derive(Debug, serde::Serialize, serde::Deserialize)]
pub struct JobWriteResult {
    /// Index of the command.
    pub index: u64,
    /// The evaluation that was created, or nil.
    pub eval_id: EvalId,
    pub job_modify_index: u64,
    pub warnings: String,
    #[serde(default)]
    pub mistakes: Vec<model::job::mistake::Mistake>,
}

impl JobWriteResult {
    /// Adds a paragraph to the warnings.
    pub fn warn(&mut self, text: &str) {
        self.warnings = format!("{}\n\n{text}", self.warnings.trim_end()).trim_start().to_owned();
    }
}

impl Jobs<'_> {
    /// Checks a job (see `admission`) and registers it. `path_id` and `namespace` come from the URL.
    pub async fn register_job(
        self,
        caller: &Caller,
        request: RegisterRequest,
        path_id: &str,
        namespace: Option<&str>,
    ) -> Result<JobWriteResult, ApiError> {
        let (mut request, mut tries_left) = (request, PRESERVE_TRIES);
        loop {
            let mut enforce_index = request.enforce_index.0.then_some(request.job_modify_index);
            let may_repeat = enforce_index.is_none() && !self.preserved_by(&request).is_nothing();
            let again = may_repeat.then(|| request.clone());
            let Registration { job, based_on, submission, eval_priority, warnings, mistakes } =
                self.admit_registration(caller, request, path_id, namespace).await?;
            let key = job.key();
            if injected_faults::is_active(Bug::EnforceIndexEarly) {
                let now = self.app.state().job(&key).map_or(0, |job| job.job_modify_index);
                enforce_index = enforce_index.filter(|wanted| *wanted != now);
            }
            let command = Command::RegisterJob {
                eval: Box::new(self.new_eval(&key, job.kind.clone(), eval_priority, Trigger::JobRegister)),
                job: Box::new(job),
                // What was admitted holds only together with the version that it was merged with.
                enforce_index: enforce_index.or(based_on),
                preserve_counts: false,
                submission,
            };
            let committed = self.app.propose(command).await?;
            let has_changed = matches!(
                committed.outcome,
                Outcome::Refused(
                    Refusal::JobChanged { .. } | Refusal::JobExists | Refusal::JobMissing { .. }
                )
            );
            match again.filter(|_| has_changed) {
                None => {
                    return Ok(JobWriteResult {
                        mistakes,
                        ..written(committed.index, committed.outcome, warnings)?
                    });
                }
                Some(again) if tries_left > 1 => (request, tries_left) = (again, tries_left - 1),
                Some(_) => {
                    return Err(ApiError::Refused(format!(
                        "job \"{}\" kept changing while its resources or counts were preserved",
                        key.id()
                    )));
                }
            }
        }
    }

    /// Stops or purges a job. An unknown job is not an error.
    pub async fn deregister_job(
        self,
        caller: &Caller,
        key: JobKey,
        purge: bool,
        eval_priority: i64,
    ) -> Result<JobWriteResult, ApiError> {
        let priority = match eval_priority {
            0 => {
                self.app.state().job(&key).map_or(model::job::defaults::DEFAULT_PRIORITY, |job| job.priority)
            }
            priority => priority,
        };
        let launcher = self.app.state().job(&key).is_some_and(|job| job.launches_children());
        let kind = self.app.state().job(&key).map_or(JobType::Service, |job| job.kind.clone());
        let eval = self.new_eval(&key, kind, priority, Trigger::JobDeregister);
        let origin = self.origin(caller, Cause::Stop);
        let command = Command::DeregisterJob { job: key, purge, eval: Box::new(eval), origin };
        let committed = self.app.propose(command).await?;
        if committed.outcome == Outcome::Refused(Refusal::UnknownJob) {
            return Ok(JobWriteResult {
                index: 0,
                eval_id: EvalId::NIL,
                job_modify_index: 0,
                warnings: String::new(),
                mistakes: Vec::new(),
            });
        }
        let written = written(committed.index, committed.outcome, String::new())?;
        // A periodic or parameterized job has no allocations, so the caller has no evaluation to monitor.
        Ok(JobWriteResult { eval_id: if launcher { EvalId::NIL } else { written.eval_id }, ..written })
    }

    pub(super) fn new_eval(
        self,
        key: &JobKey,
        kind: JobType,
        priority: i64,
        triggered_by: Trigger,
    ) -> Evaluation {
        Evaluation {
            id: EvalId(self.app.mint.uuid()),
            namespace: key.namespace().to_owned(),
            priority,
            kind,
            triggered_by,
            job_id: key.id().to_owned(),
            status: EvalStatus::Pending,
            ..Evaluation::default()
        }
    }
}

pub(super) fn written(index: u64, outcome: Outcome, warnings: String) -> Result<JobWriteResult, ApiError> {
    match outcome {
        Outcome::Job { job_modify_index, eval_id, .. } => {
            Ok(JobWriteResult { index, eval_id, job_modify_index, warnings, mistakes: Vec::new() })
        }
        Outcome::Refused(refusal) => Err(refusal.into()),
        other => Err(ApiError::Internal(format!("unexpected outcome of a job write: {other:?}"))),
    }
}
