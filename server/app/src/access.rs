//! Decides who asks and whether a route's rule allows it. See `docs/internals/access-control.md`.
//!
//! [`Access::authenticate`] turns a secret into a [`Caller`], [`Access::authorize`] applies a [`Rule`], and [`Access::revoked`]
//! waits until a caller loses its rights. With ACLs off, every caller has all rights and nothing is looked up.

pub mod acl;
mod cache;
mod freshness;
pub(crate) mod identities;
pub(crate) mod introduction;
mod jobs;
pub mod login;
mod quotas;
mod refusals;
mod requester;
mod resolve;
pub(crate) mod rule;
pub mod signed;

use std::sync::Arc;
use std::time::Duration;

use super::{Access, App};
use crate::requests::caller::{Caller, Denial};
use crate::requests::message::Request;

pub(crate) use cache::Cache;
pub(crate) use freshness::{Freshness, keep_fresh};
pub use quotas::may_read_quota;
pub use requester::{Requester, RequesterKind};
pub use rule::{Rule, Verdict};

/// How often an open stream checks its caller. A timer, unlike a watch of the tables, also notices an expiry, a jump of
/// the clock and the loss of the leader.
const RECHECK: Duration = Duration::from_millis(400);

/// An authorized request that stays open.
pub struct Permit {
    pub app: Arc<App>,
    pub request: Request,
    pub rule: &'static Rule,
    pub subject: String,
}

impl Access<'_> {
    /// Finds the caller with this token secret or workload identity. The empty secret is the anonymous caller.
    pub async fn authenticate(self, secret: &str) -> Result<Caller, Denial> {
        if !self.app.acls_enabled() {
            return Ok(Caller::UNCHECKED);
        }
        let found = match self.resolve(secret) {
            Ok(caller) if self.is_fresh_for(&caller) => Ok(caller),
            // The token may be newer than this server's state, or deleted since.
            Ok(_) | Err(Denial::Unknown(_)) => {
                Box::pin(self.catch_up()).await?;
                self.resolve(secret)
            }
            refused => refused,
        };
        match &found {
            Ok(caller) => {
                caller.token().into_iter().for_each(|token| self.app.attention().note_use_of(token))
            }
            Err(_) => self
                .former_token(secret)
                .into_iter()
                .for_each(|token| self.app.attention().note_refusal_of(&token)),
        }
        found
    }

    /// Sets the request's caller and applies the rule. `subject` is the id or name in the request's path.
    pub async fn authorize(
        self,
        request: &mut Request,
        rule: &Rule,
        subject: &str,
    ) -> Result<Verdict, Denial> {
        request.caller = self.authenticate(request.secret()).await?;
        request.needs = rule.capabilities();
        let decide = |request: &Request| rule.decide(&self.app.state(), &request.caller, request, subject);
        let mut verdict = decide(request);
        // A follower may not have the policy or the object yet.
        if verdict != Verdict::Allowed && !self.app.leads() {
            match Box::pin(self.catch_up()).await {
                Ok(()) => {
                    request.caller = self.resolve(request.secret())?;
                    verdict = decide(request);
                }
                Err(Denial::Behind) => return Err(Denial::Behind),
                Err(_) => {}
            }
        }
        if verdict == Verdict::Denied { Err(Denial::Forbidden) } else { Ok(verdict) }
    }

    /// Ends within a second of the caller's expiry or deletion, or of a change of its rights.
    pub async fn revoked(self, caller: &Caller) {
        self.until_fails(caller, || self.is_unchanged(caller)).await;
    }

    /// True if the caller is still valid and has the same rights.
    pub fn is_unchanged(self, caller: &Caller) -> bool {
        self.current(caller).is_ok_and(|now| now.rights == caller.rights)
    }

    async fn until_fails(self, caller: &Caller, holds: impl Fn() -> bool) {
        if !self.app.acls_enabled() {
            return std::future::pending().await;
        }
        loop {
            tokio::time::sleep(RECHECK).await;
            let fresh = self.is_fresh_for(caller)
                || matches!(tokio::time::timeout(RECHECK, self.catch_up()).await, Ok(Ok(())));
            if !fresh || !holds() {
                return;
            }
        }
    }
}

impl Permit {
    /// True while the rule still allows the request, so that an unrelated change of a policy ends no shell.
    pub fn holds(&self) -> bool {
        let Permit { app, request, rule, subject } = self;
        match rule {
            Rule::InHandler => app.access().is_unchanged(&request.caller),
            _ => app
                .access()
                .current(&request.caller)
                .is_ok_and(|now| rule.decide(&app.state(), &now, request, subject) == Verdict::Allowed),
        }
    }

    /// Ends within a second after [`Permit::holds`] has become false.
    pub async fn ended(&self) {
        self.app.access().until_fails(&self.request.caller, || self.holds()).await;
    }
}
