//! Tries a policy on the jobs or volumes that exist, and stores nothing.

use std::sync::Arc;
use std::time::{Duration, Instant};

use acl::Capability;
use api::sentinel::{DryRun, Violation};
use model::JobStatus;
use model::sentinel::Scope;
use state::State;

use super::cache::Parsed;
use super::submission::{Shown, Submission};
use crate::Policies;
use crate::requests::caller::{Caller, require};
use crate::requests::error::ApiError;

/// A dry run judges nothing further after this time, or after this many failures.
const TIME_LIMIT: Duration = Duration::from_secs(10);
const FAILED_MAX: usize = 1_000;

impl Policies<'_> {
    /// Judges each job or volume as if the caller submitted it again. It may take seconds, so it must not run on the
    /// threads that answer requests.
    pub fn dry_run(self, caller: &Caller, policy: api::sentinel::Policy) -> Result<DryRun, ApiError> {
        let (stored, program) = super::checked(policy)?;
        let policy = Parsed { stored: Arc::new(stored), program: Ok(program) };
        let is_wanted = |name: &str| policy.program.as_ref().is_ok_and(|program| program.mentions(name));
        let (state, now_ns, began) = (self.app.state(), self.app.clock.now_ns(), Instant::now());
        let (submissions, to_read) = existing(&state, policy.stored.scope);
        let (mut tried, variables) = (DryRun::default(), self.variables());
        let require_rights = |shown: &Shown| {
            require(
                policy.program.as_ref().is_ok_and(|program| caller.may_read(&shown.sources_of(program))),
                "the permissions to read all that the policy looks at",
            )
        };
        for submission in submissions {
            // A policy can print all that it sees.
            let may_read = caller.rights.namespace(submission.namespace(), &[to_read]);
            if !may_read || tried.failed.len() == FAILED_MAX || began.elapsed() > TIME_LIMIT {
                tried.unchecked += 1;
                continue;
            }
            tried.checked += 1;
            let mut shown = submission.show(&state, &variables, caller, &is_wanted)?;
            require_rights(&shown)?;
            let failure = policy.failure(&mut shown, &mut sentinel::Budget::default(), now_ns);
            // Only the evaluation shows which variables the policy reads.
            require_rights(&shown)?;
            if let Some(report) = failure {
                let (id, namespace) = (submission.id().to_owned(), submission.namespace().to_owned());
                tried.failed.push(Violation { id, message: caller.read(report), namespace });
            }
        }
        Ok(tried)
    }
}

/// What a scope's policies would judge again, and the capability to read it. The children of periodic and
/// parameterized jobs are never judged.
fn existing(state: &State, scope: Scope) -> (Vec<Submission<'_>>, Capability) {
    match scope {
        Scope::SubmitJob => {
            let jobs = state.jobs().map(|(_, job, _)| &**job);
            let live = jobs.filter(|job| {
                !job.stop && job.reported_status() != JobStatus::Dead && job.parent_id.is_empty()
            });
            (live.map(Submission::StoredJob).collect(), Capability::ReadJob)
        }
        Scope::SubmitHostVolume => {
            let volumes = state.dynamic_volumes().map(|(_, volume)| Submission::Volume(volume));
            (volumes.collect(), Capability::HostVolumeRead)
        }
        Scope::SubmitCsiVolume => {
            let volumes = state.csi_volumes("*", "").map(|volume| Submission::CsiVolume(volume));
            (volumes.collect(), Capability::CsiReadVolume)
        }
    }
}
