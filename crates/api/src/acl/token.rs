//! Tokens, one-time tokens and roles.

use model::wire::List;

use crate::shape::shape;
use crate::time::{GoDuration, OptionalDuration, rfc3339, rfc3339_or_null};

shape! {
    /// Nomad sends the secret second, unlike the fields of its other objects, which are sorted.
    Token {
        "AccessorID" accessor_id: String,
        "SecretID" secret_id: String,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: String,
        "ExpirationTTL" expiration_ttl: OptionalDuration as GoDuration,
        "ExpirationTime" expiration_time: Option<String>,
        "Global" global: bool,
        "Hash" hash: Option<String>,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
        "Policies" policies: List<String>,
        "Roles" roles: List<RoleLink>,
        "Type" kind: String,
    }
    /// A token in a list, without its secret.
    TokenStub {
        "AccessorID" accessor_id: String,
        "CreateIndex" create_index: u64,
        "CreateTime" create_time: String,
        "ExpirationTime" expiration_time: Option<String>,
        "Global" global: bool,
        "Hash" hash: Option<String>,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
        "Policies" policies: List<String>,
        "Roles" roles: List<RoleLink>,
        "Type" kind: String,
    }
    /// A request needs only one of the two fields.
    RoleLink { "ID" id: String, "Name" name: String }
    BootstrapRequest { "BootstrapSecret" bootstrap_secret: String }
    OneTimeToken {
        "AccessorID" accessor_id: String,
        "CreateIndex" create_index: u64,
        "ExpiresAt" expires_at: String,
        "ModifyIndex" modify_index: u64,
        "OneTimeSecretID" one_time_secret_id: String,
    }
    OneTimeTokenCreated { "Index" index: u64, "OneTimeToken" one_time_token: OneTimeToken }
    ExchangeRequest { "OneTimeSecretID" one_time_secret_id: String }
    Exchanged { "Index" index: u64, "Token" token: Token }
    Role {
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "Hash" hash: String,
        "ID" id: String,
        "ModifyIndex" modify_index: u64,
        "Name" name: String,
        "Policies" policies: List<PolicyLink>,
    }
    PolicyLink { "Name" name: String }
}

impl Token {
    /// A stored token without its secret. `roles` are those of its roles that still exist.
    pub fn new(token: &model::acl::Token, roles: Vec<RoleLink>) -> Self {
        Token {
            accessor_id: token.accessor_id.clone(),
            create_index: token.written.create_index,
            create_time: rfc3339(token.written.create_time_ns),
            expiration_ttl: OptionalDuration(token.ttl_ns),
            expiration_time: rfc3339_or_null(token.expires_ns),
            global: token.global,
            hash: Some(super::hash(&(&token.name, token.management, &token.policies, &token.role_ids))),
            modify_index: token.written.modify_index,
            name: token.name.clone(),
            policies: token.policies.clone().into(),
            roles: roles.into(),
            secret_id: String::new(),
            kind: if token.management { "management" } else { "client" }.to_owned(),
        }
    }
}

impl From<Token> for TokenStub {
    fn from(token: Token) -> Self {
        TokenStub {
            accessor_id: token.accessor_id,
            create_index: token.create_index,
            create_time: token.create_time,
            expiration_time: token.expiration_time,
            global: token.global,
            hash: token.hash,
            modify_index: token.modify_index,
            name: token.name,
            policies: token.policies,
            roles: token.roles,
            kind: token.kind,
        }
    }
}

impl From<&model::acl::Role> for Role {
    fn from(role: &model::acl::Role) -> Self {
        Role {
            id: role.id.clone(),
            name: role.name.clone(),
            description: role.description.clone(),
            policies: List(role.policies.iter().map(|name| PolicyLink { name: name.clone() }).collect()),
            hash: super::hash(&(&role.name, &role.description, &role.policies)),
            create_index: role.written.create_index,
            modify_index: role.written.modify_index,
        }
    }
}
