//! The objects of access control, their indexes and their queries.

use std::ops::RangeInclusive;
use std::sync::Arc;

use imbl::OrdMap;
use model::acl::{AuthMethod, BindingRule, Kind, Object, OneTimeToken, Policy, Role, Sealed, Token};

use super::named::Named;

/// Each public table is keyed as [`Object::key`] says.
#[derive(Debug, Clone, Default)]
pub struct Acl {
    pub policies: Named<Policy>,
    pub tokens: Named<Token>,
    pub roles: Named<Role>,
    pub auth_methods: Named<AuthMethod>,
    pub binding_rules: Named<BindingRule>,
    pub one_time_tokens: Named<OneTimeToken>,
    /// The index of the last bootstrap; 0 before the first.
    pub bootstrap_index: u64,
    tokens_by_hash: Named<Token>,
    tokens_by_creation: OrdMap<u64, Arc<Token>>,
    roles_by_name: Named<Role>,
    /// Keyed by namespace NUL job NUL name.
    attached: Named<Policy>,
}

impl Acl {
    pub fn token_with_hash(&self, secret_hash: &str) -> Option<&Arc<Token>> {
        self.tokens_by_hash.get(secret_hash)
    }

    /// The tokens created at these indexes, oldest first.
    pub fn tokens_created(
        &self,
        indexes: RangeInclusive<u64>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Token>> {
        self.tokens_by_creation.range(indexes).map(|(_, token)| token)
    }

    pub fn role_named(&self, name: &str) -> Option<&Arc<Role>> {
        self.roles_by_name.get(name)
    }

    /// The policies attached to a task, or to its group, job or namespace.
    pub fn policies_of_task(&self, namespace: &str, job: &str, group: &str, task: &str) -> Vec<&Arc<Policy>> {
        let near = ["", job]
            .into_iter()
            .flat_map(|job| self.attached.starting_with(&format!("{namespace}\0{job}\0")));
        let fits = |wanted: &str, name| wanted.is_empty() || wanted == name;
        near.filter(|policy| {
            policy.attachment.iter().any(|to| fits(&to.group, group) && fits(&to.task, task))
        })
        .collect()
    }

    /// Every sealed secret, with the key of its object.
    pub fn secrets(&self) -> impl Iterator<Item = (Kind, &String, &Sealed)> {
        let tokens =
            self.tokens.starting_with("").map(|token| (Kind::Token, &token.accessor_id, &token.secret));
        let methods = self
            .auth_methods
            .starting_with("")
            .map(|method| (Kind::AuthMethod, &method.name, &method.secret));
        tokens.chain(methods).filter(|(.., secret)| !secret.data.is_empty())
    }

    pub fn get(&self, kind: Kind, id: &str) -> Option<Object> {
        match kind {
            Kind::Policy => self.policies.get(id).cloned().map(Object::Policy),
            Kind::Token => self.tokens.get(id).cloned().map(Object::Token),
            Kind::Role => self.roles.get(id).cloned().map(Object::Role),
            Kind::AuthMethod => self.auth_methods.get(id).cloned().map(Object::AuthMethod),
            Kind::BindingRule => self.binding_rules.get(id).cloned().map(Object::BindingRule),
            Kind::OneTimeToken => self.one_time_tokens.get(id).cloned().map(Object::OneTimeToken),
        }
    }

    /// Adds an object. One with the same key must have been removed.
    pub(crate) fn insert(&mut self, object: &Object) {
        let (_, id) = object.key();
        match object.clone() {
            Object::Policy(policy) => {
                if let Some(key) = attachment_key(&policy) {
                    self.attached.put(&key, policy.clone());
                }
                self.policies.put(id, policy);
            }
            Object::Token(token) => {
                self.tokens_by_hash.put(&token.secret_hash, token.clone());
                self.tokens_by_creation.insert(token.written.create_index, token.clone());
                self.tokens.put(id, token);
            }
            Object::Role(role) => {
                self.roles_by_name.put(&role.name, role.clone());
                self.roles.put(id, role);
            }
            Object::AuthMethod(method) => self.auth_methods.put(id, method),
            Object::BindingRule(rule) => self.binding_rules.put(id, rule),
            Object::OneTimeToken(token) => self.one_time_tokens.put(id, token),
        }
    }

    pub(crate) fn remove(&mut self, kind: Kind, id: &str) -> Option<Object> {
        let object = self.get(kind, id)?;
        match &object {
            Object::Policy(policy) => {
                if let Some(key) = attachment_key(policy) {
                    self.attached.remove(&key);
                }
                self.policies.remove(id);
            }
            Object::Token(token) => {
                self.tokens_by_hash.remove(&token.secret_hash);
                self.tokens_by_creation.remove(&token.written.create_index);
                self.tokens.remove(id);
            }
            Object::Role(role) => {
                self.roles_by_name.remove(&role.name);
                self.roles.remove(id);
            }
            Object::AuthMethod(_) => drop(self.auth_methods.remove(id)),
            Object::BindingRule(_) => drop(self.binding_rules.remove(id)),
            Object::OneTimeToken(_) => drop(self.one_time_tokens.remove(id)),
        }
        Some(object)
    }
}

fn attachment_key(policy: &Policy) -> Option<String> {
    policy.attachment.as_ref().map(|to| format!("{}\0{}\0{}", to.namespace, to.job_id, policy.name))
}
