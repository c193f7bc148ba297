//! Finds the keys that sign a request: those that are given, then the environment's, then those of the machine's role.

use super::Metadata;
use crate::{CloudError, variable};

/// Keys of AWS. With an empty `id` they count as not given.
#[derive(Clone, Default)]
pub struct Keys {
    pub id: String,
    pub secret: String,
    /// Empty unless the keys are temporary.
    pub session_token: String,
}

impl Keys {
    /// These keys if they are given, or else the first that are found. The role is tried only with a `metadata` service.
    pub fn or_found(&self, metadata: Option<&Metadata>) -> Result<Option<Keys>, CloudError> {
        let of_environment = || Keys {
            id: variable("AWS_ACCESS_KEY_ID").unwrap_or_default(),
            secret: variable("AWS_SECRET_ACCESS_KEY").unwrap_or_default(),
            session_token: variable("AWS_SESSION_TOKEN").unwrap_or_default(),
        };
        match [self.clone(), of_environment()].into_iter().find(|keys| !keys.id.is_empty()) {
            Some(keys) => Ok(Some(keys)),
            None => metadata.map_or(Ok(None), Metadata::role_keys),
        }
    }

    /// Like [`Keys::or_found`], for the agent's own requests, which need keys and may always use the machine's role.
    pub fn or_the_agents(&self) -> Result<Keys, CloudError> {
        let missing =
            "there are no keys: give the machine a role, or set access_key_id and secret_access_key";
        self.or_found(Metadata::of_machine().as_ref())?.ok_or_else(|| CloudError::Setting(missing.to_owned()))
    }
}
