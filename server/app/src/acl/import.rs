//! Creates tokens, roles and binding rules under the ids that another cluster gave them.

use api::acl::ImportRequest;
use api::time::parse_rfc3339;
use model::acl::{Object, Token, Written};

use super::secrets::{hash_of, is_uuid};
use super::tokens::{expiration_time, own_faults, role_ids};
use super::{check, fault};
use crate::Acls;
use crate::error::ApiError;
use crate::operations::Operated;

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
        let (state, secret_hash) = (self.app.state(), hash_of(&asked.secret_id));
        let expires_ns = expiration_time(&asked)?;
        let mut faults = own_faults(&asked);
        faults.extend([
            id_fault("AccessorID", &asked.accessor_id),
            fault(!is_uuid(&asked.secret_id), "SecretID must be a UUID"),
            fault(state.acl().tokens.get(&asked.accessor_id).is_some(), "its AccessorID is taken"),
            fault(state.acl().token_with_hash(&secret_hash).is_some(), "another token has its secret"),
            fault(asked.accessor_id.eq_ignore_ascii_case(&asked.secret_id), "its secret is its AccessorID"),
            fault(expires_ns.is_some_and(|end_ns| end_ns <= self.app.clock.now_ns()), "it has expired"),
            fault(expires_ns.is_none() && asked.expiration_ttl.0 != 0, "ExpirationTTL needs ExpirationTime"),
        ]);
        check("token invalid", faults)?;
        let token = Token {
            secret: self.seal_secret(&asked.accessor_id, &asked.secret_id).await?,
            secret_hash,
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
        };
        self.put_acl(Object::Token(token.into()), false).await
    }
}

fn id_fault(field: &str, id: &str) -> Option<String> {
    fault(!is_uuid(id) || id != id.to_ascii_lowercase(), format!("{field} must be a UUID in lower case"))
}
