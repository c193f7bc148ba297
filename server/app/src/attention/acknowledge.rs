//! Lets an operator take note of a past event, so that its job needs no attention until the next one.

use model::condition::{Condition, ConditionKind, Conditions, Subject};
use model::{FeatureLevel, JobKey};
use scheduler::explain::signs;
use state::Operation;

use crate::App;
use crate::error::ApiError;

impl App {
    /// Returns the kinds that are acknowledged. What is still going wrong is not among them.
    ///
    /// # Errors
    /// Fails for an unknown job, and until all servers run 0.5.0.
    pub async fn acknowledge(&self, key: JobKey) -> Result<Vec<ConditionKind>, ApiError> {
        self.require_level(FeatureLevel::RELEASE_0_5, "an acknowledgment").await?;
        let state = self.state();
        let job = state.job(&key).ok_or_else(|| ApiError::NotFound("job not found".to_owned()))?;
        let now_ns = self.clock.now_ns();
        let subject = Subject::Job(key.clone());
        let stored = state.condition(&subject);
        let mut each = stored.map(Conditions::each).unwrap_or_default();
        let mut kinds = Vec::new();
        for sign in signs(&state, job, now_ns).into_iter().flatten().filter(|sign| sign.occurrence != 0) {
            kinds.push(sign.kind);
            each.retain(|old| old.kind != sign.kind);
            each.push(Condition {
                kind: sign.kind,
                since_ns: now_ns,
                reason: (sign.reason)(),
                occurrence: sign.occurrence,
                is_acknowledged: true,
                ..Condition::default()
            });
        }
        if !kinds.is_empty() {
            let changes = vec![(subject, Conditions::of(each, stored))];
            self.operate(Operation::SetConditions { tenure: state.tenure(), changes }).await?;
        }
        Ok(kinds)
    }
}
