//! Launches child jobs of parameterized and periodic jobs.

use std::collections::BTreeSet;

use api::job_actions::DispatchRequest;
use model::id::{EvalId, JobKey};
use model::job::warnings::warnings_text;
use model::job::{Cause, PayloadRule};
use model::{ErrorCode, Job, Trigger};
use sorting::Inserted;
use state::{Command, JobOperation, Outcome, Refusal};

use crate::Jobs;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;

/// Largest payload of a dispatch, bytes.
const PAYLOAD_MAX: usize = 16 * 1024;
/// Maximum length of a child's id prefix, in characters.
const PREFIX_MAX: usize = 128;

/// A child that was launched, or one that an earlier dispatch with the same token launched.
pub struct ChildJob {
    pub id: String,
    pub index: u64,
    pub create_index: u64,
    /// Nil if the child already existed or is itself periodic.
    pub eval_id: EvalId,
}

impl Jobs<'_> {
    /// Launches a child of a parameterized job.
    pub async fn dispatch_job(
        self,
        caller: &Caller,
        key: &JobKey,
        request: DispatchRequest,
        idempotency_token: &str,
    ) -> Result<ChildJob, ApiError> {
        let refuse = |text: String| Err(ApiError::Refused(text));
        let state = self.app.state();
        let Some(parent) = state.job(key) else {
            return refuse("parameterized job not found".to_owned());
        };
        if parent.parameterized_job.is_none() || parent.dispatched {
            return refuse(format!("Specified job \"{}\" is not a parameterized job", key.id()));
        }
        if parent.stop {
            return refuse(format!("Specified job \"{}\" is stopped", key.id()));
        }
        self.admit_stored(parent)?;
        check_dispatch(parent, &request).map_err(ApiError::Refused)?;
        let most = self.app.options.limits.priority_max;
        if !(0..=most).contains(&request.priority) {
            return refuse(format!("dispatch job priority must be between [1, {most}]"));
        }
        // A child that only a node knows may have this token, or a place in the queue.
        if state.awaits_nodes() && (!idempotency_token.is_empty() || parent.max_running().is_some()) {
            let text = "a backup has been restored, and the nodes have not yet said which children of this job have \
                        run; `drover operator snapshot status` shows who is awaited";
            return Err(ApiError::try_later(text.to_owned()));
        }
        let stamp = self.app.clock.now_ns() / 1_000_000_000;
        let random = &self.app.mint.uuid().to_string()[..8];
        let id = match request.id_prefix_template.as_str() {
            "" => format!("{}/dispatch-{stamp}-{random}", parent.id),
            prefix => format!("{}/dispatch-{prefix}-{stamp}-{random}", parent.id),
        };
        let mut child = parent.child(id);
        child.dispatched = true;
        child.origin = self.origin(caller, Cause::Dispatch);
        child.dispatch_idempotency_token = idempotency_token.to_owned();
        child.payload = request.payload;
        child.meta.extend(request.meta.0);
        if request.priority != 0 {
            child.priority = request.priority;
        }
        self.launch(child).await
    }

    /// Launches a child of a periodic job now, regardless of its schedule.
    pub async fn force_periodic(self, key: &JobKey) -> Result<ChildJob, ApiError> {
        let refuse = |text: &str| Err(ApiError::Refused(text.to_owned()));
        let state = self.app.state();
        let Some(parent) = state.job(key) else {
            return refuse("job not found");
        };
        if parent.periodic.is_none() {
            return refuse("can't force launch non-periodic job");
        }
        if !parent.has_active_schedule() || parent.awaits_dispatch() {
            let (id, namespace) = (key.id(), key.namespace());
            let text = format!(
                "force launch for job \"{id}\" failed: can't force run non-tracked job \"{id}\" ({namespace})"
            );
            return Err(ApiError::Refused(text).with_code(ErrorCode::PeriodicInactive));
        }
        self.admit_stored(parent)?;
        let launch_ns = self.app.clock.now_ns();
        let id = parent.periodic_child(launch_ns).id;
        let operation = JobOperation::LaunchPeriodic {
            tenure: None,
            job: key.clone(),
            launch_ns,
            eval_id: EvalId(self.app.mint.uuid()),
        };
        let committed = self.app.propose(Command::OperateJob { operation }).await?;
        launched(id, committed.index, committed.outcome)
    }

    /// What a child waits for.
    pub fn child_warnings(self, caller: &Caller, child: &JobKey) -> String {
        warnings_text(&self.hold_warnings(caller, child))
    }

    async fn launch(self, child: Job) -> Result<ChildJob, ApiError> {
        let id = child.id.clone();
        let eval = self.new_eval(&child.key(), child.kind.clone(), child.priority, Trigger::JobRegister);
        let command = Command::RegisterJob {
            job: Box::new(child),
            eval: Box::new(eval),
            enforce_index: None,
            preserve_counts: false,
            submission: None,
        };
        let committed = self.app.propose(command).await?;
        launched(id, committed.index, committed.outcome)
    }
}

fn launched(id: String, index: u64, outcome: Outcome) -> Result<ChildJob, ApiError> {
    match outcome {
        Outcome::Job { eval_id, .. } => Ok(ChildJob { id, index, create_index: index, eval_id }),
        Outcome::Refused(Refusal::Dispatched { job, create_index }) => {
            Ok(ChildJob { id: job, index: create_index, create_index, eval_id: EvalId::NIL })
        }
        Outcome::Refused(refusal) => Err(refusal.into()),
        other => Err(ApiError::Internal(format!("unexpected outcome of a child job launch: {other:?}"))),
    }
}

fn check_dispatch(parent: &Job, request: &DispatchRequest) -> Result<(), String> {
    let Some(config) = &parent.parameterized_job else { return Ok(()) };
    let size = request.payload.len();
    match &config.payload {
        PayloadRule::Required if size == 0 => {
            return Err("Payload is not provided but required by parameterized job".to_owned());
        }
        PayloadRule::Forbidden if size > 0 => {
            return Err("Payload provided but forbidden by parameterized job".to_owned());
        }
        _ if size > PAYLOAD_MAX => {
            return Err(format!("Payload exceeds maximum size; {size} > {PAYLOAD_MAX}"));
        }
        _ => {}
    }
    let permitted: BTreeSet<_> = config.meta_required.iter().chain(&config.meta_optional).inserted();
    let unknown: Vec<_> =
        request.meta.keys().filter(|key| !permitted.contains(key)).map(String::as_str).collect();
    if !unknown.is_empty() {
        return Err(format!("Dispatch request included unpermitted metadata keys: [{}]", unknown.join(" ")));
    }
    let given = |key: &&String| !request.meta.contains_key(*key);
    let missing: Vec<_> = config.meta_required.iter().filter(given).map(String::as_str).collect();
    if !missing.is_empty() {
        return Err(format!("Dispatch did not provide required meta keys: [{}]", missing.join(" ")));
    }
    if request.id_prefix_template.chars().count() > PREFIX_MAX
        || request.id_prefix_template.contains([' ', '\0'])
    {
        return Err("IdPrefixTemplate must be at most 128 characters, without spaces".to_owned());
    }
    Ok(())
}
