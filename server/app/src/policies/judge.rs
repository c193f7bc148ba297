//! The last step of admission. Each `judge_` method returns the warnings of the policies that failed without refusing,
//! or the first refusal.

use api::job_actions::ScaleRequest;
use model::Job;
use model::node::DynamicVolume;
use model::sentinel::Scope;

use super::submission::Submission;
use super::verdict::{Judging, Warnings};
use crate::Policies;
use crate::access::Caller;
use crate::jobs::with_resources_of;
use crate::long_work::Turn;

/// What a registration keeps of the job's current version.
#[derive(Clone, Copy)]
pub(crate) struct Preserved {
    pub(crate) counts: bool,
    pub resources: bool,
}

impl Policies<'_> {
    /// Judges the job as it would be stored. The caller's right to override has been checked.
    pub(crate) async fn judge_registration(
        self,
        caller: &Caller,
        job: &Job,
        preserved: Preserved,
        overrides: bool,
    ) -> Warnings {
        let Some((turn, judging)) = self.begin(Scope::SubmitJob, caller, "register", overrides).await else {
            return Ok(Vec::new());
        };
        let job = job.clone();
        let Some(current) = judging.state.job(&job.key()).filter(|_| preserved.counts || preserved.resources)
        else {
            return turn.run(move || judging.judge(&[Submission::Job(&job)])).await;
        };
        let mut job = with_resources_of(Some(&**current).filter(|_| preserved.resources), job);
        for group in job.task_groups.iter_mut().filter(|_| preserved.counts) {
            group.count = current.group(&group.name).map_or(group.count, |old| old.count);
        }
        turn.run(move || judging.judge(&[Submission::StoredJob(&job)])).await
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

    /// Judges the job with the group's new count. A request that only records an event changes nothing to judge.
    pub(crate) async fn judge_scaling(
        self,
        caller: &Caller,
        job: &Job,
        group: &str,
        request: &ScaleRequest,
    ) -> Warnings {
        let (Some(count), overrides) = (request.count, request.policy_override) else {
            return Ok(Vec::new());
        };
        let Some((turn, judging)) = self.begin(Scope::SubmitJob, caller, "scale", overrides).await else {
            return Ok(Vec::new());
        };
        // Without policies `PolicyOverride` needs no right here, because earlier releases and Nomad ignore it.
        caller.may_override(&job.namespace, overrides)?;
        // The job may have changed while the request waited.
        let mut job = judging.state.job(&job.key()).map_or(job, |now| now).clone();
        for scaled in job.task_groups.iter_mut().filter(|one| one.name == group) {
            scaled.count = count;
        }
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
        let turn = self.app.long_work.turn(caller).await;
        let (cache, state, now_ns) =
            (self.app.parsed_policies.clone(), self.app.state(), self.app.clock.now_ns());
        Some((turn, Judging { cache, state, now_ns, scope, caller: caller.clone(), action, overrides }))
    }
}
