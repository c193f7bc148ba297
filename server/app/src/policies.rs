//! Sentinel policies: writing and deleting them. `judge` is their part of admission. See `docs/internals/policies.md`.

pub mod cache;
mod dry_run;
mod judge;
mod precheck;
mod submission;
mod variables;
mod verdict;

use model::job::validate::Faults;
use model::sentinel::SentinelPolicy;
use state::Operation;

pub(super) use self::cache::Cache;
use super::Policies;
use crate::requests::error::ApiError;

/// The most policies that a cluster holds. Each registration evaluates all of them.
const COUNT_MAX: usize = 500;

impl Policies<'_> {
    /// Creates or replaces a policy, and returns the index of the write.
    pub async fn put_policy(self, policy: api::sentinel::Policy) -> Result<u64, ApiError> {
        let (policy, _) = checked(policy)?;
        let others = self.app.state().sentinel_policies("").filter(|other| other.name != policy.name).count();
        if others >= COUNT_MAX {
            return Err(ApiError::BadRequest(format!(
                "a cluster holds at most {COUNT_MAX} Sentinel policies"
            )));
        }
        Ok(self.app.operate(Operation::PutSentinelPolicy { policy: Box::new(policy) }).await?.index)
    }

    /// Deletes a policy, and returns the index of the write. An unknown name is not an error.
    pub async fn delete_policy(self, name: &str) -> Result<u64, ApiError> {
        Ok(self.app.operate(Operation::DeleteSentinelPolicy { name: name.to_owned() }).await?.index)
    }
}

/// A submitted policy as it would be stored, and its parsed program.
fn checked(policy: api::sentinel::Policy) -> Result<(SentinelPolicy, sentinel::Policy), ApiError> {
    let invalid =
        |faults| ApiError::BadRequest(format!("Invalid Sentinel policy: {}", Faults::from_lines(faults)));
    let policy = policy.into_model().map_err(invalid)?;
    let program = sentinel::Policy::parse(&policy.policy);
    let program = program.map_err(|error| invalid(vec![format!("{}:{error}", policy.name)]))?;
    Ok((policy, program))
}
