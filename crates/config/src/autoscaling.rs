//! The `server.autoscaling` block.

use std::collections::BTreeMap;

use super::ValidateError;
use serde::{Deserialize, Serialize, Serializer};

/// `autoscaling { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Autoscaling {
    /// Whether the leader acts on the `scaling` policies of groups. Leave it off while an external autoscaler runs.
    pub enabled: bool,
    /// The URL of the Prometheus that checks with `source = "prometheus"` ask. It may hold a user and a password,
    /// percent-encoded.
    pub prometheus_address: String,
    /// Headers for each query, such as `Authorization` with a bearer token, or `X-Scope-OrgID`.
    #[serde(serialize_with = "without_values")]
    pub prometheus_headers: BTreeMap<String, String>,
    /// A file with the authorities of that Prometheus. Without it, the host's are trusted.
    pub prometheus_ca_file: String,
    /// Whether any certificate of that Prometheus is accepted.
    pub prometheus_skip_verify: bool,
}

impl Autoscaling {
    pub(super) fn is_unset(&self) -> bool {
        *self == Autoscaling::default()
    }

    pub(super) fn validate(&self, faults: &mut Vec<ValidateError>) {
        for (name, value) in &self.prometheus_headers {
            let is_name = !name.is_empty()
                && name.bytes().all(|one| one.is_ascii_alphanumeric() || b"-_.".contains(&one));
            if !is_name || !value.bytes().all(|one| one == b' ' || one.is_ascii_graphic()) {
                let problem = format!("has {name:?}, whose name or value cannot be sent in a header");
                faults.push(ValidateError::Range { key: "server.autoscaling.prometheus_headers", problem });
            }
        }
        let address = &self.prometheus_address;
        let rest = address.strip_prefix("http://").or_else(|| address.strip_prefix("https://"));
        let is_url = rest.is_some_and(|rest| !rest.is_empty() && !rest.contains([' ', '?', '#']));
        if !address.is_empty() && !is_url {
            let problem = "must be a URL such as \"http://prometheus:9090\"".to_owned();
            faults.push(ValidateError::Range { key: "server.autoscaling.prometheus_address", problem });
        }
    }
}

fn without_values<S: Serializer>(headers: &BTreeMap<String, String>, to: S) -> Result<S::Ok, S::Error> {
    to.collect_map(headers.keys().map(|name| (name, "<redacted>")))
}
