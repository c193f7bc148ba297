//! The interface through which templates read data.

use std::collections::BTreeMap;

use jiff::Timestamp;

use crate::remote::{Backends, Remote};

/// Provides template data. For a [`Query`], `None` means that the result has not arrived; the template is rendered
/// again when it does. The provided methods describe an empty machine in an empty cluster.
pub trait Source {
    /// A variable of the task's environment.
    fn environment(&self, _name: &str) -> Option<String> {
        None
    }
    fn now(&self) -> Timestamp {
        Timestamp::UNIX_EPOCH
    }
    fn file(&self, _path: &str) -> Result<Vec<u8>, String> {
        Err("there is no file".to_owned())
    }
    /// What a pipeline in the language of go-sockaddr selects of this machine's addresses.
    fn addresses(&self, _pipeline: &str) -> Result<String, String> {
        Ok(String::new())
    }
    /// The answer to a [`Query::Variable`]; within it, `None` stands for a variable that does not exist.
    fn variable(&self, _namespace: &str, _path: &str) -> Option<Option<Variable>> {
        Some(None)
    }
    /// The answer to a [`Query::Variables`], without items.
    fn variables(&self, _namespace: &str, _prefix: &str) -> Option<Vec<Variable>> {
        Some(Vec::new())
    }
    /// The answer to a [`Query::Service`].
    fn service(&self, _namespace: &str, _name: &str) -> Option<Vec<Instance>> {
        Some(Vec::new())
    }
    /// The answer to a [`Query::Services`]: names with the tags of all instances.
    fn services(&self, _namespace: &str) -> Option<BTreeMap<String, Vec<String>>> {
        Some(BTreeMap::new())
    }
    /// The answer to a [`Query::Nodes`] in the form of Consul's, or why the servers give none.
    fn nodes(&self, _query: &NodeQuery) -> Option<Result<serde_json::Value, String>> {
        Some(Ok(serde_json::Value::Null))
    }
    fn backends(&self) -> Backends {
        Backends::default()
    }
    /// The JSON that Consul or Vault answered, null for a missing object; or why there will be no answer.
    fn remote(&self, _request: &Remote) -> Option<Result<serde_json::Value, String>> {
        None
    }
}

/// A template dependency whose result can change.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Query {
    /// One variable with its items.
    Variable {
        namespace: String,
        /// Without leading or trailing slashes.
        path: String,
    },
    /// The variables under a path prefix.
    Variables { namespace: String, prefix: String },
    /// The instances of a service.
    Service { namespace: String, name: String },
    /// The names of all services.
    Services { namespace: String },
    /// What a DNS name stands for.
    Catalog(Lookup),
    /// The region's nodes, in the place of Consul's.
    Nodes(NodeQuery),
}

/// What the servers answer as JSON: nodes and the service mesh in Consul's form, and routes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum NodeQuery {
    /// The names of their datacenters.
    Datacenters,
    All,
    /// The node with this name or id, and its services. An empty name stands for the task's own node.
    One(String),
    /// A read of Consul's API about the service mesh, by its path below `/v1/`.
    Mesh(String),
    /// Whether the task may have this service's certificate: `true` or `false`.
    MayHaveLeaf(String),
    /// The routes of the tags `https=HOST`, for this allow list of namespaces.
    Routes(String),
    /// A part of what the proxy of Drover's ingress and its node need.
    Ingress(String),
}

/// A search of all namespaces, without regard to case.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lookup {
    Service(String),
    Node(String),
    /// The node, or else a service, with this IP address.
    Address(String),
    /// Any node of a datacenter.
    Datacenter(String),
    /// The entries of `/etc/hosts` for the tasks of this one namespace.
    ShortNames(String),
    /// The addresses of the cluster's machines.
    MachineAddresses,
    /// What other nodes find when they call these ports of this node.
    CallBack(Vec<u16>),
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Variable {
    pub namespace: String,
    pub path: String,
    pub create_index: u64,
    pub modify_index: u64,
    /// Nanoseconds since 1970.
    pub create_time: i64,
    /// Nanoseconds since 1970.
    pub modify_time: i64,
    /// Empty in list results.
    pub items: BTreeMap<String, String>,
}

/// An instance of a service.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Instance {
    /// The registration id.
    pub id: String,
    /// The name of the service.
    pub name: String,
    /// The node id.
    pub node: String,
    pub node_name: String,
    pub node_address: String,
    pub datacenter: String,
    pub address: String,
    /// 0 if the service has no port.
    pub port: i64,
    pub tags: Vec<String>,
    pub meta: BTreeMap<String, String>,
    pub job: String,
    pub alloc: String,
    /// `passing`, `warning` or `critical`.
    pub status: String,
    pub passing_weight: i64,
    pub warning_weight: i64,
    /// Each is a host and a port.
    pub tagged_addresses: BTreeMap<String, (String, i64)>,
    pub node_meta: BTreeMap<String, String>,
    pub node_tagged_addresses: BTreeMap<String, String>,
    /// As Consul's API has them.
    pub checks: Vec<serde_json::Value>,
}
