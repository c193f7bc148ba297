//! Lets an operator take note of a past event, so that its job needs no attention until the next one.

use model::condition::{Condition, ConditionKind, Conditions, Subject};
use model::{JobKey, JobStatus};
use scheduler::explain::{Sign, signs};
use state::Operation;

use crate::Attentions;
use crate::requests::error::ApiError;

const JOBS_IN_COMMAND: usize = 256;

impl Attentions<'_> {
    /// Returns the kinds that are acknowledged for the job and its children. What is still going wrong is not among them.
    ///
    /// # Errors
    /// Fails for an unknown job.
    pub async fn acknowledge(self, key: JobKey) -> Result<Vec<ConditionKind>, ApiError> {
        let state = self.app.state();
        let job = state.job(&key).ok_or_else(|| ApiError::NotFound("job not found".to_owned()))?;
        let now_ns = self.app.clock.now_ns();
        let prefix = format!("{}/", job.id);
        let children = state.jobs_with_prefix(&job.namespace, &prefix).map(|(child, _)| child);
        let mut kinds = Vec::new();
        let mut changes = Vec::new();
        for one in std::iter::once(job).chain(children.filter(|child| child.parent_id == job.id)) {
            let signs = signs(&state, one, now_ns).unwrap_or_default();
            let subject = Subject::Job(one.key());
            let stored = state.condition(&subject);
            let mut each = acknowledged(&signs, now_ns);
            if each.is_empty() {
                continue;
            }
            for own in &each {
                if !kinds.contains(&own.kind) {
                    kinds.push(own.kind);
                }
            }
            let mut others = stored.map(Conditions::each).unwrap_or_default();
            // Nothing comes back to a job that has ended, so its conditions that are over need no good minute.
            others.retain(|old| {
                one.status != JobStatus::Dead || signs.iter().any(|sign| sign.kind == old.kind)
            });
            others.retain(|old| each.iter().all(|own| own.kind != old.kind));
            each.extend(others);
            changes.push((subject, Conditions::of(each, stored)));
        }
        for changes in changes.chunks(JOBS_IN_COMMAND) {
            self.app
                .operate(Operation::SetConditions { tenure: state.tenure(), changes: changes.to_vec() })
                .await?;
        }
        if self.app.ingress().acknowledge_dropped(&state, job).await? {
            kinds.push(ConditionKind::HostDropped);
        }
        Ok(kinds)
    }
}

/// A condition for each sign that is about a past event.
fn acknowledged(signs: &[Sign<'_>], now_ns: i64) -> Vec<Condition> {
    let past = signs.iter().filter(|sign| sign.occurrence != 0);
    let conditions = past.map(|sign| Condition {
        kind: sign.kind,
        since_ns: now_ns,
        reason: (sign.reason)(),
        occurrence: sign.occurrence,
        is_acknowledged: true,
        ..Condition::default()
    });
    conditions.collect()
}
