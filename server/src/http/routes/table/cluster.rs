//! Routes for namespaces, node pools, nodes, services, search and variables.

use api::actions::{
    NodeChanged, NodeCopiesRequest, NodeReclaimRequest, NodeUpdateDrainRequest, NodeUpdateEligibilityRequest,
    NodeUpdated,
};
use api::allocations::Allocation;
use api::jobs::JobStub;
use api::namespaces::Namespace;
use api::node_pools::NodePool;
use api::nodes::{Node, NodeStub};
use api::openapi::Content::{Json, JsonAsText};
use api::openapi::{no_query, query};
use api::search::{FuzzyResponse, FuzzySearchRequest, SearchRequest, SearchResponse};
use api::services::{NamespaceServices, ServiceRegistration};
use api::variables::VariableDecrypted;
use model::openapi_schema::{Described, SchemaRegistry};
use serde_json::{Value, json};

use super::rows;
use crate::http::handlers::{
    allocations, consul, fuzzy, namespaces, node_actions, node_pools, nodes, search, services, variables,
};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// List namespaces
    ///
    /// Rights: Lists the namespaces in which the token has any permission.
    Get "/v1/namespaces" Read [InHandler] => namespaces::list(),
        query("@read prefix").answers(&[Json(Vec::<Namespace>::schema)]);
    /// Create or replace a namespace
    ///
    /// - 500: The namespace is invalid, or its quota is unknown.
    Put "/v1/namespace" Write [Management] => namespaces::put(),
        no_query().takes(Namespace::schema);
    /// Read a namespace
    ///
    /// Rights: Needs any permission in that namespace.
    ///
    /// - 404: The namespace is unknown.
    Get "/v1/namespace/*namespace" Read [InHandler] => namespaces::read(namespace),
        query("@read").answers(&[Json(Namespace::schema)]);
    /// Create or replace the namespace in the path
    ///
    /// - 400: The name differs from the path.
    /// - 500: The namespace is invalid, or its quota is unknown.
    Put "/v1/namespace/*namespace" Write [Management] => namespaces::put_at(namespace),
        no_query().takes(Namespace::schema);
    /// Delete a namespace
    ///
    /// - 500: The namespace is unknown, still in use, or `default`.
    Delete "/v1/namespace/*namespace" Write [Management] => namespaces::delete(namespace),
        no_query();
    /// List node pools
    ///
    /// Rights: Lists the pools on which the token has `read`.
    Get "/v1/node/pools" Read [InHandler] => node_pools::list(),
        query("@read @page").answers(&[Json(Vec::<NodePool>::schema)]);
    /// Create or replace a node pool
    ///
    /// Rights: Needs `write` on the node pool.
    ///
    /// - 400: The pool is invalid or built in.
    Put "/v1/node/pools" Write [InHandler] => node_pools::put(),
        no_query().takes(NodePool::schema);
    /// List a pool's nodes
    ///
    /// An unknown pool has an empty list.
    Get "/v1/node/pool/*pool/nodes" Read [Both(&NODE_READ, &Pool(Read))] => node_pools::nodes(pool),
        query("@read @page resources os").answers(&[Json(Vec::<NodeStub>::schema)]);
    /// List a pool's jobs
    ///
    /// An unknown pool has an empty list.
    Get "/v1/node/pool/*pool/jobs" Read [Pool(Read)] => node_pools::jobs(pool),
        query("@read @page meta").answers(&[Json(Vec::<JobStub>::schema)]);
    /// Read a node pool
    ///
    /// - 404: The pool is unknown.
    Get "/v1/node/pool/*pool" Read [Pool(Read)] => node_pools::read(pool),
        query("@read").answers(&[Json(NodePool::schema)]);
    /// Create or replace the node pool in the path
    ///
    /// - 400: The pool is invalid or built in, or its name differs from the path.
    Put "/v1/node/pool/*pool" Write [Pool(Write)] => node_pools::put_at(pool),
        no_query().takes(NodePool::schema);
    /// Delete a node pool
    ///
    /// - 500: The pool is unknown, built in, or still has nodes or jobs.
    Delete "/v1/node/pool/*pool" Write [Pool(Delete)] => node_pools::delete(pool),
        no_query();
    /// List nodes
    Get "/v1/nodes" Read [NODE_READ] => nodes::list(),
        query("@read @page resources os").answers(&[Json(Vec::<NodeStub>::schema)]);
    /// List a node's allocations
    Get "/v1/node/:node/allocations" Read [NODE_READ] => allocations::of_node(node),
        query("@read").answers(&[Json(Vec::<Allocation>::schema)]);
    /// Start or end the drain of a node
    ///
    /// A drain makes the node ineligible and moves its allocations away, at the pace of their `Migrate` settings.
    ///
    /// - 500: The node is unknown.
    Put "/v1/node/:node/drain" Write [NODE_WRITE] => node_actions::drain(node),
        no_query().takes(NodeUpdateDrainRequest::schema).answers(&[Json(NodeChanged::schema)]);
    /// Make a node eligible or ineligible
    ///
    /// An ineligible node keeps its allocations and gets no new ones.
    ///
    /// - 500: The node or the value is unknown, or the node is being drained.
    Put "/v1/node/:node/eligibility" Write [NODE_WRITE] => node_actions::eligibility(node),
        no_query().takes(NodeUpdateEligibilityRequest::schema).answers(&[Json(NodeChanged::schema)]);
    /// Evaluate a node's jobs again
    ///
    /// - 500: The node is unknown.
    Put "/v1/node/:node/evaluate" Write [NODE_WRITE] => node_actions::evaluate(node),
        no_query().answers(&[Json(NodeUpdated::schema)]);
    /// Admit or forget the copies of a node
    ///
    /// A forgotten copy stays refused, and is listed again if it connects. Nomad does not have this.
    ///
    /// - 400: The node or the clone is unknown, or the node's present agent still responds.
    Put "/v1/node/:node/copies" Write [NODE_WRITE] => node_actions::copies(node),
        no_query().takes(NodeCopiesRequest::schema).answers(&[Json(NodeChanged::schema)]);
    /// Give a reinstalled machine the volumes of its former node
    ///
    /// The servers then replace the former node's allocations, also those with `replace = false`, and remove it. The
    /// token needs `host-volume-register` for each volume. Nomad does not have this.
    ///
    /// - 400: A node is unknown, the former one is still up, or a volume's directory is missing.
    Put "/v1/node/:node/reclaim" Write [NODE_WRITE] => node_actions::reclaim(node),
        no_query().takes(NodeReclaimRequest::schema).answers(&[Json(NodeChanged::schema)]);
    /// Repair a node's damaged files
    ///
    /// The node gets back the definitions of the host volumes whose records it cannot read, and goes on from what it
    /// sees now. The token needs `host-volume-register` for each such volume. Nomad does not have this.
    ///
    /// - 400: The node is unknown or not connected.
    /// - 500: The node cannot write to its disk, or a volume's directory is missing.
    Put "/v1/node/:node/repair" Write [NODE_WRITE] => node_actions::repair(node),
        no_query().may_take(api::actions::NodeRepairRequest::schema).answers(&[Json(api::actions::NodeRepaired::schema)]);
    /// Remove a node
    ///
    /// The servers forget the node and replace its allocations. An agent that still runs registers again.
    ///
    /// - 500: The node is unknown, or a job needs one of its host volumes and `force` is not set.
    Put "/v1/node/:node/purge" Write [NODE_WRITE] => node_actions::purge(node),
        query("force").answers(&[Json(NodeUpdated::schema)]);
    /// Read a node
    ///
    /// - 404: The node is unknown.
    Get "/v1/node/*node" Read [OrAgent(&NODE_READ)] => nodes::read(node),
        query("@read").answers(&[Json(Node::schema)]);
    /// Read the catalog as Consul shows it
    ///
    /// Serves Consul's reads of services, nodes, checks, keys, intentions and certificates. Nomad does not have this
    /// endpoint.
    ///
    /// Rights: Needs any permission in a namespace, or a workload identity. The response has only what the token may
    /// read.
    ///
    /// - 500: The filter is malformed, for which Consul has this status too.
    Get "/v1/consul/v1/*path" Read [InHandler] => consul::read(path),
        query("@read node_id filter").answers(&[Json(Value::schema)]);
    /// Write intentions as Consul does
    ///
    /// Takes Consul's three forms of intentions, `agent/connect/authorize`, and `connect/ca/rotate`.
    ///
    /// Rights: An intention needs `write-intentions` in the namespace of its destination. The destination `*` and a rotation
    /// need a management token.
    Put "/v1/consul/v1/*path" Write [InHandler] => consul::write(path),
        query("namespace").takes(Value::schema).answers(&[Json(Value::schema)]);
    /// Delete intentions as Consul does
    ///
    /// Rights: Needs `write-intentions` in the namespace of the destination.
    Delete "/v1/consul/v1/*path" Write [InHandler] => consul::write(path),
        no_query().answers(&[Json(Value::schema)]);
    /// List services
    Get "/v1/services" Read [Services] => services::list(),
        query("@read prefix filter").answers(&[Json(Vec::<NamespaceServices>::schema)]);
    /// List the instances of a service
    ///
    /// An unknown service has an empty list.
    Get "/v1/service/:name" Read [Services] => services::read(name),
        query("@read @page choose").answers(&[Json(Vec::<ServiceRegistration>::schema)]);
    /// Delete a service registration
    Delete "/v1/service/:name/:id" Write [Namespace(&[SubmitJob, DeleteServiceRegistration])]
        => services::delete(name, id),
        query("namespace");
    /// Search for ids by prefix
    ///
    /// Changes nothing. The response has at most 20 matches for each context.
    ///
    /// Rights: Searches what the token may read. One context that it may not read is refused.
    Put "/v1/search" Read [InHandler] => search::by_prefix(),
        query("@read").takes(SearchRequest::schema).answers(&[Json(SearchResponse::schema)]);
    /// Search for names by a part of them
    ///
    /// Changes nothing. In jobs it also finds groups, tasks and services.
    ///
    /// Rights: Searches what the token may read. One context that it may not read is refused.
    ///
    /// - 500: The text is too short, or `server.search` disables this search.
    Put "/v1/search/fuzzy" Read [InHandler] => fuzzy::search(),
        query("@read").takes(FuzzySearchRequest::schema).answers(&[Json(FuzzyResponse::schema)]);
    /// List variables
    ///
    /// The list has no items of the variables.
    ///
    /// Rights: Lists the variables on whose paths the token has `list`.
    Get "/v1/vars" Read [InHandler] => variables::list(),
        query("@read @page").answers(&[Json(Vec::<VariableDecrypted>::schema)]);
    /// Read a variable
    ///
    /// - 404: The variable is unknown.
    Get "/v1/var/*variable" Read [Variable(Read)] => variables::read(variable),
        query("@read").answers(&[Json(VariableDecrypted::schema)]);
    /// Write a variable, or use its lock
    ///
    /// A write replaces all items. To renew or release a lock, send its id as `Lock.ID`.
    ///
    /// Rights: Needs `write` on the variable's path.
    ///
    /// - 400: The path is invalid, or the items are missing or too large.
    /// - 409: `cas` does not match, or another caller holds the lock. The body is the current variable, or a message.
    Put "/v1/var/*variable" Write [InHandler] => variables::put(variable),
        query("namespace cas lock-acquire lock-renew lock-release").takes(VariableDecrypted::schema)
            .answers(&[Json(VariableDecrypted::schema)]).other_responses(&[(409, JsonAsText(conflict))]);
    /// Delete a variable
    ///
    /// - 409: `cas` does not match, or the variable is locked. The body is the current variable.
    Delete "/v1/var/*variable" Write [Variable(Destroy)] => variables::delete(variable),
        query("namespace cas").with_status(204).other_responses(&[(409, JsonAsText(conflict))]);
    Other "/v1/var/*variable" Any [Public] => variables::unknown_method();
};

/// The body of a conflicting variable write: the current variable, or a message.
fn conflict(registry: &mut SchemaRegistry) -> Value {
    json!({ "anyOf": [VariableDecrypted::schema(registry), { "type": "string" }] })
}
