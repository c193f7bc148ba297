//! The objects that all regions copy from the authoritative one. See `docs/internals/regions.md`.

use std::fmt;
use std::sync::Arc;

use model::acl::{Kind, Object, Sealed, Written};
use model::sentinel::SentinelPolicy;
use model::{JobStatus, Namespace, NodePool, Quota};
use serde::{Deserialize, Serialize};

use crate::command::acl::AclChange;
use crate::{Operation, State, Table};

/// The tables that hold shared objects.
pub const TABLES: [Table; 4] = [Table::Acl, Table::Namespaces, Table::NodePools, Table::Configurations];

/// The kinds of shared objects. One that others refer to comes before them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum SharedKind {
    SentinelPolicy,
    Quota,
    Namespace,
    NodePool,
    Policy,
    Role,
    AuthMethod,
    BindingRule,
    /// Only global tokens are shared.
    Token,
}

/// A shared object's kind, and its name or id.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SharedKey(pub SharedKind, pub String);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Shared {
    SentinelPolicy(SentinelPolicy),
    Quota(Quota),
    Namespace(Namespace),
    NodePool(NodePool),
    Acl(Object),
}

impl SharedKey {
    pub fn delete(&self) -> Operation {
        let name = self.1.clone();
        match self.0.of_acl() {
            Some(kind) => Operation::ChangeAcl { change: AclChange::Delete { kind, ids: vec![name] } },
            None if self.0 == SharedKind::SentinelPolicy => Operation::DeleteSentinelPolicy { name },
            None if self.0 == SharedKind::Quota => Operation::DeleteQuota { name },
            None if self.0 == SharedKind::Namespace => Operation::DeleteNamespace { name },
            None => Operation::DeleteNodePool { name },
        }
    }
}

impl fmt::Display for SharedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self.0 {
            SharedKind::SentinelPolicy => "Sentinel policy",
            SharedKind::Quota => "quota",
            SharedKind::Namespace => "namespace",
            SharedKind::NodePool => "node pool",
            SharedKind::Policy => "ACL policy",
            SharedKind::Role => "ACL role",
            SharedKind::AuthMethod => "auth method",
            SharedKind::BindingRule => "binding rule",
            SharedKind::Token => "global token",
        };
        write!(f, "{kind} {:?}", self.1)
    }
}

impl SharedKind {
    fn of_acl(self) -> Option<Kind> {
        match self {
            SharedKind::Policy => Some(Kind::Policy),
            SharedKind::Role => Some(Kind::Role),
            SharedKind::AuthMethod => Some(Kind::AuthMethod),
            SharedKind::BindingRule => Some(Kind::BindingRule),
            SharedKind::Token => Some(Kind::Token),
            SharedKind::SentinelPolicy | SharedKind::Quota | SharedKind::Namespace | SharedKind::NodePool => {
                None
            }
        }
    }
}

impl Shared {
    pub fn put(self) -> Operation {
        match self {
            Shared::SentinelPolicy(policy) => Operation::PutSentinelPolicy { policy: policy.into() },
            Shared::Quota(quota) => Operation::PutQuota { quota: quota.into() },
            Shared::Namespace(namespace) => Operation::PutNamespace { namespace: namespace.into() },
            Shared::NodePool(pool) => Operation::PutNodePool { pool: pool.into() },
            Shared::Acl(object) => {
                Operation::ChangeAcl { change: AclChange::Put { object, must_exist: false } }
            }
        }
    }

    /// The secret, if this kind of object has one. Each region seals it with a root key of its own.
    pub fn sealed_mut(&mut self) -> Option<&mut Sealed> {
        match self {
            Shared::Acl(Object::Token(token)) => Some(&mut Arc::make_mut(token).secret),
            Shared::Acl(Object::AuthMethod(method)) => Some(&mut Arc::make_mut(method).secret),
            _ => None,
        }
    }

    /// True if the two differ only in what is regional: indexes, times and the sealed form of a secret.
    pub fn is_like(&self, other: &Shared) -> bool {
        self.clone().plain() == other.clone().plain()
    }

    /// True for what a cluster has made by itself, so that no work of an operator is lost with it.
    pub fn is_untouched(&self) -> bool {
        match self {
            Shared::Namespace(_) => self.is_like(&Shared::Namespace(Namespace::built_in())),
            Shared::NodePool(pool) => self.is_like(&Shared::NodePool(NodePool::of_nodes(&pool.name))),
            _ => false,
        }
    }

