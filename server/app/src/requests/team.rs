//! The callers that have one share of a server's threads and memory together.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use acl::Capability;

use super::caller::{Caller, Identity};

/// A team can make any number of tokens and tasks, so it is known by its namespaces.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Team {
    /// Every caller while ACLs are off.
    Everyone,
    WithoutToken,
    /// Management tokens, and the cluster's own agents.
    Management,
    /// Names or patterns, in order. Empty for the tokens that have no right in any namespace.
    Namespaces(Vec<String>),
    /// The hash of a secret, on a client agent, which cannot tell whose it is.
    Token(u64),
}

impl Team {
    pub fn of_unchecked_secret(secret: &str) -> Team {
        if secret.is_empty() {
            Team::WithoutToken
        } else {
            Team::Token(BuildHasherDefault::<DefaultHasher>::new().hash_one(secret))
        }
    }
}

impl Caller {
    /// A token belongs to the namespaces in which it may submit jobs, or else to those in which it may do anything.
    pub fn team(&self) -> Team {
        match &self.identity {
            Identity::Unchecked => Team::Everyone,
            Identity::Anonymous => Team::WithoutToken,
            Identity::Task { workload, .. } => Team::Namespaces(vec![workload.namespace.clone()]),
            Identity::Token(_) if !self.rights.is_management() => {
                let own = self.rights.namespace_labels(Some(Capability::SubmitJob));
                Team::Namespaces(if own.is_empty() { self.rights.namespace_labels(None) } else { own })
            }
            Identity::Token(_) | Identity::Agent { .. } | Identity::Server { .. } => Team::Management,
        }
    }
}
