//! Routes for namespaces, node pools, nodes, services, search and variables.

use api::actions::{NodeChanged, NodeUpdateDrainRequest, NodeUpdateEligibilityRequest, NodeUpdated};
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
    Get "/v1/namespaces" Read [InHandler] => namespaces::list(),
        query("@read prefix").answers(&[Json(Vec::<Namespace>::schema)]);
    Put "/v1/namespace" Write [Management] => namespaces::put(),
        no_query().takes(Namespace::schema);
    Get "/v1/namespace/*namespace" Read [InHandler] => namespaces::read(namespace),
        query("@read").answers(&[Json(Namespace::schema)]);
    Put "/v1/namespace/*namespace" Write [Management] => namespaces::put_at(namespace),
        no_query().takes(Namespace::schema);
    Delete "/v1/namespace/*namespace" Write [Management] => namespaces::delete(namespace),
        no_query();
    Get "/v1/node/pools" Read [InHandler] => node_pools::list(),
        query("@read @page").answers(&[Json(Vec::<NodePool>::schema)]);
    Put "/v1/node/pools" Write [InHandler] => node_pools::put(),
        no_query().takes(NodePool::schema);
    Get "/v1/node/pool/*pool/nodes" Read [Both(&NODE_READ, &Pool(Read))] => node_pools::nodes(pool),
        query("@read @page resources os").answers(&[Json(Vec::<NodeStub>::schema)]);
    Get "/v1/node/pool/*pool/jobs" Read [Pool(Read)] => node_pools::jobs(pool),
        query("@read @page meta").answers(&[Json(Vec::<JobStub>::schema)]);
    Get "/v1/node/pool/*pool" Read [Pool(Read)] => node_pools::read(pool),
        query("@read").answers(&[Json(NodePool::schema)]);
    Put "/v1/node/pool/*pool" Write [Pool(Write)] => node_pools::put_at(pool),
        no_query().takes(NodePool::schema);
    Delete "/v1/node/pool/*pool" Write [Pool(Delete)] => node_pools::delete(pool),
        no_query();
    Get "/v1/nodes" Read [NODE_READ] => nodes::list(),
        query("@read @page resources os").answers(&[Json(Vec::<NodeStub>::schema)]);
    Get "/v1/node/:node/allocations" Read [NODE_READ] => allocations::of_node(node),
        query("@read").answers(&[Json(Vec::<Allocation>::schema)]);
    Put "/v1/node/:node/drain" Write [NODE_WRITE] => node_actions::drain(node),
        no_query().takes(NodeUpdateDrainRequest::schema).answers(&[Json(NodeChanged::schema)]);
    Put "/v1/node/:node/eligibility" Write [NODE_WRITE] => node_actions::eligibility(node),
        no_query().takes(NodeUpdateEligibilityRequest::schema).answers(&[Json(NodeChanged::schema)]);
    Put "/v1/node/:node/evaluate" Write [NODE_WRITE] => node_actions::evaluate(node),
        no_query().answers(&[Json(NodeUpdated::schema)]);
    Put "/v1/node/:node/purge" Write [NODE_WRITE] => node_actions::purge(node),
        no_query().answers(&[Json(NodeUpdated::schema)]);
    Get "/v1/node/*node" Read [OrAgent(&NODE_READ)] => nodes::read(node),
        query("@read").answers(&[Json(Node::schema)]);
    Get "/v1/consul/v1/*path" Read [InHandler] => consul::read(path),
        query("@read node_id filter").answers(&[Json(Value::schema)]);
    Get "/v1/services" Read [Services] => services::list(),
        query("@read prefix filter").answers(&[Json(Vec::<NamespaceServices>::schema)]);
    Get "/v1/service/:name" Read [Services] => services::read(name),
        query("@read @page choose").answers(&[Json(Vec::<ServiceRegistration>::schema)]);
    Delete "/v1/service/:name/:id" Write [Namespace(&[SubmitJob, DeleteServiceRegistration])]
        => services::delete(name, id),
        query("namespace");
    Put "/v1/search" Read [InHandler] => search::by_prefix(),
        query("@read").takes(SearchRequest::schema).answers(&[Json(SearchResponse::schema)]);
    Put "/v1/search/fuzzy" Read [InHandler] => fuzzy::search(),
        query("@read").takes(FuzzySearchRequest::schema).answers(&[Json(FuzzyResponse::schema)]);
    Get "/v1/vars" Read [InHandler] => variables::list(),
        query("@read @page").answers(&[Json(Vec::<VariableDecrypted>::schema)]);
    Get "/v1/var/*variable" Read [Variable(Read)] => variables::read(variable),
        query("@read").answers(&[Json(VariableDecrypted::schema)]);
    Put "/v1/var/*variable" Write [InHandler] => variables::put(variable),
        query("namespace cas lock-acquire lock-renew lock-release").takes(VariableDecrypted::schema)
            .answers(&[Json(VariableDecrypted::schema)]).other_responses(&[(409, JsonAsText(conflict))]);
    Delete "/v1/var/*variable" Write [Variable(Destroy)] => variables::delete(variable),
        query("namespace cas").with_status(204).other_responses(&[(409, JsonAsText(conflict))]);
    Other "/v1/var/*variable" Local [Public] => variables::unknown_method();
};

/// The body of a conflicting variable write: the current variable, or a message.
fn conflict(registry: &mut SchemaRegistry) -> Value {
    json!({ "anyOf": [VariableDecrypted::schema(registry), { "type": "string" }] })
}
