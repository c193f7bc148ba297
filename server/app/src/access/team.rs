//! The callers that have one share of a server's threads and memory together.

use acl::Capability;

use super::{Caller, Identity};
use crate::Access;

/// A team can make any number of tokens and tasks, so it is known by its namespaces.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Team {
    /// Also every caller while ACLs are off.
    WithoutToken,
    /// Management tokens, and the cluster's own agents.
    Management,
    /// Names or patterns, in order. Empty for the tokens that have no right in any namespace.
    Namespaces(Vec<String>),
}

impl Caller {
    /// A token belongs to the namespaces in which it may submit jobs, or else to those in which it may do anything.
    pub fn team(&self) -> Team {
        match &self.identity {
            Identity::Unchecked | Identity::Anonymous => Team::WithoutToken,
            Identity::Task { workload, .. } => Team::Namespaces(vec![workload.namespace.clone()]),
            Identity::Token(_) if !self.rights.is_management() => {
                let own = self.rights.namespace_labels(Some(Capability::SubmitJob));
                Team::Namespaces(if own.is_empty() { self.rights.namespace_labels(None) } else { own })
            }
            Identity::Token(_) | Identity::Agent { .. } | Identity::Server { .. } => Team::Management,
        }
    }
}

impl Access<'_> {
    /// The team behind a secret, by what this server knows. It grants no right, so it does not wait for a leader.
    pub fn team(self, secret: &str) -> Team {
        let caller = self.app.acls_enabled().then(|| self.resolve(secret).ok()).flatten();
        caller.map_or(Team::WithoutToken, |caller| caller.team())
    }
}
