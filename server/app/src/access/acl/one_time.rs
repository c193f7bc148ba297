//! One-time tokens, which carry a token to a browser without putting its secret into a URL.

use api::acl::{Exchanged, OneTimeTokenCreated};
use model::acl::{Kind, Object, OneTimeToken, Token};
use state::command::acl::{AclChange, Resealed};

use super::secrets::hash_of;
use crate::Acls;
use crate::requests::caller::Denial;
use crate::requests::error::ApiError;

const LIFETIME_NS: i64 = 600_000_000_000;

impl Acls<'_> {
    /// Creates a one-time token for `token`, whose secret the caller has presented.
    pub async fn create_one_time_token(
        self,
        token: &Token,
        presented: &str,
    ) -> Result<OneTimeTokenCreated, ApiError> {
        let accessor_id = token.accessor_id.clone();
        // After a restore without root keys, only the caller still knows what the exchange must return.
        if self.open_secret(&accessor_id, &token.secret).is_none() {
            let new = self.seal_secret(&accessor_id, presented).await?;
            let secret =
                Resealed { kind: Some(Kind::Token), id: accessor_id.clone(), old: token.secret.clone(), new };
            self.change_acl(AclChange::Reseal { secrets: vec![secret] }).await?;
        }
        let (secret, expires_ns) = (self.app.mint.id(), self.app.clock.now_ns() + LIFETIME_NS);
        let stored = OneTimeToken {
            secret_hash: hash_of(&secret),
            accessor_id: accessor_id.clone(),
            expires_ns,
            ..OneTimeToken::default()
        };
        let index = self.put_acl(Object::OneTimeToken(stored.into()), false).await?.index;
        let one_time_token = api::acl::OneTimeToken {
            accessor_id,
            create_index: index,
            modify_index: index,
            expires_at: api::time::rfc3339(expires_ns),
            one_time_secret_id: secret,
        };
        Ok(OneTimeTokenCreated { index, one_time_token })
    }

    /// Uses up a one-time token. Of concurrent exchanges, the one whose deletion is applied first succeeds.
    pub async fn exchange_one_time_token(self, secret: &str) -> Result<Exchanged, ApiError> {
        let refuse = |reason| {
            if transport::may_log_refusal() {
                tracing::warn!(reason, "refused a one-time token");
            }
            ApiError::from(Denial::Forbidden)
        };
        let (state, now_ns) = (self.app.state(), self.app.clock.now_ns());
        let one_time = state
            .acl()
            .one_time_tokens
            .get(&hash_of(secret))
            .ok_or_else(|| refuse("it is unknown or was used before"))?;
        if one_time.expires_ns <= now_ns {
            return Err(refuse("it has expired"));
        }
        let token = state.acl().tokens.get(&one_time.accessor_id).filter(|token| !token.is_expired(now_ns));
        let token = token.ok_or_else(|| refuse("its token has expired or was deleted"))?;
        self.app.keys().fetch_missing_keys().await;
        match self.delete_acl(Kind::OneTimeToken, &one_time.secret_hash).await? {
            (index, true) => Ok(Exchanged { index, token: self.reveal_token(&state, token) }),
            (_, false) => Err(refuse("it was used before")),
        }
    }
}
