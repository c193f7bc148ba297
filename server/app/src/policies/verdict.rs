//! Evaluates the policies of one scope for one request, within one budget. It may take seconds.

use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use model::job::validate::Faults;
use model::sentinel::{EnforcementLevel, Scope};
use sentinel::Budget;
use sorting::SliceOrder;
use state::State;

use super::cache::{Cache, Parsed};
use super::submission::{Shown, Submission};
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;
use crate::requests::reader::Guarded;

/// The reports of the policies that failed without refusing, or the first refusal.
pub(super) type Warnings = Result<Vec<String>, ApiError>;

/// What the evaluation needs of a request and of the server.
pub(super) struct Judging {
    pub(super) cache: Arc<Cache>,
    pub(super) state: Arc<State>,
    pub(super) variables: Arc<dyn sentinel::Variables>,
    pub(super) now_ns: i64,
    pub(super) scope: Scope,
    pub(super) caller: Caller,
    /// Names the request in the log.
    pub(super) action: &'static str,
    pub(super) overrides: bool,
}

/// One object of a request.
struct Judged<'a> {
    submission: Submission<'a>,
    shown: Shown,
    /// The stored job, if the request only lowers its counts.
    before: Option<Shown>,
}

impl Judging {
    pub(super) fn judge(&self, submissions: &[Submission<'_>]) -> Warnings {
        self.cache.follow(&self.state);
        let mut policies: Vec<_> =
            self.state.sentinel_policies("").filter(|policy| policy.scope == self.scope).collect();
        // So no override is logged for a request that a policy then refuses, and no advice uses up a stricter one's steps.
        policies.order_by_key(|policy| Reverse(policy.enforcement_level));
        // The text is searched, because the parsed policies may not fit into memory together.
        let search = |name: &str| policies.iter().any(|policy| policy.policy.contains(name));
        let searched = RefCell::new(BTreeMap::new());
        let is_wanted =
            |name: &str| *searched.borrow_mut().entry(name.to_owned()).or_insert_with(|| search(name));
        let show = |submission: Submission<'_>| {
            submission.show(&self.state, &self.variables, &self.caller, &is_wanted)
        };
        let mut all = Vec::new();
        for &submission in submissions {
            let before = submission.lowers(&self.state).map(Submission::StoredJob).map(show).transpose()?;
            all.push(Judged { submission, shown: show(submission)?, before });
        }
        let (mut budget, mut warnings) = (Budget::default(), Vec::new());
        for stored in policies {
            warnings.extend(self.cache.with(stored, |policy| self.enforce(policy, &mut all, &mut budget))?);
        }
        Ok(warnings)
    }

    fn enforce(&self, policy: &Parsed, all: &mut [Judged<'_>], budget: &mut Budget) -> Warnings {
        policy.program.iter().for_each(|program| budget.allow_for(program));
        let mut warnings = Vec::new();
        for Judged { submission, shown, before } in all {
            let Some(report) = policy.failure(shown, budget, self.now_ns) else { continue };
            match policy.stored.enforcement_level {
                EnforcementLevel::Advisory => {}
                _ if before
                    .as_mut()
                    .is_some_and(|before| policy.fails_already(before, budget, self.now_ns)) => {}
                EnforcementLevel::SoftMandatory if self.overrides => tracing::warn!(
                    policy = policy.stored.name,
                    action = self.action,
                    namespace = submission.namespace(),
                    id = submission.id(),
                    accessor_id = self.caller.accessor_id(),
                    caller = self.caller.name(),
                    "a failed Sentinel policy was overridden"
                ),
                _ => return Err(report.map(|text| Faults::from_lines(vec![text]).to_string()).into()),
            }
            warnings.push(self.caller.read(report));
            // The other objects would all get the same warning.
            if budget.is_spent() {
                break;
            }
        }
        Ok(warnings)
    }
}

impl Parsed {
    /// True if the stored job fails too. A policy about who asks, or when, judges the request and not what was so.
    fn fails_already(&self, stored: &mut Shown, budget: &mut Budget, now_ns: i64) -> bool {
        let judges_request =
            |program: &sentinel::Policy| program.mentions("nomad_acl_token") || program.reads_time();
        !self.program.as_ref().is_ok_and(judges_request)
            && self.failure(stored, budget, now_ns).is_some()
            && !budget.is_spent()
    }

    /// The text for the submitter, unless the policy passes.
    pub(super) fn failure(&self, shown: &mut Shown, budget: &mut Budget, now_ns: i64) -> Option<Guarded> {
        let name = &self.stored.name;
        let (sources, full, brief) = match &self.program {
            Ok(program) => {
                let failure = program.evaluate_within(budget, &mut shown.subject, now_ns).err()?;
                (shown.sources_of(program), failure.report(name, true), failure.report(name, false))
            }
            Err(error) => (
                Vec::new(),
                format!("{name} : Result: false\n\nError message: {name}:{error}"),
                String::new(),
            ),
        };
        budget.keep(&full);
        Some(Guarded::new(sources, full, brief))
    }
}
