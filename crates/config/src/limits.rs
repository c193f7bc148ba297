//! The `limits` block: how much one caller may ask of an agent. In this block an explicit 0 means "no limit" and
//! overrides, unlike everywhere else.

use super::{ValidateError, duration};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// `limits { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Limits {
    /// HTTP connections from one address; 0 for no limit.
    #[serde(rename(serialize = "HTTPMaxConnsPerClient"))]
    pub http_max_conns_per_client: u32,
    /// Time a TLS handshake of the HTTP API may take.
    #[serde(rename(serialize = "HTTPSHandshakeTimeout"), with = "duration")]
    pub https_handshake_timeout: Duration,
    /// RPC connections from one address; 0 for no limit.
    #[serde(rename(serialize = "RPCMaxConnsPerClient"))]
    pub rpc_max_conns_per_client: u32,
    /// Time a handshake of RPC may take.
    #[serde(rename(serialize = "RPCHandshakeTimeout"), with = "duration")]
    pub rpc_handshake_timeout: Duration,
    /// Size of a request's headers, at most 8 MiB.
    #[serde(skip_serializing)]
    pub http_max_header_bytes: usize,
    /// Size of a request's body, at most 8 MiB. A backup that is being restored may have 4 GiB.
    #[serde(skip_serializing)]
    pub http_max_body_bytes: usize,
    /// Time until the next request's headers have arrived, so also how long a connection may be idle. Keep it above
    /// the idle time of callers, which is 90s in Go; 0 for no limit.
    #[serde(skip_serializing, with = "duration")]
    pub http_header_timeout: Duration,
    /// Time in which each 64 KiB of a request's body must arrive; 0 for no limit.
    #[serde(skip_serializing, with = "duration")]
    pub http_body_timeout: Duration,
    /// Time for which a caller may read nothing of a response, before its connection is closed; 0 for no limit.
    #[serde(skip_serializing, with = "duration")]
    pub http_write_timeout: Duration,
    /// Requests a second of one token, or of one address without a valid token; 0 for no limit.
    #[serde(skip_serializing)]
    pub http_max_requests_per_second: u32,
    /// Unfinished requests, streams and exec sessions of one such token or address; 0 for no limit.
    #[serde(skip_serializing)]
    pub http_max_open_requests: u32,
    /// Attempts a minute of one address to get a token by login, bootstrap or a one-time token; 0 for no limit.
    #[serde(skip_serializing)]
    pub http_max_logins_per_minute: u32,
    /// Memory that an agent's responses under way may hold together, in MiB and at least 32. If unset, a quarter of what the
    /// machine or the agent's control group has; 0 for no limit.
    #[serde(skip_serializing)]
    pub http_answer_memory_mb: Option<u32>,
}

impl Limits {
    pub(super) fn validate(&self, faults: &mut Vec<ValidateError>) {
        if let Some(mb @ 1..32) = self.http_answer_memory_mb {
            let problem = format!("must be 0 or at least 32, got {mb}");
            faults.push(ValidateError::Range { key: "limits.http_answer_memory_mb", problem });
        }
        // The upper end is the size of the largest replicated command.
        let allowed = 4096..=8 << 20;
        for (key, bytes) in [
            ("limits.http_max_header_bytes", self.http_max_header_bytes),
            ("limits.http_max_body_bytes", self.http_max_body_bytes),
        ] {
            if !allowed.contains(&bytes) {
                let problem = format!("must be {} to {}, got {bytes}", allowed.start(), allowed.end());
                faults.push(ValidateError::Range { key, problem });
            }
        }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            http_max_conns_per_client: 100,
            https_handshake_timeout: Duration::from_secs(5),
            rpc_max_conns_per_client: 0,
            rpc_handshake_timeout: Duration::from_secs(5),
            http_max_header_bytes: 512 << 10,
            http_max_body_bytes: 2 << 20,
            http_header_timeout: Duration::from_mins(2),
            http_body_timeout: Duration::from_mins(1),
            http_write_timeout: Duration::from_secs(45),
            http_max_requests_per_second: 0,
            http_max_open_requests: 0,
            http_max_logins_per_minute: 1200,
            http_answer_memory_mb: None,
        }
    }
}
