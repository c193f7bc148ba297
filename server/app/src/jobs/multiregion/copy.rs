//! One region's part in the registration of a multiregion job.

use api::jobs::RegisterRequest;
use model::id::RolloutId;
use model::{Job, Trigger};
use serde::{Deserialize, Serialize};
use state::{Command, Envelope, Outcome, Refusal, Standing, State};

use crate::Jobs;
use crate::jobs::admission::Registration;
use crate::jobs::{JobWriteResult, written};
use crate::requests::error::ApiError;
use crate::requests::message::CopyOrder;
use crate::requests::message::Request;

/// The highest version that another region may ask for. Far beyond, counting on would overflow.
const VERSION_MAX: u64 = 1 << 53;

/// What a region answers to a [`CopyOrder`] about a registration, as JSON.
#[derive(Debug, Serialize, Deserialize)]
pub enum CopyAnswer {
    Checked(Checked),
    Registered(JobWriteResult),
    /// The job has changed since the check, and nothing was written.
    Changed,
}

/// A copy that would be accepted, and the job that it would replace.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Checked {
    pub(super) namespace: String,
    pub(super) job_id: String,
    pub(super) warnings: String,
    /// The copy is like the job that the region has.
    pub(super) unchanged: bool,
    /// `None` if the region does not have the job.
    pub(super) version: Option<u64>,
    pub(super) job_modify_index: u64,
    pub(super) rollout: RolloutId,
    /// The job has a deployment that depends on other regions.
    pub(super) takes_turns: bool,
    /// The job's version is one whose rollout has failed here.
    pub(super) has_failed: bool,
    /// The regions in the job's block.
    pub(super) regions: Vec<String>,
}

impl Jobs<'_> {
    /// Checks or registers this region's copy of the job in `body`.
    pub async fn carry_out(
        self,
        order: CopyOrder,
        request: &Request,
        body: RegisterRequest,
        path_id: &str,
    ) -> Result<CopyAnswer, ApiError> {
        let CopyOrder::Register { rollout, version, enforce_index } = order else {
            let enforce_index = (order == CopyOrder::Check { as_new: true }).then_some(0);
            return self.check_copy(request, body, path_id, enforce_index).await.map(CopyAnswer::Checked);
        };
        let stamp = |job| Job { rollout_id: rollout, version: version.min(VERSION_MAX), ..job };
        let (command, warnings) =
            self.copy_command(request, body, path_id, Some(enforce_index), stamp).await?;
        let committed = self.app.propose(command).await?;
        match committed.outcome {
            Outcome::Refused(
                Refusal::JobChanged { .. } | Refusal::JobExists | Refusal::JobMissing { .. },
            ) => Ok(CopyAnswer::Changed),
            outcome => written(committed.index, outcome, warnings).map(CopyAnswer::Registered),
        }
    }

    /// Registers the copy on a private copy of the state, so that it meets the checks of `apply` too.
    pub(super) async fn check_copy(
        self,
        request: &Request,
        body: RegisterRequest,
        path_id: &str,
        enforce_index: Option<u64>,
    ) -> Result<Checked, ApiError> {
        let before = self.app.state();
        let (command, warnings) = self.copy_command(request, body, path_id, enforce_index, |job| job).await?;
        let Command::RegisterJob { job, .. } = &command else {
            return Err(ApiError::Internal("no job".into()));
        };
        let (key, envelope) =
            (job.key(), Envelope { trace: String::new(), now_ns: self.app.clock.now_ns(), command });
        let after = written(0, (*before).clone().apply(envelope).outcome, warnings)?;
        let (namespace, job_id) = (key.namespace().to_owned(), key.id().to_owned());
        let checked = Checked { namespace, job_id, warnings: after.warnings, ..Checked::default() };
        let Some(old) = before.job(&key) else { return Ok(checked) };
        Ok(Checked {
            unchanged: after.job_modify_index == old.job_modify_index,
            version: Some(old.version),
            job_modify_index: old.job_modify_index,
            rollout: old.rollout_id,
            has_failed: has_failed(&before, old),
            takes_turns: old.takes_turns() && !before.revisions(old).is_stable(),
            regions: old.multiregion.iter().flat_map(|block| block.names()).map(str::to_owned).collect(),
            ..checked
        })
    }

    async fn copy_command(
        self,
        request: &Request,
        body: RegisterRequest,
        path_id: &str,
        enforce_index: Option<u64>,
        stamp: impl FnOnce(Job) -> Job,
    ) -> Result<(Command, String), ApiError> {
        let Registration { job, submission, eval_priority, warnings, .. } =
            self.admit_registration(&request.caller, body, path_id, request.namespace()).await?;
        let job = Box::new(stamp(job));
        let eval = Box::new(self.new_eval(&job.key(), job.kind.clone(), eval_priority, Trigger::JobRegister));
        Ok((Command::RegisterJob { job, eval, enforce_index, preserve_counts: false, submission }, warnings))
    }

    /// What a plan says about the regions that the stored job has and `job` has not, and about a failed rollout.
    pub(crate) fn region_warnings(self, job: &Job) -> Vec<String> {
        let state = self.app.state();
        let Some((old, block)) = state.job(&job.key()).and_then(|old| Some((old, old.multiregion.as_ref()?)))
        else {
            return Vec::new();
        };
        let warning = |name: &str| match &job.multiregion {
            Some(block) if block.names().any(|kept| kept == name) => None,
            Some(_) => Some(super::left::will_stop(name)),
            None => Some(format!(
                "The job no longer has a multiregion block. Its copy in region \"{name}\" stays as it is."
            )),
        };
        let again = (job.multiregion.is_some() && has_failed(&state, old) && job.same_specification(old))
            .then(|| {
                "This version has failed in this region. Running the job deploys it again in all regions."
                    .to_owned()
            });
        block.names().filter(|name| *name != job.region).filter_map(warning).chain(again).collect()
    }
}

fn has_failed(state: &State, job: &Job) -> bool {
    job.takes_turns() && state.standing(&job.key(), job.rollout_id) == Standing::Failed
}
