//! What the keyring signs for access control: the identities of tasks, agents and servers, and requests to agents.

use std::sync::Arc;
use std::time::Duration;

use http::HeaderMap;
use jsonwebtoken::DecodingKey;
use model::NodeId;
use model::job::identity::{DEFAULT_AUDIENCE, DEFAULT_IDENTITY};
use proto::v1::{HttpRequestFrame, SessionAccess};
use serde_json::{Value, json};
use state::{State, Table};

use super::resolve::{NO_ALLOC, NO_KEY, workload};
use crate::Access;
use crate::keys::jwt::{Claims, Jwt};
use crate::keys::keystore::Secrets;
use crate::requests::caller::Signature;
use crate::requests::caller::{Denial, Identity};
use crate::requests::error::ApiError;

/// How far the clocks of two servers may differ, in seconds.
const CLOCK_SKEW: i64 = 60;
/// The subjects of tokens that are not a task's. A job can add claims to its identities, but its subjects have colons.
const AGENT: &str = "agent";
const SERVER: &str = "server";
const OTHER_AUDIENCE: Denial = Denial::Invalid("the identity was signed for another audience");
const MALFORMED: Denial = Denial::Invalid(
    "failed to parse signed token: go-jose/go-jose: compact JWS format must have three parts",
);

/// Signs the requests that a server sends over one agent's session.
pub struct SessionSigner {
    pub access: SessionAccess,
    key: Arc<Secrets>,
}

impl SessionSigner {
    /// An empty signature, which the agent refuses, if signing fails.
    pub(crate) fn sign(&self, frame: &HttpRequestFrame) -> String {
        self.key.sign(&frame.claim(&self.access)).unwrap_or_default()
    }
}

impl Access<'_> {
    /// `None` with ACLs off.
    pub async fn session_signer(self, node: NodeId) -> Result<Option<Arc<SessionSigner>>, ApiError> {
        if !self.app.acls_enabled() {
            return Ok(None);
        }
        let key = self.app.keys().active_key().await?;
        let agent_token =
            sign(&key, &json!({ "sub": AGENT, "node": node.text(), "jti": self.app.mint.id() }))?;
        let public = key.public();
        let access =
            SessionAccess { modulus: public.modulus.into(), exponent: public.exponent.into(), agent_token };
        Ok(Some(Arc::new(SessionSigner { access, key })))
    }

    /// Waits until the session's key has left the keyring.
    pub async fn signer_removed(self, signer: Option<&SessionSigner>) {
        let Some(id) = signer.map(|signer| signer.key.public().id) else {
            return std::future::pending().await;
        };
        loop {
            let seen = self.app.state().table_index(Table::RootKeys);
            if !self.app.state().trusted_root_keys().any(|key| key.id == id) {
                return;
            }
            self.app
                .tables
                .changed(&[Table::RootKeys], seen, tokio::time::Instant::now() + Duration::from_secs(3_600))
                .await;
        }
    }

    /// A short-lived token for the routes that only servers use.
    pub async fn server_token(self) -> Result<String, ApiError> {
        sign(
            &*self.app.keys().active_key().await?,
            &json!({ "sub": SERVER, "exp": self.now_seconds() + 2 * CLOCK_SKEW }),
        )
    }

    /// The headers for a request that this server makes in its own name. Another server may hold the session of the
    /// agent that is asked, and checks the request like any other.
    pub async fn with_server_token(self, mut headers: HeaderMap) -> Result<HeaderMap, ApiError> {
        if self.app.acls_enabled()
            && let Ok(token) = self.server_token().await?.try_into()
        {
            headers.insert("x-nomad-token", token);
        }
        Ok(headers)
    }

    pub(crate) fn now_seconds(self) -> i64 {
        self.app.clock.now_ns() / 1_000_000_000
    }

    /// Verifies that this cluster has signed a token and that its validity has begun. The caller checks the expiry.
    pub(crate) fn verify_claims(
        self,
        state: &State,
        secret: &str,
    ) -> Result<(Arc<Signature>, Claims), Denial> {
        let jwt = Jwt::parse(secret).ok_or(MALFORMED)?;
        let key_id = jwt.key_id().ok_or(Denial::Invalid("missing key ID header"))?;
        let key = state.trusted_root_keys().find(|key| key.id == key_id).ok_or(NO_KEY)?;
        let key = DecodingKey::from_rsa_raw_components(&key.modulus, &key.exponent);
        let claims = jwt.verify(&key).ok_or(Denial::Invalid("the signature is wrong"))?;
        if claims.time("nbf").is_some_and(|start| start > self.now_seconds() + CLOCK_SKEW) {
            return Err(Denial::Invalid("the signed token is not valid yet; compare the servers' clocks"));
        }
        Ok((Arc::new(Signature { key_id: key_id.to_owned(), expires: claims.time("exp") }), claims))
    }

    pub(super) fn verify_signed(self, state: &State, secret: &str) -> Result<Identity, Denial> {
        let (signature, claims) = self.verify_claims(state, secret)?;
        match claims.text("sub") {
            // The subject of a client assertion is whatever id its provider has chosen.
            SERVER | AGENT if claims.0.get("aud").is_some() => Err(OTHER_AUDIENCE),
            SERVER => Ok(Identity::Server { signature }),
            AGENT => {
                Ok(Identity::Agent { node: claims.text("node").parse().map_err(|_| MALFORMED)?, signature })
            }
            subject
                if claims.is_for(DEFAULT_AUDIENCE)
                    || subject.rsplit(':').next() == Some(DEFAULT_IDENTITY) =>
            {
                let alloc = claims
                    .text("nomad_allocation_id")
                    .parse()
                    .ok()
                    .and_then(|id| state.alloc(id))
                    .ok_or(NO_ALLOC)?;
                Ok(Identity::Task {
                    alloc: alloc.id,
                    workload: workload(alloc, claims.text("nomad_task")),
                    signature,
                })
            }
            _ => Err(OTHER_AUDIENCE),
        }
    }
}

fn sign(key: &Secrets, claims: &Value) -> Result<String, ApiError> {
    key.token(claims).ok_or_else(|| ApiError::Internal("failed to sign token".to_owned()))
}
