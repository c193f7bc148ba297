//! Creates tokens, roles and binding rules under the ids that another cluster gave them.

use api::acl::ImportRequest;
use api::time::parse_rfc3339;
use model::acl::{Object, Token, Written};

use super::secrets::{hash_of, is_uuid};
use super::tokens::{expiration_time, own_faults, role_ids};
use super::{check, fault};
use crate::Acls;
use crate::operations::Operated;
use crate::requests::error::ApiError;

/// Held from the check of a token's ids to its write, so that two requests cannot take the same secret.
static CHOOSING_IDS: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

impl Acls<'_> {
    pub async fn import(self, asked: ImportRequest) -> Result<Operated, ApiError> {
        let state = self.app.state();
        match asked {
            ImportRequest { token: Some(token), role: None, binding_rule: None } => {
                self.import_token(token).await
            }
            ImportRequest { token: None, role: Some(role), binding_rule: None } => {
                check("role invalid", [id_fault("ID", &role.id)])?;
                // Its policies are not looked up, because a role keeps the name of a policy that is deleted.
                let is_update = state.acl().roles.get(&role.id).is_some();
                self.put_acl(Object::Role(self.role_of(role)?.into()), is_update).await
            }
            ImportRequest { token: None, role: None, binding_rule: Some(rule) } => {
                let is_taken = state.acl().binding_rules.get(&rule.id).is_some();
                check(
                    "binding rule invalid",
                    [id_fault("ID", &rule.id), fault(is_taken, "its ID is taken")],
                )?;
                self.write_binding_rule(rule, false).await
            }
            _ => Err(ApiError::BadRequest("set exactly one of Token, Role and BindingRule".to_owned())),
        }
    }

    /// The limits on a token's lifetime do not apply, because the token has used up a part of it.
    async fn import_token(self, asked: api::acl::Token) -> Result<Operated, ApiError> {
        self.check_token_region(&asked)?;
        let state = self.app.state();
        let expires_ns = expiration_time(&asked)?;
        let mut faults = own_faults(&asked);
        faults.extend([
            fault(expires_ns.is_some_and(|end_ns| end_ns <= self.app.clock.now_ns()), "it has expired"),
            fault(expires_ns.is_none() && asked.expiration_ttl.0 != 0, "ExpirationTTL needs ExpirationTime"),
        ]);
        check("token invalid", faults)?;
        let token = Token {
            role_ids: role_ids(&state, &asked.roles)?,
            management: asked.kind == "management",
            global: asked.global,
            ttl_ns: asked.expiration_ttl.0,
            expires_ns: expires_ns.unwrap_or(0),
            written: Written {
                create_time_ns: parse_rfc3339(&asked.create_time).unwrap_or(0),
                ..Written::default()
            },
            accessor_id: asked.accessor_id,
            name: asked.name,
            policies: asked.policies.0,
            ..Token::default()
        };
        self.create_with_ids("token invalid", token, &asked.secret_id).await
    }

    /// Creates a token whose accessor id and secret the caller has chosen. `heading` precedes their faults.
    pub(super) async fn create_with_ids(
        self,
        heading: &str,
        token: Token,
        secret: &str,
    ) -> Result<Operated, ApiError> {
        let _alone = CHOOSING_IDS.lock().await;
        let (state, secret_hash) = (self.app.state(), hash_of(secret));
        // Accessor ids are public.
        let is_exposed = state.acl().tokens.get(&secret.to_ascii_lowercase()).is_some()
            || state.acl().token_with_hash(&hash_of(&token.accessor_id)).is_some();
        let faults = [
            id_fault("AccessorID", &token.accessor_id),
            fault(!is_uuid(secret), "SecretID must be a UUID"),
            fault(state.acl().tokens.get(&token.accessor_id).is_some(), "its AccessorID is taken"),
            fault(state.acl().token_with_hash(&secret_hash).is_some(), "another token has its secret"),
            fault(token.accessor_id.eq_ignore_ascii_case(secret), "its secret is its AccessorID"),
            fault(is_exposed, "the secret of one token would be the AccessorID of another"),
        ];
        check(heading, faults)?;
        let secret = self.seal_secret(&token.accessor_id, secret).await?;
        self.put_acl(Object::Token(Token { secret, secret_hash, ..token }.into()), false).await
    }
}

fn id_fault(field: &str, id: &str) -> Option<String> {
    fault(!is_uuid(id) || id != id.to_ascii_lowercase(), format!("{field} must be a UUID in lower case"))
}
