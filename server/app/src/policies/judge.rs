//! The last step of admission. Each `judge_` method returns the warnings of the policies that failed without refusing,
//! or the first refusal.

use std::borrow::Cow;
use std::sync::Arc;

use model::Job;
use model::job::validate::Faults;
use model::node::DynamicVolume;
use model::sentinel::{EnforcementLevel, Scope};
use state::State;

use super::cache::Parsed;
use super::submission::{Shown, Submission};
use crate::Policies;
use crate::access::Caller;
use crate::error::ApiError;

type Warnings = Result<Vec<String>, ApiError>;

/// The policies that are in force for one request.
struct InForce {
    policies: Vec<Arc<Parsed>>,
    state: Arc<State>,
    now_ns: i64,
}

impl Policies<'_> {
    /// Judges the job as it would be stored. The caller's right to override has been checked.
    pub(crate) fn judge_registration(
        self,
        caller: &Caller,
        job: &Job,
        has_stored_parts: bool,
        overrides: bool,
    ) -> Warnings {
        let Some(in_force) = self.in_force(Scope::SubmitJob) else { return Ok(Vec::new()) };
        let submission = if has_stored_parts { Submission::StoredJob(job) } else { Submission::Job(job) };
        in_force.judge(caller, submission, "register", overrides)
    }

    /// The caller's right to override has been checked.
    pub(crate) fn judge_plan(self, caller: &Caller, job: &Job, overrides: bool) -> Warnings {
        let Some(in_force) = self.in_force(Scope::SubmitJob) else { return Ok(Vec::new()) };
        // A policy must see the job as a registration by this caller would show it.
        let mut job = Cow::Borrowed(job);
        if job.nomad_token_id != caller.accessor_id() {
            caller.accessor_id().clone_into(&mut job.to_mut().nomad_token_id);
        }
        in_force.judge(caller, Submission::Job(&job), "plan", overrides)
    }

    /// A revert has no way to override.
    pub(crate) fn judge_revert(self, caller: &Caller, job: &Job) -> Warnings {
        let Some(in_force) = self.in_force(Scope::SubmitJob) else { return Ok(Vec::new()) };
        in_force.judge(caller, Submission::StoredJob(job), "revert", false)
    }

    /// Judges a job with its new counts.
    pub(crate) fn judge_scaling(self, caller: &Caller, job: &Job, overrides: bool) -> Warnings {
        // Without policies `PolicyOverride` needs no right here, because earlier releases and Nomad ignore it.
        let Some(in_force) = self.in_force(Scope::SubmitJob) else { return Ok(Vec::new()) };
        caller.may_override(&job.namespace, overrides)?;
        in_force.judge(caller, Submission::StoredJob(job), "scale", overrides)
    }

    /// Judges a host volume whose node has been chosen. The caller's right to override has been checked.
    pub fn judge_volume(self, caller: &Caller, volume: &DynamicVolume, overrides: bool) -> Warnings {
        let Some(in_force) = self.in_force(Scope::SubmitHostVolume) else { return Ok(Vec::new()) };
        in_force.judge(caller, Submission::Volume(volume), "write volume", overrides)
    }

    /// Judges a CSI volume before its plugin is called. The caller's right to override has been checked.
    pub(crate) fn judge_csi_volume(
        self,
        caller: &Caller,
        volume: &model::csi::Volume,
        overrides: bool,
    ) -> Warnings {
        let Some(in_force) = self.in_force(Scope::SubmitCsiVolume) else { return Ok(Vec::new()) };
        in_force.judge(caller, Submission::CsiVolume(volume), "write volume", overrides)
    }

    /// With ACLs off no request can read or delete a policy, so none is in force.
    fn in_force(self, scope: Scope) -> Option<InForce> {
        let state = self.app.acls_enabled().then(|| self.app.state())?;
        let policies = self.app.parsed_policies.of_scope(&state, scope);
        (!policies.is_empty()).then(|| InForce { policies, state, now_ns: self.app.clock.now_ns() })
    }
}

impl InForce {
    /// `action` names the request in the log.
    fn judge(&self, caller: &Caller, submission: Submission<'_>, action: &str, overrides: bool) -> Warnings {
        let programs = || self.policies.iter().filter_map(|policy| policy.program.as_ref().ok());
        let is_wanted = |name: &str| programs().any(|one| one.mentions(name));
        let mut shown = submission.show(&self.state, caller, &is_wanted)?;
        let larger = submission.lowers(&self.state).map(Submission::StoredJob);
        let mut before = larger.map(|job| job.show(&self.state, caller, &is_wanted)).transpose()?;
        let mut warnings = Vec::new();
        // The strictest come first, so no override is logged for a request that a policy then refuses.
        for policy in &self.policies {
            let Some(report) = policy.failure(&mut shown, self.now_ns) else { continue };
            match policy.stored.enforcement_level {
                EnforcementLevel::Advisory => {}
                _ if before.as_mut().is_some_and(|before| policy.fails_already(before, self.now_ns)) => {}
                EnforcementLevel::SoftMandatory if overrides => tracing::warn!(
                    policy = policy.stored.name,
                    action,
                    namespace = submission.namespace(),
                    id = submission.id(),
                    accessor_id = caller.accessor_id(),
                    caller = caller.name(),
                    "a failed Sentinel policy was overridden"
                ),
                _ => return Err(ApiError::Server(Faults::from_lines(vec![report]).to_string())),
            }
            warnings.push(report);
        }
        Ok(warnings)
    }
}

impl Parsed {
    /// True if the stored job fails too. A policy about who asks, or when, judges the request and not what was so.
    fn fails_already(&self, stored: &mut Shown, now_ns: i64) -> bool {
        let judges_request =
            |program: &sentinel::Policy| program.mentions("nomad_acl_token") || program.reads_time();
        !self.program.as_ref().is_ok_and(judges_request) && self.failure(stored, now_ns).is_some()
    }

    /// The text for the submitter, unless the policy passes.
    pub(super) fn failure(&self, shown: &mut Shown, now_ns: i64) -> Option<String> {
        let name = &self.stored.name;
        match &self.program {
            Ok(program) => {
                let failure = program.evaluate(&mut shown.subject, now_ns).err()?;
                Some(failure.report(name, shown.may_explain(program)))
            }
            Err(error) => Some(format!("{name} : Result: false\n\nError message: {name}:{error}")),
        }
    }
}
