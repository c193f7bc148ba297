//! The replicated objects of access control. None holds a secret in the clear.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// Any object of access control.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Object {
    Policy(Arc<Policy>),
    Token(Arc<Token>),
    Role(Arc<Role>),
    AuthMethod(Arc<AuthMethod>),
    BindingRule(Arc<BindingRule>),
    OneTimeToken(Arc<OneTimeToken>),
}

/// The variants of [`Object`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Kind {
    Policy,
    Token,
    Role,
    AuthMethod,
    BindingRule,
    OneTimeToken,
}

/// When an object was first and last written. `apply` fills it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Written {
    pub create_index: u64,
    pub modify_index: u64,
    pub create_time_ns: i64,
    pub modify_time_ns: i64,
}

/// A secret, encrypted with a root key. Empty if there is none.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Sealed {
    pub key_id: String,
    #[serde(with = "serde_bytes")]
    pub data: Vec<u8>,
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Policy {
    pub name: String,
    pub description: String,
    /// HCL or JSON, as it was submitted.
    pub rules: String,
    pub attachment: Option<Attachment>,
    pub written: Written,
}

/// The tasks whose identities get a policy. An empty job, group or task stands for all.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Attachment {
    pub namespace: String,
    pub job_id: String,
    pub group: String,
    pub task: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Token {
    pub accessor_id: String,
    /// Finds the token, so that it works even where the root key of `secret` is lost.
    pub secret_hash: String,
    pub secret: Sealed,
    pub name: String,
    pub management: bool,
    pub global: bool,
    pub policies: Vec<String>,
    pub role_ids: Vec<String>,
    /// The lifetime that was asked for, or 0.
    pub ttl_ns: i64,
    /// 0 if the token never expires.
    pub expires_ns: i64,
    pub written: Written,
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Role {
    pub id: String,
    pub name: String,
    pub description: String,
    pub policies: Vec<String>,
    pub written: Written,
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct AuthMethod {
    pub name: String,
    /// `JWT` or `OIDC`.
    pub kind: String,
    /// `local` or `global`.
    pub token_locality: String,
    pub token_name_format: String,
    pub max_token_ttl_ns: i64,
    pub default: bool,
    /// The API's `Config` as JSON, with its secret redacted.
    pub config: String,
    /// `OIDCClientSecret`. If the configuration has a `PemKey`, it is a JSON list of the two.
    pub secret: Sealed,
    pub written: Written,
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct BindingRule {
    pub id: String,
    pub description: String,
    pub auth_method: String,
    /// A filter over the mapped claims; empty matches every login.
    pub selector: String,
    /// `role`, `policy` or `management`.
    pub bind_type: String,
    pub bind_name: String,
    pub written: Written,
}

/// A secret that can be exchanged once for a token.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct OneTimeToken {
    pub secret_hash: String,
    pub accessor_id: String,
    pub expires_ns: i64,
    pub written: Written,
}

impl Token {
    pub fn is_expired(&self, now_ns: i64) -> bool {
        self.expires_ns != 0 && self.expires_ns <= now_ns
    }

    /// False for a token of a day or less, such as a login's, which is meant to expire.
    pub fn expires_soon(&self, now_ns: i64) -> bool {
        const DAY_NS: i64 = 86_400_000_000_000;
        let lifetime_ns = self.expires_ns.saturating_sub(self.written.create_time_ns);
        // The expiry is set a moment before or after the creation time.
        lifetime_ns > DAY_NS + DAY_NS / 24
            && self.expires_ns.saturating_sub(now_ns) < (lifetime_ns / 5).min(14 * DAY_NS)
    }
}

impl Object {
    /// The object's kind, and what identifies it among its kind.
    pub fn key(&self) -> (Kind, &str) {
        match self {
            Object::Policy(policy) => (Kind::Policy, &policy.name),
            Object::Token(token) => (Kind::Token, &token.accessor_id),
            Object::Role(role) => (Kind::Role, &role.id),
            Object::AuthMethod(method) => (Kind::AuthMethod, &method.name),
            Object::BindingRule(rule) => (Kind::BindingRule, &rule.id),
            Object::OneTimeToken(token) => (Kind::OneTimeToken, &token.secret_hash),
        }
    }

    /// Copies the object first if it is shared.
    pub fn written_mut(&mut self) -> &mut Written {
        match self {
            Object::Policy(policy) => &mut Arc::make_mut(policy).written,
            Object::Token(token) => &mut Arc::make_mut(token).written,
            Object::Role(role) => &mut Arc::make_mut(role).written,
            Object::AuthMethod(method) => &mut Arc::make_mut(method).written,
            Object::BindingRule(rule) => &mut Arc::make_mut(rule).written,
            Object::OneTimeToken(token) => &mut Arc::make_mut(token).written,
        }
    }
}
