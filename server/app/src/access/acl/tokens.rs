//! Bootstraps the ACLs, and creates, updates and shows tokens.

use std::sync::Arc;

use api::acl::RoleLink;
use api::time::{ZERO_TIME, parse_rfc3339};
use model::acl::{Object, Token};
use model::go_duration::format as duration;
use state::command::acl::AclChange;
use state::{Refusal, State};

use super::secrets::{hash_of, is_uuid};
use super::{cannot_find, check, fault};
use crate::Acls;
use crate::operations::Operated;
use crate::requests::error::ApiError;

/// The file in the leader's directory that allows another bootstrap.
const RESET_FILE: &str = "acl-bootstrap-reset";
const NAME_MAX: usize = 256;

impl Acls<'_> {
    /// Creates the first management token, with the given secret unless that is empty.
    pub async fn bootstrap_acls(self, secret: &str) -> Result<Operated, ApiError> {
        if self.app.machines().are_managed() && self.app.state().cluster_ca().is_none() {
            return Err(ApiError::BadRequest("`drover cluster init` has made the first token".to_owned()));
        }
        let done = self.put_first_token(secret).await?;
        tracing::warn!(index = done.index, "ACLs were bootstrapped");
        Ok(done)
    }

    pub(crate) async fn put_first_token(self, secret: &str) -> Result<Operated, ApiError> {
        let reset_index = self.app.state().acl().bootstrap_index;
        if reset_index > 0 {
            self.check_reset_file(reset_index).await.map_err(ApiError::BadRequest)?;
        }
        if !secret.is_empty() && !is_uuid(secret) {
            return Err(ApiError::BadRequest("invalid acl token".to_owned()));
        }
        let token =
            Token { name: "Bootstrap Token".to_owned(), management: true, global: true, ..Token::default() };
        let token = self
            .with_secret(token, &if secret.is_empty() { self.app.mint.id() } else { secret.to_owned() })
            .await?;
        self.change_acl(AclChange::Bootstrap { token, reset_index }).await
    }

    async fn check_reset_file(self, reset_index: u64) -> Result<(), String> {
        let bytes =
            tokio::fs::read(self.app.options.raft.data_dir.join(RESET_FILE)).await.unwrap_or_default();
        match gotext::text_file::TextFile::decode(&bytes).into_ascii_format().trim().parse::<u64>() {
            Ok(specified) if specified == reset_index => Ok(()),
            Ok(specified) => Err(format!(
                "Invalid bootstrap reset index (specified {specified}, reset index: {reset_index})"
            )),
            Err(_) => Err(Refusal::AclBootstrapped { reset_index }.to_string()),
        }
    }

    /// Creates a token, or updates the one with the given accessor id. An unknown id with a secret uploads a token.
    pub async fn put_token(self, asked: api::acl::Token) -> Result<Operated, ApiError> {
        self.check_token_region(&asked)?;
        let (state, now_ns) = (self.app.state(), self.app.clock.now_ns());
        let accessor_id = asked.accessor_id.to_ascii_lowercase();
        let old = match accessor_id.as_str() {
            "" => None,
            // A token that was read has its index. Writing it back must not undo a revocation.
            id if !asked.secret_id.is_empty() && asked.create_index == 0 => state.acl().tokens.get(id),
            id => Some(state.acl().tokens.get(id).ok_or_else(|| cannot_find("token", id))?),
        };
        let (ttl_ns, date_ns) = (asked.expiration_ttl.0, expiration_time(&asked)?);
        let expires_ns = date_ns.or((ttl_ns != 0).then(|| now_ns.saturating_add(ttl_ns)));
        let is_upload = old.is_none() && !accessor_id.is_empty();
        let mut faults = own_faults(&asked);
        faults.push(fault(is_upload && asked.kind == "management", "a management token cannot be uploaded"));
        match (old, expires_ns) {
            (Some(old), _) => faults.extend([
                fault(old.global != asked.global, "cannot toggle global mode"),
                fault(ttl_ns != 0 && ttl_ns != old.ttl_ns, "cannot update expiration TTL"),
                fault(
                    date_ns.is_some_and(|date_ns| date_ns != old.expires_ns),
                    "cannot update expiration time",
                ),
            ]),
            (None, Some(expires_ns)) => {
                faults.extend(self.lifetime_faults(ttl_ns, expires_ns.saturating_sub(now_ns)))
            }
            (None, None) => {}
        }
        check("token 0 invalid", faults)?;
        let new =
            Token { global: asked.global, ttl_ns, expires_ns: expires_ns.unwrap_or(0), ..Token::default() };
        let role_ids = role_ids(&state, &asked.roles)?;
        let token = Token {
            name: asked.name,
            management: asked.kind == "management",
            policies: asked.policies.0,
            role_ids,
            ..old.map_or(new, |old| (**old).clone())
        };
        if is_upload {
            return self
                .create_with_ids("token 0 invalid", Token { accessor_id, ..token }, &asked.secret_id)
                .await;
        }
        let token =
            if old.is_some() { token.into() } else { self.with_secret(token, &self.app.mint.id()).await? };
        self.put_acl(Object::Token(token), old.is_some()).await
    }

    pub(super) fn check_token_region(self, asked: &api::acl::Token) -> Result<(), ApiError> {
        if let Some(region) = self.app.regions().followed().filter(|_| asked.global) {
            // No other region would know of it, so none could revoke it.
            return Err(ApiError::BadRequest(format!("only region \"{region}\" writes global tokens")));
        }
        Ok(())
    }

    /// A token with its secret, which is empty if its root key is lost.
    pub fn reveal_token(self, state: &State, token: &Token) -> api::acl::Token {
        let secret_id = self.open_secret(&token.accessor_id, &token.secret).unwrap_or_default();
        api::acl::Token { secret_id, ..without_secret(state, token) }
    }

    /// The shortest and the longest lifetime of a token.
    pub(super) fn lifetimes_ns(self) -> [i64; 2] {
        self.app.options.acl.lifetimes().map(|limit| i64::try_from(limit.as_nanos()).unwrap_or(i64::MAX))
    }

    fn lifetime_faults(self, ttl_ns: i64, left_ns: i64) -> [Option<String>; 4] {
        let [min_ns, max_ns] = self.lifetimes_ns();
        let beyond = |side, limit_ns| {
            format!(
                "expiration time cannot be {side} than {} in the future (was {})",
                duration(limit_ns),
                duration(left_ns)
            )
        };
        [
            fault(ttl_ns < 0, format!("token expiration TTL '{}' should not be negative", duration(ttl_ns))),
            fault(left_ns < 0, "expiration time cannot be before create time"),
            fault(left_ns > max_ns, beyond("more", max_ns)),
            fault(left_ns < min_ns, beyond("less", min_ns)),
        ]
    }

    async fn with_secret(self, token: Token, secret: &str) -> Result<Arc<Token>, ApiError> {
        let accessor_id = self.app.mint.id();
        let sealed = self.seal_secret(&accessor_id, secret).await?;
        Ok(Arc::new(Token { accessor_id, secret_hash: hash_of(secret), secret: sealed, ..token }))
    }
}

