//! The `client.cloud` block.

use cloud::Provider;
use serde::{Deserialize, Serialize};

use super::ValidateError;

/// `cloud { provider endpoint }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct NodeCloud {
    /// `aws`, `gce` or `azure`. Required.
    pub provider: String,
    /// The URL of the metadata service, without the paths of its API. Default: the cloud's own.
    pub endpoint: String,
}

impl NodeCloud {
    pub(super) fn validate(&self, faults: &mut Vec<ValidateError>) {
        if Provider::named(&self.provider).is_none() {
            let problem = format!("must be aws, gce or azure, got {:?}", self.provider);
            faults.push(ValidateError::Range { key: "client.cloud.provider", problem });
        }
        // An address without a scheme would get HTTPS, which no metadata service speaks.
        let is_url = self.endpoint.contains("://") && cloud::endpoint(&self.endpoint).is_ok();
        if !self.endpoint.is_empty() && !is_url {
            let problem = cloud::InvalidEndpoint.to_string();
            faults.push(ValidateError::Range { key: "client.cloud.endpoint", problem });
        }
    }
}
