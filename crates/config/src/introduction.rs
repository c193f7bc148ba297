//! The `server.client_introduction` block.

use super::{ValidateError, duration};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// `client_introduction { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct ClientIntroduction {
    /// `strict` refuses a new node without a valid introduction token, `warn` logs it, `none` does neither. Default:
    /// `warn` with ACLs, else `none`.
    pub enforcement: String,
    /// Lifetime of an introduction token.
    #[serde(rename(serialize = "DefaultIdentityTTL"), with = "duration")]
    pub default_identity_ttl: Duration,
    /// A longer lifetime is shortened to this.
    #[serde(rename(serialize = "MaxIdentityTTL"), with = "duration")]
    pub max_identity_ttl: Duration,
}

impl Default for ClientIntroduction {
    fn default() -> Self {
        ClientIntroduction {
            enforcement: String::new(),
            default_identity_ttl: Duration::from_mins(5),
            max_identity_ttl: Duration::from_mins(30),
        }
    }
}

impl ClientIntroduction {
    pub(super) fn validate(&self, faults: &mut Vec<ValidateError>) {
        if !matches!(self.enforcement.as_str(), "" | "none" | "warn" | "strict") {
            let problem = format!("must be none, warn or strict, got {:?}", self.enforcement);
            faults.push(ValidateError::Range { key: "server.client_introduction.enforcement", problem });
        }
        if self.default_identity_ttl.is_zero() || self.default_identity_ttl > self.max_identity_ttl {
            let problem = "must be above 0 and at most max_identity_ttl".to_owned();
            faults.push(ValidateError::Range {
                key: "server.client_introduction.default_identity_ttl",
                problem,
            });
        }
    }
}
