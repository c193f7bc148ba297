//! `server_join`: how an agent finds the servers. The same block stands in `server` and in `client`.

use super::duration;
use cloud::LookUp;
use serde::{Deserialize, Serialize, Serializer};
use std::time::Duration;

/// `server_join { start_join retry_join retry_interval retry_max }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct ServerJoin {
    /// Used like `retry_join`.
    #[serde(serialize_with = "without_secrets")]
    pub start_join: Vec<String>,
    /// Addresses that are tried until one responds, and entries that [ask a cloud or a program](clouds.md#cloud-auto-join)
    /// for them.
    #[serde(serialize_with = "without_secrets")]
    pub retry_join: Vec<String>,
    /// The longest pause before a cloud or a program is asked again.
    #[serde(with = "duration")]
    pub retry_interval: Duration,
    /// Has no effect: an agent never gives up.
    #[serde(rename(serialize = "RetryMaxAttempts"))]
    pub retry_max: u32,
}

impl ServerJoin {
    /// The entries of both lists.
    pub fn entries(&self) -> impl Iterator<Item = &String> {
        self.start_join.iter().chain(&self.retry_join)
    }

    /// The entries that are addresses.
    pub fn addresses(&self) -> Vec<String> {
        self.entries().filter(|entry| !LookUp::is_one(entry)).cloned().collect()
    }
}

impl Default for ServerJoin {
    fn default() -> Self {
        ServerJoin {
            start_join: Vec::new(),
            retry_join: Vec::new(),
            retry_interval: Duration::from_secs(30),
            retry_max: 0,
        }
    }
}

/// Serializes a list of entries for `/v1/agent/self`.
pub(super) fn without_secrets<S: Serializer>(entries: &[String], to: S) -> Result<S::Ok, S::Error> {
    to.collect_seq(entries.iter().map(|entry| LookUp::shown(entry)))
}
