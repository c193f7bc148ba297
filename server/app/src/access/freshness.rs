//! Bounds how old the tokens and policies may be that a server decides with.
//!
//! Heartbeats from a leader would not do: a server can hear them and still lag behind.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use config::Acl;

use crate::requests::caller::{Caller, Denial};
use crate::{Access, App};

const CONFIRM_EVERY: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct Freshness {
    /// When the last successful read barrier began, by [`App::now_ms`]; 0 before the first.
    confirmed_ms: AtomicU64,
}

/// Confirms the state with the leader regularly, so that requests need not.
pub(crate) async fn keep_fresh(app: Arc<App>) {
    while app.acls_enabled() {
        // Requests report the failure once it has lasted too long.
        let _ = app.access().catch_up().await;
        tokio::time::sleep(CONFIRM_EVERY).await;
    }
}

impl Access<'_> {
    /// Waits until this server has applied every acknowledged write.
    pub(super) async fn catch_up(self) -> Result<(), Denial> {
        let began_ms = self.app.now_ms();
        self.app.catch_up().await.map_err(|error| match error {
            raft::ReadError::Behind => Denial::Behind,
            _ => Denial::CutOff,
        })?;
        self.app.freshness.confirmed_ms.fetch_max(began_ms, Ordering::Relaxed);
        Ok(())
    }

    pub(super) fn is_fresh_for(self, caller: &Caller) -> bool {
        let confirmed_ms = self.app.freshness.confirmed_ms.load(Ordering::Relaxed);
        let age = Duration::from_millis(self.app.now_ms().saturating_sub(confirmed_ms));
        let (config, within) =
            (&self.app.options.acl, |ttl: Option<Duration>| age < ttl.unwrap_or(Acl::DEFAULT_TTL));
        confirmed_ms > 0
            && within(config.token_ttl)
            && (within(config.policy_ttl) || caller.rights.is_management())
            && (within(config.role_ttl) || caller.token().is_none_or(|token| token.role_ids.is_empty()))
    }
}