    fn plain(mut self) -> Shared {
        self.sealed_mut().map(std::mem::take);
        match &mut self {
            Shared::SentinelPolicy(SentinelPolicy { create_index, modify_index, .. })
            | Shared::Quota(Quota { create_index, modify_index, .. })
            | Shared::Namespace(Namespace { create_index, modify_index, .. })
            | Shared::NodePool(NodePool { create_index, modify_index, .. }) => {
                (*create_index, *modify_index) = (0, 0)
            }
            Shared::Acl(object) => *object.written_mut() = Written::default(),
        }
        self
    }
}

impl State {
    pub fn shared(&self, SharedKey(kind, name): &SharedKey) -> Option<Shared> {
        match kind {
            SharedKind::SentinelPolicy => {
                self.sentinel_policy(name).map(|policy| Shared::SentinelPolicy((**policy).clone()))
            }
            SharedKind::Quota => self.quota(name).map(|quota| Shared::Quota((**quota).clone())),
            SharedKind::Namespace => {
                self.namespace(name).map(|namespace| Shared::Namespace((**namespace).clone()))
            }
            SharedKind::NodePool if NodePool::is_built_in(name) => None,
            SharedKind::NodePool => self.node_pool(name).map(|pool| Shared::NodePool((**pool).clone())),
            SharedKind::Token if self.acl.tokens.get(name).is_some_and(|token| !token.global) => None,
            kind => self.acl.get(kind.of_acl()?, name).map(Shared::Acl),
        }
    }

    /// The shared objects that only one of the states has, or that differ, in order. Against [`State::new`], these are
    /// all that this state has.
    pub fn shared_that_differ(&self, other: &State) -> Vec<SharedKey> {
        let (ours, theirs, acl) = (&self.cluster, &other.cluster, &other.acl);
        let tables: [(SharedKind, Vec<&String>); 9] = [
            (
                SharedKind::SentinelPolicy,
                ours.sentinel_policies.differing(&theirs.sentinel_policies).collect(),
            ),
            (SharedKind::Quota, ours.quotas.differing(&theirs.quotas).collect()),
            (SharedKind::Namespace, ours.namespaces.differing(&theirs.namespaces).collect()),
            (SharedKind::NodePool, ours.pools.differing(&theirs.pools).collect()),
            (SharedKind::Policy, self.acl.policies.differing(&acl.policies).collect()),
            (SharedKind::Role, self.acl.roles.differing(&acl.roles).collect()),
            (SharedKind::AuthMethod, self.acl.auth_methods.differing(&acl.auth_methods).collect()),
            (SharedKind::BindingRule, self.acl.binding_rules.differing(&acl.binding_rules).collect()),
            (SharedKind::Token, self.acl.tokens.differing(&acl.tokens).collect()),
        ];
        let keys = tables
            .into_iter()
            .flat_map(|(kind, names)| names.into_iter().map(move |name| SharedKey(kind, name.clone())));
        keys.filter(|key| self.shared(key).is_some() || other.shared(key).is_some()).collect()
    }

    /// What keeps this region from deleting the object, in the plural, such as `nodes`.
    pub fn users_of(&self, SharedKey(kind, name): &SharedKey) -> Option<&'static str> {
        match kind {
            SharedKind::Namespace => self.users_of_namespace(name),
            SharedKind::NodePool if self.jobs().any(|(_, job, _)| job.node_pool == *name && lives(job)) => {
                Some(JOBS)
            }
            SharedKind::Quota if self.namespaces_of_quota(name).next().is_some() => Some("namespaces"),
            SharedKind::NodePool if self.nodes().any(|node| node.node_pool == *name) => Some("nodes"),
            _ => None,
        }
    }

    /// Like [`State::users_of`]. A new kind of object with a namespace belongs here, or is removed with the namespace.
    pub(crate) fn users_of_namespace(&self, name: &str) -> Option<&'static str> {
        let mut allocs = self.allocs.of_namespace(name);
        let users = [
            (JOBS, self.jobs_with_prefix(name, "").any(|(job, _)| lives(job))),
            ("non-terminal allocations", allocs.any(|alloc| !alloc.client_status.terminal())),
            ("variables", !self.variables_with_prefix(Some(name), "").is_empty()),
            ("CSI volumes", self.csi_volumes(name, "").next().is_some()),
            ("host volumes", self.dynamic_volumes().any(|(_, volume)| volume.namespace == name)),
        ];
        users.into_iter().find_map(|(users, exist)| exist.then_some(users))
    }
}

const JOBS: &str = "non-terminal jobs";

fn lives(job: &model::Job) -> bool {
    job.status != JobStatus::Dead
}
