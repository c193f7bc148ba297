//! Refuses `extra_claims` in a job's identities. The parser has to take the key, because Nomad's does.

use std::fmt;

use serde_json::Value as Json;

/// A job file sets `extra_claims` in an `identity` block of this group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OwnClaims {
    pub group: String,
}

impl fmt::Display for OwnClaims {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let group = &self.group;
        write!(
            f,
            "group {group:?}: extra_claims is not supported: a job cannot set the claims of its identity"
        )
    }
}

impl std::error::Error for OwnClaims {}

/// Checks a job that [`parse`](crate::parse) has returned.
///
/// # Errors
///
/// An identity of a task or of a service has `extra_claims`.
pub fn refuse_claims(job: &Json) -> Result<(), OwnClaims> {
    let is_set = |identity: &Json| !identity["ExtraClaims"].is_null();
    let in_services = |owner: &Json| list(owner, "Services").any(|service| is_set(&service["Identity"]));
    let in_task =
        |task: &Json| is_set(&task["Identity"]) || list(task, "Identities").any(is_set) || in_services(task);
    match list(job, "TaskGroups").find(|group| in_services(group) || list(group, "Tasks").any(in_task)) {
        Some(group) => Err(OwnClaims { group: group["Name"].as_str().unwrap_or_default().to_owned() }),
        None => Ok(()),
    }
}

fn list<'a>(owner: &'a Json, key: &str) -> std::slice::Iter<'a, Json> {
    owner[key].as_array().map_or(&[][..], Vec::as_slice).iter()
}
