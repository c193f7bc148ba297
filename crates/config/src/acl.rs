//! The `acl` block.

use super::duration;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// `acl { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Acl {
    /// Check the token of every request. Set it on all servers; client agents follow their servers.
    pub enabled: bool,
    /// Only a management token, or a policy that lists the capability `snapshot-save`, may save a backup, which holds
    /// all tokens. With `false`, `operator { policy = "write" }` is enough, as in Nomad. Give all servers the same value.
    #[serde(skip_serializing)]
    pub explicit_snapshot_save: bool,
    /// The secret of a management token of the authoritative region, with which this region copies from it.
    #[serde(skip_serializing)]
    pub replication_token: String,
    /// How long a server that is cut off from the leader still accepts tokens. 30s if unset.
    #[serde(rename(serialize = "TokenTTL"), with = "duration::option")]
    pub token_ttl: Option<Duration>,
    /// The same limit for requests that depend on a policy. 30s if unset.
    #[serde(rename(serialize = "PolicyTTL"), with = "duration::option")]
    pub policy_ttl: Option<Duration>,
    /// The same limit for tokens that have a role. 30s if unset.
    #[serde(rename(serialize = "RoleTTL"), with = "duration::option")]
    pub role_ttl: Option<Duration>,
    /// Shortest lifetime of a token that expires. 1m if unset.
    #[serde(rename(serialize = "TokenMinExpirationTTL"), with = "duration::option")]
    pub token_min_expiration_ttl: Option<Duration>,
    /// Longest lifetime of a token that expires. 24h if unset.
    #[serde(rename(serialize = "TokenMaxExpirationTTL"), with = "duration::option")]
    pub token_max_expiration_ttl: Option<Duration>,
}

impl Default for Acl {
    fn default() -> Self {
        Acl {
            enabled: false,
            explicit_snapshot_save: true,
            replication_token: String::new(),
            token_ttl: None,
            policy_ttl: None,
            role_ttl: None,
            token_min_expiration_ttl: None,
            token_max_expiration_ttl: None,
        }
    }
}

impl Acl {
    /// The value of `token_ttl`, `policy_ttl` and `role_ttl` where they are unset.
    pub const DEFAULT_TTL: Duration = Duration::from_secs(30);

    /// The shortest and the longest lifetime of a token that expires.
    pub fn lifetimes(&self) -> [Duration; 2] {
        [(self.token_min_expiration_ttl, 60), (self.token_max_expiration_ttl, 86_400)]
            .map(|(set, seconds)| set.filter(|set| !set.is_zero()).unwrap_or(Duration::from_secs(seconds)))
    }
}
