//! What the viewer may see and do. Pages ask before they show anything from the snapshot.

use acl::{Capability, Right, Scope};

/// A right, as the `/v1` route with the same data requires it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Need<'a> {
    /// A namespace and capabilities, of which one is enough.
    In(&'a str, &'a [Capability]),
    /// Any capability in this namespace.
    Namespace(&'a str),
    /// A namespace, a variable's path, and a capability.
    Variable(&'a str, &'a str, Capability),
    NodeRead,
    NodeWrite,
    AgentRead,
    OperatorRead,
    SentinelRead,
    PluginList,
    PluginRead,
    Management,
}

/// How the viewer is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Session {
    /// Access control is off.
    Open,
    Anonymous,
    /// The browser has a token that has expired or was deleted.
    Expired,
    /// The server has been without a leader for too long to trust its tokens.
    Unconfirmed,
    SignedIn,
}

/// The rights of one viewer at one moment.
pub struct Rights {
    pub granted: acl::Rights,
    pub session: Session,
}

impl Rights {
    pub(crate) fn allows(&self, need: Need<'_>) -> bool {
        self.granted.has(need.right())
    }
}

impl<'a> Need<'a> {
    pub(crate) fn right(self) -> Right<'a> {
        match self {
            Need::In(namespace, any_of) => Right::In(namespace, any_of),
            Need::Namespace(name) => Right::AnyIn(name),
            Need::Variable(namespace, path, capability) => Right::Variable(namespace, path, capability),
            Need::NodeRead => Right::Cluster(Scope::Node, Capability::Read),
            Need::NodeWrite => Right::Cluster(Scope::Node, Capability::Write),
            Need::AgentRead => Right::Cluster(Scope::Agent, Capability::Read),
            Need::OperatorRead => Right::Cluster(Scope::Operator, Capability::Read),
            Need::SentinelRead => Right::Cluster(Scope::Sentinel, Capability::SentinelRead),
            Need::PluginList => Right::Cluster(Scope::Plugin, Capability::List),
            Need::PluginRead => Right::Cluster(Scope::Plugin, Capability::Read),
            Need::Management => Right::Management,
        }
    }
}
