//! Writes policies and roles.

use std::collections::BTreeSet;

use api::acl::JobAcl;
use model::acl::{Attachment, Object, Policy, Role};

use super::{cannot_find, check, description_fault, fault, name_fault};
use crate::Acls;
use crate::operations::Operated;
use crate::requests::error::ApiError;

impl Acls<'_> {
    pub async fn put_policy(self, asked: api::acl::Policy) -> Result<Operated, ApiError> {
        let api::acl::Policy { name, description, rules, job_acl, .. } = asked;
        let JobAcl { namespace, job_id, group, task } = job_acl.clone().unwrap_or_default();
        let faults = [
            name_fault(&name),
            acl::Policy::review(&rules).err().map(|error| format!("failed to parse rules: {error}")),
            description_fault(&description),
            fault(!job_id.is_empty() && namespace.is_empty(), "namespace must be set to set job ID"),
            fault(!group.is_empty() && job_id.is_empty(), "job ID must be set to set group"),
            fault(!task.is_empty() && group.is_empty(), "group must be set to set task"),
        ];
        check("policy 0 invalid", faults)?;
        let attachment = job_acl.map(|_| Attachment { namespace, job_id, group, task });
        self.put_acl(
            Object::Policy(Policy { name, description, rules, attachment, ..Policy::default() }.into()),
            false,
        )
        .await
    }

    /// Creates a role, or replaces the one with the given id.
    pub async fn put_role(self, asked: api::acl::Role) -> Result<Operated, ApiError> {
        let is_update = !asked.id.is_empty();
        self.write_role(asked, is_update).await
    }

    async fn write_role(self, asked: api::acl::Role, is_update: bool) -> Result<Operated, ApiError> {
        let (role, state) = (self.role_of(asked)?, self.app.state());
        if is_update && state.acl().roles.get(&role.id).is_none() {
            return Err(cannot_find("role", &role.id));
        }
        if let Some(unknown) = role.policies.iter().find(|name| state.acl().policies.get(name).is_none()) {
            return Err(cannot_find("policy", unknown));
        }
        self.put_acl(Object::Role(role.into()), is_update).await
    }

    /// The role as it is stored. It gets an id if it has none.
    pub(super) fn role_of(self, asked: api::acl::Role) -> Result<Role, ApiError> {
        let api::acl::Role { id, name, description, policies, .. } = asked;
        let no_policy = fault(policies.is_empty(), "at least one policy should be specified");
        check("role 0 invalid", [name_fault(&name), description_fault(&description), no_policy])?;
        let policies = distinct(policies.0.into_iter().map(|link| link.name).collect());
        let id = if id.is_empty() { self.app.mint.id() } else { id };
        Ok(Role { id, name, description, policies, ..Role::default() })
    }
}

/// Keeps the first of equal names.
pub(super) fn distinct(mut names: Vec<String>) -> Vec<String> {
    let mut seen = BTreeSet::new();
    names.retain(|name| seen.insert(name.clone()));
    names
}
