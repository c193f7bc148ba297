//! The identities that servers give to the services and tasks that log in to Consul.

use std::time::Duration;

use model::job::WorkloadIdentity;
use model::wire::Ns;
use serde::Deserialize;

use crate::duration;

/// The audience that `setup consul` makes Consul accept.
const AUDIENCE: &str = "consul.io";

/// `service_identity { aud ttl }` and `task_identity { aud ttl }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ConsulIdentity {
    /// Its audiences. Default: `["consul.io"]`.
    pub aud: Vec<String>,
    /// How long it is valid. Consul's token lasts as long as the allocation, whatever this is. Default: `"1h"`.
    #[serde(with = "duration::option")]
    pub ttl: Option<Duration>,
    /// Whether the task gets it as `NOMAD_TOKEN_consul_default`. Default: `false`.
    pub env: bool,
    /// Whether the task gets it as `secrets/nomad_consul_default.jwt`. Default: `false`.
    pub file: bool,
}

impl ConsulIdentity {
    /// The block as a job would declare it.
    pub fn named(&self, name: &str) -> WorkloadIdentity {
        let audience = if self.aud.is_empty() { vec![AUDIENCE.to_owned()] } else { self.aud.clone() };
        let ttl = self.ttl.unwrap_or(Duration::from_hours(1));
        WorkloadIdentity {
            name: name.to_owned(),
            audience: audience.into(),
            ttl: Ns(ttl.as_nanos().try_into().unwrap_or(i64::MAX)),
            env: self.env,
            file: self.file,
            ..WorkloadIdentity::default()
        }
    }
}
