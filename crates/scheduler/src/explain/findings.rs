//! What the metrics say of a job or a node that only its allocations can tell.

use model::condition::{ConditionKind, Conditions, Fault, Subject};
use state::State;

use super::defect::failing_check_count;
use super::{Sign, Timer, stalls};

/// The result of one look at a subject. The default says that there is nothing to report.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Findings {
    /// What needs attention although the leader may not have stored it yet.
    evident: Vec<ConditionKind>,
    /// The subject has no work to do any more, and the leader has yet to clear its conditions.
    has_outdated_conditions: bool,
    /// The kind of the worst notice that stalls a job.
    pub stalled: Option<&'static str>,
    pub failing_checks: usize,
    /// Of the allocations that have not ended.
    pub restarts: u64,
}

impl Findings {
    /// `signs` is `None` if the subject is gone or has no work to do.
    pub fn of(state: &State, subject: &Subject, signs: Option<&[Sign<'_>]>) -> Findings {
        let has_stored = state.condition(subject).is_some();
        let is_job = matches!(subject, Subject::Job(_));
        let evident = signs.into_iter().flatten().filter(|sign| {
            sign.timer == Timer::Job
                || sign.kind == ConditionKind::Maintenance
                || !is_job && sign.timer != Timer::Maintenance
        });
        let mut findings = Findings {
            evident: evident.map(|sign| sign.kind).collect(),
            has_outdated_conditions: has_stored && signs.is_none(),
            ..Findings::default()
        };
        let Subject::Job(key) = subject else { return findings };
        let Some(job) = state.job(key) else { return findings };
        if findings.evident.contains(&ConditionKind::Stalled) {
            findings.stalled =
                stalls(state, job).max_by_key(|notice| notice.outlook).map(|notice| notice.kind);
        }
        for alloc in state.allocs_of_job(key).filter(|alloc| !alloc.terminal()) {
            findings.failing_checks += failing_check_count(state, alloc);
            for task in alloc.task_states.values() {
                findings.restarts = findings.restarts.saturating_add(task.restarts);
            }
        }
        findings
    }

    /// Joins these findings and the subject's stored conditions. The result lacks the reasons of what is evident.
    pub fn conditions(&self, stored: Option<&Conditions>) -> Option<Conditions> {
        let evident = self.evident.iter().map(|&kind| Fault { kind, reason: String::new() });
        Conditions::present(stored.filter(|_| !self.has_outdated_conditions), evident)
    }
}
