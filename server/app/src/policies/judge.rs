//! The last step of admission. Each `judge_` method returns the warnings of the policies that failed without refusing,
//! or the first refusal.

use model::Job;
use model::node::DynamicVolume;
use model::sentinel::Scope;
use state::Scaling;

use super::submission::Submission;
use super::verdict::{Judging, Warnings};
use crate::Policies;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;
use crate::requests::long_work::Turn;

impl Policies<'_> {
    /// Judges the job as it would be stored. The caller's right to override has been checked.
    pub(crate) async fn judge_registration(
        self,
        caller: &Caller,
        job: &Job,
        has_stored_parts: bool,
        overrides: bool,
    ) -> Warnings {
        if self.passes_precheck(caller, job) {
            return Ok(Vec::new());
        }
        let Some((turn, judging)) = self.begin(Scope::SubmitJob, caller, "register", overrides).await else {
            return Ok(Vec::new());
        };
        let job = job.clone();
        turn.run(move || {
            judging.judge(&[if has_stored_parts {
                Submission::StoredJob(&job)
            } else {
                Submission::Job(&job)
            }])
        })
        .await
    }

    /// The caller's right to override has been checked.
    pub(crate) async fn judge_plan(self, caller: &Caller, job: &Job, overrides: bool) -> Warnings {
        let Some((turn, judging)) = self.begin(Scope::SubmitJob, caller, "plan", overrides).await else {
            return Ok(Vec::new());
        };
        // A policy must see the job as a registration by this caller would show it.
        let job = Job { nomad_token_id: caller.accessor_id().to_owned(), ..job.clone() };
        turn.run(move || judging.judge(&[Submission::Job(&job)])).await
    }

    /// A revert has no way to override.
    pub(crate) async fn judge_revert(self, caller: &Caller, job: &Job) -> Warnings {
        let Some((turn, judging)) = self.begin(Scope::SubmitJob, caller, "revert", false).await else {
            return Ok(Vec::new());
        };
        let job = job.clone();
        turn.run(move || judging.judge(&[Submission::StoredJob(&job)])).await
    }

    /// Judges the job with its new counts.
    pub(crate) async fn judge_scaling(
        self,
        caller: &Caller,
        job: &Job,
        scaling: &Scaling,
        overrides: bool,
    ) -> Warnings {
        let Some((turn, judging)) = self.begin(Scope::SubmitJob, caller, "scale", overrides).await else {
            return Ok(Vec::new());
        };
        // Without policies `PolicyOverride` needs no right here, because earlier releases and Nomad ignore it.
        caller.may_override(&job.namespace, overrides)?;
        // The job may have changed while the request waited.
        let job = scaling
            .applied_to(judging.state.job(&scaling.job).map_or(job, |now| now))
            .map_err(ApiError::Refused)?;
        turn.run(move || judging.judge(&[Submission::StoredJob(&job)])).await
    }

    /// Judges a host volume whose node has been chosen. The caller's right to override has been checked.
    pub async fn judge_volume(self, caller: &Caller, volume: &DynamicVolume, overrides: bool) -> Warnings {
        let begun = self.begin(Scope::SubmitHostVolume, caller, "write volume", overrides).await;
        let Some((turn, judging)) = begun else { return Ok(Vec::new()) };
        let volume = volume.clone();
        turn.run(move || judging.judge(&[Submission::Volume(&volume)])).await
    }

    /// Judges the CSI volumes of a request before a plugin is called. The caller's right to override has been checked.
    pub async fn judge_csi_volumes(
        self,
        caller: &Caller,
        volumes: Vec<model::csi::Volume>,
        overrides: bool,
    ) -> Warnings {
        let begun = self.begin(Scope::SubmitCsiVolume, caller, "write volume", overrides).await;
        let Some((turn, judging)) = begun else { return Ok(Vec::new()) };
        turn.run(move || judging.judge(&volumes.iter().map(Submission::CsiVolume).collect::<Vec<_>>())).await
    }

    /// Waits for the caller's turn, if a policy is in force. With ACLs off none is, because no request can delete one.
    async fn begin(
        self,
        scope: Scope,
        caller: &Caller,
        action: &'static str,
        overrides: bool,
    ) -> Option<(Turn, Judging)> {
        if !self.app.acls_enabled()
            || self.app.state().sentinel_policies("").all(|policy| policy.scope != scope)
        {
            return None;
        }
        if self
            .app
            .state()
            .sentinel_policies("")
            .any(|policy| policy.scope == scope && policy.policy.contains("nomad_var"))
        {
            self.app.keys().fetch_missing_keys().await;
        }
        let turn = self.app.long_work.turn(&caller.team()).await;
        let (cache, state, now_ns) =
            (self.app.parsed_policies.clone(), self.app.state(), self.app.clock.now_ns());
        let (variables, caller) = (self.variables(), caller.clone());
        Some((turn, Judging { cache, state, variables, now_ns, scope, caller, action, overrides }))
    }
}
