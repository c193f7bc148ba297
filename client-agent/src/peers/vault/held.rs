//! A secret that Vault has made for one task: how long it lasts, and its renewal.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tokio::sync::watch;
use tokio::time::sleep;

use super::{Access, lease};
use crate::clock::now_ns;
use crate::peers::json_client::Failure;

/// How long a secret counts as valid if it does not say.
const LIFETIME_DEFAULT: Duration = Duration::from_secs(300);

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Held {
    /// Vault's answer.
    pub(crate) secret: Value,
    /// When Vault gave it, ns since 1970.
    pub(crate) since_ns: i64,
    /// SHA-256 of the token with which the secret ends; `None` if it has no lease.
    pub(crate) token: Option<[u8; 32]>,
}

impl Held {
    pub(super) fn new(secret: Value, token: &str) -> Self {
        let leased =
            secret["lease_id"].as_str().is_some_and(|id| !id.is_empty()) || secret["auth"].is_object();
        Held { secret, since_ns: now_ns(), token: leased.then(|| Sha256::digest(token).into()) }
    }

    pub(super) fn outlasts_change_to(&self, token: &str) -> bool {
        self.token.is_none_or(|digest| digest[..] == Sha256::digest(token)[..])
    }

    /// Returns when the secret has to be replaced. `unleased` is the configured age for one that names no end.
    pub(super) async fn hold(
        &self,
        access: &Access,
        token: &mut watch::Receiver<String>,
        unleased: Option<Duration>,
    ) {
        tokio::select! {
            () = self.last(access, unleased) => {}
            Ok(_) = token.wait_for(|token| !self.outlasts_change_to(token)) => {}
        }
    }

    async fn last(&self, access: &Access, unleased: Option<Duration>) {
        let mut age = Duration::from_nanos(now_ns().saturating_sub(self.since_ns).max(0).unsigned_abs());
        let leased = if self.secret["auth"].is_object() { &self.secret["auth"] } else { &self.secret };
        let full = lease(leased);
        if leased["renewable"] != true || full.is_zero() {
            return sleep(self.lifetime(unleased).max(Duration::from_secs(1)).saturating_sub(age)).await;
        }
        let mut left = full;
        while left > full / 5 {
            left /= 2;
            sleep(left.saturating_sub(std::mem::take(&mut age))).await;
            match self.renew(access, full).await {
                Ok(renewed) => left = renewed,
                Err(why) if why.refused => return,
                Err(_) => {}
            }
        }
    }

    async fn renew(&self, access: &Access, by: Duration) -> Result<Duration, Failure> {
        if let Some(token) = self.secret["auth"]["client_token"].as_str() {
            return access.renew_token(token).await;
        }
        let renewal = json!({"lease_id": self.secret["lease_id"], "increment": by.as_secs()});
        Ok(lease(&access.call("sys/leases/renew", Some(&renewal)).await?))
    }

    /// The age at which a secret without a renewable lease is read again.
    fn lifetime(&self, unleased: Option<Duration>) -> Duration {
        let seconds = |count: i64| Duration::from_secs(count.clamp(0, u32::MAX.into()).unsigned_abs());
        let data = &self.secret["data"];
        if let Some(ttl) = data["ttl"].as_i64().filter(|_| data.get("last_vault_rotation").is_some()) {
            return seconds(ttl) + Duration::from_secs(1);
        }
        let certificate =
            data["expiration"].as_i64().map(|end| seconds(end.saturating_sub(self.since_ns / 1_000_000_000)));
        let secret_id = seconds(data["secret_id_ttl"].as_i64().unwrap_or(0));
        let leased = [secret_id, lease(&self.secret), lease(&self.secret["auth"])];
        let named = certificate.or(leased.into_iter().find(|lease| !lease.is_zero()));
        unleased.filter(|_| named.is_none()).unwrap_or(named.unwrap_or(LIFETIME_DEFAULT) * 9 / 10)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_replaced_near_the_end_that_it_names() {
        for (secret, seconds) in [
            (json!({"data": {"secret_id": "s", "secret_id_ttl": 20}}), 18),
            (json!({"data": {"secret_id": "s", "secret_id_ttl": 0}}), 270),
            (json!({"data": {"expiration": 1100}}), 90),
            (json!({"auth": {"lease_duration": 10}}), 9),
            (json!({"data": {"ttl": 4, "last_vault_rotation": ""}}), 5),
        ] {
            let held = Held { secret, since_ns: 1_000_000_000_000, token: None };
            assert_eq!(held.lifetime(None).as_secs(), seconds, "{}", held.secret);
        }
    }

    #[test]
    fn only_a_lease_ends_with_its_token() {
        let outlasts = |secret: &Value| {
            ["old", "new"].map(|token| Held::new(secret.clone(), "old").outlasts_change_to(token))
        };
        assert_eq!(outlasts(&json!({"lease_id": "database/1"})), [true, false]);
        assert_eq!(outlasts(&json!({"lease_id": "", "auth": null})), [true, true]);
    }
}
