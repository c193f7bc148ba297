//! Which nodes may register: introduction tokens and node identities (`docs/internals/node-identity.md`).

use std::time::Duration;

use model::{Node, NodeId};
use proto::v1::SignedIdentity;
use serde_json::{Value, json};

use crate::Identities;
use crate::requests::error::ApiError;

const INTRODUCTION: &str = "node-introduction";
const IDENTITY: &str = "node";
/// An agent has an identity and an introduction token at most.
const TOKENS_MAX: usize = 2;

impl Identities<'_> {
    /// A token that lets nodes of this name join this pool. Without a name it lets any node join the pool.
    pub async fn introduction_token(self, name: &str, pool: &str, ttl: Duration) -> Result<String, ApiError> {
        let config = &self.app.options.introduction;
        if ttl > config.max_identity_ttl {
            tracing::warn!("shortened an introduction token to server.client_introduction.max_identity_ttl");
        }
        let ttl = if ttl.is_zero() { config.default_identity_ttl } else { ttl.min(config.max_identity_ttl) };
        let claims = json!({ "nomad_node_name": name });
        Ok(self.sign_for_node(INTRODUCTION, pool, name, ttl, claims).await?.token)
    }

    /// The identity of a registered node, valid for its pool's `node_identity_ttl`.
    pub(crate) async fn node_identity(self, id: NodeId) -> Result<SignedIdentity, String> {
        let state = self.app.state();
        let node = state.node(id).ok_or("the node is not registered")?;
        let ttl_ns =
            state.node_pool(&node.node_pool).map(|pool| pool.node_identity_ttl_ns).filter(|ttl| *ttl > 0);
        let ttl = Duration::from_nanos(ttl_ns.unwrap_or(model::node_pool::IDENTITY_TTL_NS).unsigned_abs());
        let mut claims = json!({ "nomad_node_id": id.text(), "nomad_node_name": node.name, "nomad_node_datacenter": node.datacenter });
        if !node.node_class.is_empty() {
            claims["nomad_node_class"] = json!(node.node_class);
        }
        self.sign_for_node(IDENTITY, &node.node_pool, &id.text(), ttl, claims)
            .await
            .map_err(|error| format!("{error:?}"))
    }

    /// Checks that a node is registered under this name and pool, or has a token for them. The error is for the agent;
    /// the reason is logged. Registration itself compares the node's secret.
    pub async fn check_introduction(self, node: &Node, tokens: &[String]) -> Result<(), String> {
        let is_strict = match self.app.options.introduction.enforcement.as_str() {
            "none" => return Ok(()),
            "" if !self.app.acls_enabled() => return Ok(()),
            enforcement => enforcement == "strict",
        };
        // A lagging server may lack the node or the signing key, or still have a purged node.
        self.app.raft.read_barrier().await.map_err(|error| error.to_string())?;
        let is_same = |known: &Node| known.name == node.name && known.node_pool == node.node_pool;
        if self.app.state().node(node.id).is_some_and(|known| is_same(known)) {
            return Ok(());
        }
        let mut reason = "it has no introduction token".to_owned();
        for token in tokens.iter().take(TOKENS_MAX) {
            match self.check_node_token(node, token) {
                Ok(()) => return Ok(()),
                Err(why) => reason = why,
            }
        }
        if transport::may_log_refusal() {
            let name = transport::cut_for_log(&node.name);
            tracing::warn!(node = %node.id, name, reason, refused = is_strict, "a node was not introduced");
        }
        if is_strict {
            self.app
                .machines()
                .note_refusal(node, &format!("{reason}; give it a token from `drover node intro create`"));
            return Err(
                "Permission denied: this node needs a valid token from `drover node intro create`".to_owned()
            );
        }
        Ok(())
    }

    fn check_node_token(self, node: &Node, token: &str) -> Result<(), String> {
        let (_, claims) =
            self.app.access().verify_claims(&self.app.state(), token).map_err(|denial| denial.to_string())?;
        let name = claims.text("nomad_node_name");
        let is_for_node = match claims.text("sub").split(':').next() {
            // A job can add any claim to its tasks' identities, but cannot remove this one.
            _ if !claims.text("nomad_allocation_id").is_empty() => false,
            Some(INTRODUCTION) => name.is_empty() || name == node.name,
            Some(IDENTITY) => claims.text("nomad_node_id") == node.id.text() && name == node.name,
            _ => false,
        };
        let checks = [
            (is_for_node, "the token is not for this node"),
            (
                claims.text("nomad_node_pool") == or_default(&node.node_pool),
                "the token is for another node pool",
            ),
            (
                claims.time("exp").is_some_and(|expiry| expiry > self.app.access().now_seconds()),
                "the token has expired",
            ),
        ];
        checks.into_iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, reason)| Err(reason.to_owned()))
    }

    async fn sign_for_node(
        self,
        kind: &str,
        pool: &str,
        node: &str,
        ttl: Duration,
        mut claims: Value,
    ) -> Result<SignedIdentity, ApiError> {
        let key = self.app.keys().active_key().await?;
        let (now, pool) = (self.app.access().now_seconds(), or_default(pool));
        let expires_at = now.saturating_add_unsigned(ttl.as_secs());
        claims["sub"] = format!("{kind}:{}:{pool}:{node}:default", self.app.options.raft.region).into();
        claims["aud"] = "nomadproject.io".into();
        claims["jti"] = self.app.mint.id().into();
        claims["nomad_node_pool"] = pool.into();
        for (name, time) in [("iat", now), ("nbf", now), ("exp", expires_at)] {
            claims[name] = time.into();
        }
        let token =
            key.token(&claims).ok_or_else(|| ApiError::Internal("failed to sign token".to_owned()))?;
        Ok(SignedIdentity { name: kind.to_owned(), token, expires_at })
    }
}

fn or_default(pool: &str) -> &str {
    if pool.is_empty() { model::node_pool::DEFAULT } else { pool }
}
