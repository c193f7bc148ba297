//! Notices the tokens that are in use and expire soon, and those that a client keeps sending after their end.

use std::collections::BTreeMap;

use api::time::rfc3339;
use model::acl::Token;
use model::condition::ConditionKind;
use parking_lot::Mutex;

use super::notes::{About, NOTE_MS, printable};
use crate::Attentions;

const DAY_MS: u64 = 86_400_000;
const SECOND_NS: i64 = 1_000_000_000;
/// A person who tries an old token a few times raises nothing.
const REFUSALS_MIN: u64 = 10;
const REFUSED_FOR_MS: u64 = 30_000;
/// A client that pauses for longer begins anew.
const PAUSE_MS: u64 = 600_000;
const TOKENS_MAX: usize = 1_000;

/// By accessor id.
#[derive(Default)]
pub(crate) struct RefusedTokens(Mutex<BTreeMap<String, Refusals>>);

struct Refusals {
    count: u64,
    first_ms: u64,
    last_ms: u64,
}

impl Attentions<'_> {
    pub(crate) fn note_use_of(self, token: &Token) {
        if token.expires_ns != 0 && token.expires_soon(self.app.clock.now_ns()) {
            let end = rfc3339(token.expires_ns / SECOND_NS * SECOND_NS);
            let reason = format!("The token “{}” is in use, and expires at {end}.", printable(&token.name));
            // A nightly job uses its token once a day.
            self.note(
                ConditionKind::TokenExpires,
                About::Token(token.accessor_id.clone()),
                Some(reason),
                2 * DAY_MS,
            );
        }
    }

    /// The caller has shown the secret of this token, which has expired or was deleted.
    pub(crate) fn note_refusal_of(self, token: &Token) {
        let now_ms = self.app.now_ms();
        let mut tokens = self.app.refused_tokens.0.lock();
        let goes_on = |refusals: &Refusals| now_ms.saturating_sub(refusals.last_ms) < PAUSE_MS;
        if !tokens.get(&token.accessor_id).is_some_and(goes_on) {
            tokens.retain(|_, refusals| goes_on(refusals));
            if tokens.len() >= TOKENS_MAX {
                return;
            }
        }
        let first = Refusals { count: 0, first_ms: now_ms, last_ms: now_ms };
        let refusals = tokens.entry(token.accessor_id.clone()).or_insert(first);
        let pause_ms = now_ms.saturating_sub(std::mem::replace(&mut refusals.last_ms, now_ms));
        refusals.count += 1;
        // The operator cannot stop the thief of a revoked token, so the condition ends after a day.
        let lasted_ms = now_ms.saturating_sub(refusals.first_ms);
        if refusals.count >= REFUSALS_MIN && (REFUSED_FOR_MS..DAY_MS).contains(&lasted_ms) {
            let end = if token.is_expired(self.app.clock.now_ns()) { "has expired" } else { "was deleted" };
            let reason =
                format!("The token “{}” {end}, and a client keeps sending it.", printable(&token.name));
            let about = About::Token(token.accessor_id.clone());
            self.note(ConditionKind::TokenRefused, about, Some(reason), NOTE_MS.max(2 * pause_ms));
        }
    }
}