/// A token with the current names of its roles.
pub fn without_secret(state: &State, token: &Token) -> api::acl::Token {
    let roles = token.role_ids.iter().filter_map(|id| state.acl().roles.get(id));
    api::acl::Token::new(
        token,
        roles.map(|role| RoleLink { id: role.id.clone(), name: role.name.clone() }).collect(),
    )
}

/// The faults of a token's name, type and links.
pub(super) fn own_faults(asked: &api::acl::Token) -> Vec<Option<String>> {
    let (management, linked) = (asked.kind == "management", asked.policies.len() + asked.roles.len() > 0);
    vec![
        fault(asked.name.len() > NAME_MAX, "token name too long"),
        fault(!management && asked.kind != "client", "token type must be client or management"),
        fault(asked.kind == "client" && !linked, "client token missing policies or roles"),
        fault(management && linked, "management token cannot be associated with policies or roles"),
    ]
}

pub(super) fn expiration_time(asked: &api::acl::Token) -> Result<Option<i64>, ApiError> {
    let Some(text) = asked.expiration_time.as_deref().filter(|text| *text != ZERO_TIME) else {
        return Ok(None);
    };
    parse_rfc3339(text)
        .map(Some)
        .ok_or_else(|| ApiError::BadRequest(format!("ExpirationTime {text:?} is not an RFC 3339 time")))
}

pub(super) fn role_ids(state: &State, links: &[RoleLink]) -> Result<Vec<String>, ApiError> {
    let mut ids = Vec::new();
    for RoleLink { id, name } in links {
        let (role, named) = if id.is_empty() {
            (state.acl().role_named(name), name)
        } else {
            (state.acl().roles.get(id), id)
        };
        ids.push(role.ok_or_else(|| cannot_find("role", named))?.id.clone());
    }
    Ok(super::policies::distinct(ids))
}
