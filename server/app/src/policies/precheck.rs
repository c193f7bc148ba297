//! Admits a job on the request's own thread if it quickly passes all policies. Copying the job and handing it to
//! another thread would take longer than most policies do.

use model::Job;
use model::sentinel::Scope;

use super::submission::Submission;
use crate::Policies;
use crate::requests::caller::Caller;

impl Policies<'_> {
    /// True if no policy has anything to say about the job. False means only that it must be judged.
    pub(super) fn passes_precheck(self, caller: &Caller, job: &Job) -> bool {
        if !self.app.acls_enabled() {
            return true;
        }
        let state = self.app.state();
        let stored = state.sentinel_policies("").filter(|policy| policy.scope == Scope::SubmitJob);
        // Parsing may take long, so it is left to the judging.
        let Some(parsed) = self.app.parsed_policies.all(stored) else { return false };
        let programs: Option<Vec<_>> = parsed.iter().map(|policy| policy.program.as_ref().ok()).collect();
        let Some(programs) = programs else { return false };
        programs.is_empty()
            || sentinel::precheck(&programs, self.app.clock.now_ns(), &|subject, is_wanted| {
                Submission::Job(job).add_to(subject, &state, caller, is_wanted).map(drop)
            })
    }
}
