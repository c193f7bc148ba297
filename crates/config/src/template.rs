//! `client.template`: how files of tasks are made.

use super::duration;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// `template { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Template {
    /// Functions that templates may not call.
    pub function_denylist: Vec<String>,
    /// Older name of `function_denylist`; both are used.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub function_blacklist: Vec<String>,
    /// Whether `file` reads files outside of the allocation's directory, with the agent's permissions.
    #[serde(rename(serialize = "DisableSandbox"))]
    pub disable_file_sandbox: bool,
    /// How long changed data may settle before a template without its own `wait` is rendered again.
    pub wait: Wait,
    /// Limits of the `wait` that jobs ask for; zeros limit nothing.
    pub wait_bounds: Wait,
    /// How long Consul may hold a query whose response does not change; 1s to 10m.
    #[serde(rename(serialize = "BlockQueryWaitTime"), with = "duration")]
    pub block_query_wait: Duration,
    /// Any server of Consul may respond that has heard from its leader within this time. Default: only the leader.
    #[serde(with = "duration")]
    pub max_stale: Duration,
    /// Whether a task that does not [log in to Consul](services.md#logins) reads with the agent's `consul.token`, or
    /// with none. Default: `true`, unless the servers have `consul.task_identity`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub use_client_consul_token: Option<bool>,
    /// Pause before a secret without a lease is read again. Default: `vault.poll_interval` for a key-value secret, and
    /// nearly 5m for others.
    #[serde(with = "duration::option", skip_serializing_if = "Option::is_none")]
    pub vault_default_lease_duration: Option<Duration>,
    /// How a failed request to Consul is repeated. Without the block, a task waits for ever.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consul_retry: Option<Retry>,
    /// How a failed request to Vault is repeated. Without the block, a task waits for five minutes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vault_retry: Option<Retry>,
    /// How long a starting task waits for the servers to respond: the sum of the pauses, and at least 3s. The servers
    /// send their responses unasked, so nothing is repeated. Without the block, a task waits for ever.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nomad_retry: Option<Retry>,
}

/// `consul_retry`, `vault_retry` and `nomad_retry`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Retry {
    /// Repetitions after which a task that has no response yet fails; 0 for no limit. A task that has one keeps it and
    /// runs on. Default: `12`.
    pub attempts: u32,
    /// The first pause, which doubles with each repetition. Default: `"250ms"`.
    #[serde(with = "duration")]
    pub backoff: Duration,
    /// The longest pause; 0 for a day. Default: `"1m"`.
    #[serde(with = "duration")]
    pub max_backoff: Duration,
}

impl Default for Retry {
    fn default() -> Self {
        Retry { attempts: 12, backoff: Duration::from_millis(250), max_backoff: Duration::from_mins(1) }
    }
}

impl Retry {
    /// The pause before the next request, after `repeated` repetitions. It is between 10 ms and a day.
    pub fn pause(&self, repeated: u32) -> Duration {
        let cap = if self.max_backoff.is_zero() { Duration::MAX } else { self.max_backoff };
        let capped = runtime::Backoff::new(self.backoff, cap).ceiling_after(repeated);
        capped.clamp(Duration::from_millis(10), Duration::from_hours(24))
    }

    /// True if no repetition is left after `repeated` ones.
    pub fn is_used_up(&self, repeated: u32) -> bool {
        (1..=repeated).contains(&self.attempts)
    }

    /// The sum of all pauses; `None` without a limit.
    pub fn total(&self) -> Option<Duration> {
        let growing = self.attempts.min(u32::BITS);
        let first: Duration = (0..growing).map(|repeated| self.pause(repeated)).sum();
        (self.attempts > 0).then(|| first + self.pause(growing) * (self.attempts - growing))
    }
}

/// `wait { min max }`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Wait {
    /// Quiet time that ends the wait.
    #[serde(with = "duration")]
    pub min: Duration,
    /// Longest wait.
    #[serde(with = "duration")]
    pub max: Duration,
}

impl Default for Template {
    fn default() -> Self {
        Template {
            function_denylist: vec!["plugin".to_owned(), "writeToFile".to_owned()],
            function_blacklist: Vec::new(),
            disable_file_sandbox: false,
            wait: Wait::default(),
            wait_bounds: Wait::default(),
            block_query_wait: Duration::from_mins(5),
            max_stale: Duration::ZERO,
            use_client_consul_token: None,
            vault_default_lease_duration: None,
            consul_retry: None,
            vault_retry: None,
            nomad_retry: None,
        }
    }
}
