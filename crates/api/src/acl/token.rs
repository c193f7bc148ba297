//! Tokens, one-time tokens and roles.

use model::wire::List;

use crate::shape::shape;
use crate::time::{GoDuration, OptionalDuration, rfc3339, rfc3339_or_null};

shape! {
    // Nomad sends the secret second, unlike the fields of its other objects, which are sorted.
    /// A secret that gives its holder permissions.
    Token as "AclToken" {
        /// The public id, by which the token is read, changed and deleted.
        "AccessorID" accessor_id: String,
        /// The secret that requests carry. A new client token may be given one, together with its `AccessorID`.
        "SecretID" secret_id: String,
        "CreateIndex" create_index: u64,
        /// When this object was created, in RFC 3339.
        "CreateTime" create_time: String,
        /// How long a new token is valid. Without this or `ExpirationTime`, it does not expire.
        "ExpirationTTL" expiration_ttl: OptionalDuration as GoDuration,
        /// When the token expires, in RFC 3339.
        "ExpirationTime" expiration_time: Option<String>,
        /// If true, the token is valid in all regions. It cannot be changed.
        "Global" global: bool,
        "Hash" hash: Option<String>,
        "ModifyIndex" modify_index: u64,
        /// A name for people to read.
        "Name" name: String,
        /// The names of the token's policies.
        "Policies" policies: List<String>,
        /// The token's roles.
        "Roles" roles: List<RoleLink>,
        /// `client` has the permissions of its policies and roles, and `management` has all permissions.
        "Type" kind: String,
    }
    /// A token in a list, without its secret.
    TokenStub as "AclTokenStub" like Token {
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
    /// Names a role. A request needs only one of the two fields.
    RoleLink as "AclRoleLink" {
        /// The id of the role.
        "ID" id: String,
        /// The name of the role.
        "Name" name: String,
    }
    /// The first management token.
    BootstrapRequest as "AclBootstrapRequest" {
        /// A UUID to use as its secret. Without one, the server makes one.
        "BootstrapSecret" bootstrap_secret: String,
    }
    /// A secret that can be exchanged for a token once.
    OneTimeToken {
        /// The accessor id of that token.
        "AccessorID" accessor_id: String,
        "CreateIndex" create_index: u64,
        /// When the secret expires, in RFC 3339.
        "ExpiresAt" expires_at: String,
        "ModifyIndex" modify_index: u64,
        /// The secret.
        "OneTimeSecretID" one_time_secret_id: String,
    }
    /// The result of creating a one-time token.
    OneTimeTokenCreated {
        "Index" index: u64,
        /// The one-time token.
        "OneTimeToken" one_time_token: OneTimeToken,
    }
    /// A one-time token to exchange.
    ExchangeRequest as "OneTimeTokenExchangeRequest" {
        /// Its secret.
        "OneTimeSecretID" one_time_secret_id: String,
    }
    /// The result of exchanging a one-time token.
    Exchanged as "OneTimeTokenExchanged" {
        "Index" index: u64,
        /// The token that it stood for.
        "Token" token: Token,
    }
    /// A named set of policies that tokens can share.
    Role as "AclRole" {
        "CreateIndex" create_index: u64,
        "Description" description: String,
        "Hash" hash: String,
        /// The id of the role. The servers choose it.
        "ID" id: String,
        "ModifyIndex" modify_index: u64,
        /// The name of the role, which is unique.
        "Name" name: String,
        /// The role's policies.
        "Policies" policies: List<PolicyLink>,
    }
    /// Names a policy.
    PolicyLink as "AclPolicyLink" {
        /// The name of the policy.
        "Name" name: String,
    }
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
