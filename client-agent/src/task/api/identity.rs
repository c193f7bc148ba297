//! Checks the token of a request on a task's socket. A server looks at none with ACLs off, or on a public route.

use jsonwebtoken::jwk::JwkSet;
use jsonwebtoken::{Algorithm, DecodingKey, Validation};
use model::{AllocId, ClientStatus};
use parking_lot::{Mutex, MutexGuard};
use serde::Deserialize;

use crate::peers::api_client::{self, ApiAddress, ApiResponse};

/// The secret of an ACL token is a UUID, and an identity is much longer.
const SECRET_LENGTH: usize = 36;
/// How long a token passes without a question to the servers.
const REMEMBERED_NS: i64 = 10_000_000_000;

/// The checks of one socket.
pub(super) struct Tokens {
    address: ApiAddress,
    /// The allocation of the socket's task. It has not ended, because the socket closes when the task is dead.
    own: AllocId,
    /// One is enough, because a task rarely has several, and a task cannot make it grow.
    last: Mutex<Option<Admitted>>,
}

struct Admitted {
    token: String,
    acls_enabled: bool,
    during_ns: std::ops::Range<i64>,
}

#[derive(Deserialize)]
struct Claims {
    /// The identity of a node has none.
    nomad_allocation_id: AllocId,
    /// Seconds since 1970.
    exp: Option<i64>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Progress {
    client_status: String,
}

impl Tokens {
    pub(super) fn new(address: ApiAddress, own: AllocId) -> Self {
        Tokens { address, own, last: Mutex::default() }
    }

    /// True for the identity of an allocation that has not ended and, with ACLs on, for an ACL token.
    ///
    /// # Errors
    ///
    /// No server has answered.
    pub(super) async fn admit(&self, token: &str, acls_enabled: bool, now_ns: i64) -> Result<bool, String> {
        let is_it = |last: &Admitted| {
            last.token == token && last.acls_enabled == acls_enabled && last.during_ns.contains(&now_ns)
        };
        if self.last().as_ref().is_some_and(is_it) {
            return Ok(true);
        }
        let mut until_ns = now_ns.saturating_add(REMEMBERED_NS);
        if acls_enabled && token.len() == SECRET_LENGTH {
            if self.ask(token, "/v1/acl/token/self?stale").await?.is_none() {
                return Ok(false);
            }
        } else {
            let Some(claims) = self.verify(token).await? else { return Ok(false) };
            if claims.nomad_allocation_id != self.own {
                // Another allocation can end at any time, so the answer is not remembered.
                return self.goes_on(claims.nomad_allocation_id, token, acls_enabled).await;
            }
            until_ns = claims.exp.map_or(until_ns, |exp| until_ns.min(exp.saturating_mul(1_000_000_000)));
        }
        *self.last() = Some(Admitted { token: token.to_owned(), acls_enabled, during_ns: now_ns..until_ns });
        Ok(true)
    }

    /// The claims, if the cluster has signed the token for a workload and it has not expired.
    async fn verify(&self, token: &str) -> Result<Option<Claims>, String> {
        let Some(key_id) = jsonwebtoken::decode_header(token).ok().and_then(|header| header.kid) else {
            return Ok(None);
        };
        let answer = api_client::get(&self.address, "", "/.well-known/jwks.json").await?;
        let status = answer.status;
        let keys: JwkSet = serde_json::from_slice(&answer.whole().await?)
            .map_err(|_| format!("the request for the cluster's keys got status {status}"))?;
        let Some(key) = keys.find(&key_id).and_then(|key| DecodingKey::from_jwk(key).ok()) else {
            return Ok(None);
        };
        let mut rules = Validation::new(Algorithm::RS256);
        // The default identity never expires, and a job chooses the audience of the others.
        rules.required_spec_claims.clear();
        (rules.validate_aud, rules.leeway) = (false, 0);
        Ok(jsonwebtoken::decode(token, &key, &rules).ok().map(|token| token.claims))
    }

    /// True if the allocation that `token` belongs to has not ended.
    async fn goes_on(&self, alloc: AllocId, token: &str, acls_enabled: bool) -> Result<bool, String> {
        if acls_enabled {
            // An identity may not read its allocation. This route answers every identity that is still valid.
            return Ok(self.ask(token, "/v1/acl/policy/self").await?.is_some());
        }
        let Some(answer) = self.ask("", &format!("/v1/allocation/{alloc}")).await? else { return Ok(false) };
        let progress: Progress = serde_json::from_slice(&answer.whole().await?)
            .map_err(|error| format!("cannot read the identity's allocation: {error}"))?;
        let live = [ClientStatus::Pending, ClientStatus::Running, ClientStatus::Unknown];
        Ok(live.iter().any(|status| status.as_str() == progress.client_status))
    }

    /// `None` if a server refuses the request or does not know the object.
    async fn ask(&self, token: &str, target: &str) -> Result<Option<ApiResponse>, String> {
        let answer = api_client::get(&self.address, token, target).await?;
        if answer.status.is_server_error() {
            return Err(format!("the request for {target} got status {}", answer.status));
        }
        Ok(answer.status.is_success().then_some(answer))
    }

    fn last(&self) -> MutexGuard<'_, Option<Admitted>> {
        // Poisoning is harmless: every change is one assignment.
        self.last.lock()
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[tokio::test]
    async fn a_token_is_remembered_for_a_while_and_stands_for_no_other() {
        let agent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let host_port = agent.local_addr().unwrap().to_string();
        // Only the first question gets a yes.
        tokio::spawn(async move {
            for status in [200].into_iter().chain(std::iter::repeat(403)) {
                let (mut stream, _) = agent.accept().await.unwrap();
                assert!(stream.read(&mut [0; 1024]).await.unwrap() > 0);
                stream.write_all(format!("HTTP/1.0 {status} A\r\n\r\n").as_bytes()).await.unwrap();
            }
        });
        let address = ApiAddress { host_port, transport: Default::default(), source: None };
        let (tokens, secret) = (Tokens::new(address, AllocId::default()), "1".repeat(SECRET_LENGTH));
        for (token, acls_enabled, now_ns, admitted) in [
            (&secret, true, 0, true),
            (&secret, true, REMEMBERED_NS - 1, true),
            (&"2".repeat(SECRET_LENGTH), true, 1, false),
            (&secret, false, 1, false),
            (&secret, true, REMEMBERED_NS, false),
        ] {
            assert_eq!(tokens.admit(token, acls_enabled, now_ns).await, Ok(admitted), "{token} at {now_ns}");
        }
    }
}
