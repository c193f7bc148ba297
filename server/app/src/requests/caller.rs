//! Who asks, and why a caller is turned away.

use std::sync::Arc;

use acl::{Right, Rights, Workload};
use model::acl::{Policy, Token};
use model::{AllocId, NodeId};
use sorting::SliceOrder;
use state::State;

use super::error::ApiError;

/// The name of the policy, and the accessor id, of requests without a token.
const ANONYMOUS: &str = "anonymous";

/// Who asks and what they may do. The default has no rights. A clone is O(1).
#[derive(Debug, Clone, Default)]
pub struct Caller {
    pub identity: Identity,
    pub rights: Rights,
    /// The index of the ACL tables that `rights` were derived from.
    pub(crate) index: u64,
}

#[derive(Debug, Clone, Default)]
pub enum Identity {
    /// ACLs are off, or the route is public.
    #[default]
    Unchecked,
    Anonymous,
    Token(Arc<Token>),
    /// A task with its workload identity.
    Task {
        alloc: AllocId,
        workload: Arc<Workload>,
        signature: Arc<Signature>,
    },
    /// A client agent that asks for its own needs.
    Agent {
        node: NodeId,
        signature: Arc<Signature>,
    },
    /// A server that asks a node on behalf of a request that it has authorized.
    Server {
        signature: Arc<Signature>,
    },
}

impl Caller {
    /// `None` unless a task asks with its workload identity.
    pub fn node_of_task<'a>(&self, state: &'a State) -> Option<&'a model::Node> {
        let Identity::Task { alloc, .. } = &self.identity else { return None };
        state.node(state.alloc(*alloc)?.node_id).map(|node| &**node)
    }
}

impl Identity {
    pub fn has_no_token(&self) -> bool {
        matches!(self, Identity::Unchecked | Identity::Anonymous)
    }
}

/// What can end the validity of a signed token.
#[derive(Debug)]
pub struct Signature {
    pub(crate) key_id: String,
    /// Seconds since 1970.
    pub(crate) expires: Option<i64>,
}

/// Why a request is turned away. The text is for the server's log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Denial {
    #[error("the caller lacks the capability")]
    Forbidden,
    /// The secret names something that this server's state does not hold.
    #[error("{0}")]
    Unknown(&'static str),
    /// The secret is not acceptable, for a reason that its holder can see in it.
    #[error("{0}")]
    Invalid(&'static str),
    #[error("this server cannot confirm its tokens with a leader")]
    CutOff,
    #[error("this server is still catching up with the leader")]
    Behind,
}

impl From<Denial> for ApiError {
    fn from(denial: Denial) -> Self {
        match denial {
            Denial::CutOff => ApiError::NoLeader,
            Denial::Behind => ApiError::NotLeader,
            _ => ApiError::Forbidden("Permission denied".to_owned()),
        }
    }
}

/// Fails with 403 unless `allowed`, for a condition that is more than one [`Right`]. `needed` says what would do, and
/// must tell nothing that the request does not.
pub fn require(allowed: bool, needed: impl std::fmt::Display) -> Result<(), ApiError> {
    if allowed { Ok(()) } else { Err(ApiError::Lacks(needed.to_string())) }
}

impl Caller {
    /// Every caller while ACLs are off.
    pub const UNCHECKED: Caller =
        Caller { identity: Identity::Unchecked, rights: Rights::MANAGEMENT, index: 0 };

    /// Fails with 403 unless the caller has the right.
    pub fn require(&self, right: Right<'_>) -> Result<(), ApiError> {
        require(self.rights.has(right), right)
    }

    pub fn token(&self) -> Option<&Arc<Token>> {
        if let Identity::Token(token) = &self.identity { Some(token) } else { None }
    }

    /// The public id of the caller's token: `anonymous` without a secret, and empty for signed identities.
    pub fn accessor_id(&self) -> &str {
        match &self.identity {
            Identity::Token(token) => &token.accessor_id,
            Identity::Anonymous => ANONYMOUS,
            _ => "",
        }
    }

    /// When the caller's secret expires, ns since 1970; `None` if it does not.
    pub fn expires_ns(&self) -> Option<i64> {
        match &self.identity {
            Identity::Unchecked | Identity::Anonymous => None,
            Identity::Token(token) => Some(token.expires_ns).filter(|at_ns| *at_ns != 0),
            Identity::Task { signature, .. }
            | Identity::Agent { signature, .. }
            | Identity::Server { signature } => {
                signature.expires.map(|seconds| seconds.saturating_mul(1_000_000_000))
            }
        }
    }

    /// A name for people to read.
    pub fn name(&self) -> String {
        match &self.identity {
            Identity::Unchecked => String::new(),
            Identity::Anonymous => "Anonymous Token".to_owned(),
            Identity::Token(token) => token.name.clone(),
            Identity::Task { alloc, workload, .. } => format!("task {} of allocation {alloc}", workload.task),
            Identity::Agent { node, .. } => format!("node {node}"),
            Identity::Server { .. } => "server".to_owned(),
        }
    }
}

impl Identity {
    /// The policies that apply, by name.
    pub fn policies<'a>(&self, state: &'a State) -> Vec<&'a Arc<Policy>> {
        let acl = state.acl();
        let mut policies = match self {
            Identity::Anonymous => acl.policies.get(ANONYMOUS).into_iter().collect(),
            Identity::Token(token) => {
                let of_roles =
                    token.role_ids.iter().filter_map(|id| acl.roles.get(id)).flat_map(|role| &role.policies);
                token.policies.iter().chain(of_roles).filter_map(|name| acl.policies.get(name)).collect()
            }
            Identity::Task { workload, .. } => {
                acl.policies_of_task(&workload.namespace, &workload.job, &workload.group, &workload.task)
            }
            Identity::Unchecked | Identity::Agent { .. } | Identity::Server { .. } => Vec::new(),
        };
        policies.order_by_key(|policy| &policy.name);
        policies.dedup_by_key(|policy| policy.written.create_index);
        policies
    }
}
