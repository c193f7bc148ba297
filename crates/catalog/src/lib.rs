//! Answers the reads of Consul's HTTP API from a snapshot of the state. It neither waits nor decides who may see what.
//! See `docs/internals/discovery.md`.

mod agent;
mod instance;
pub mod intentions;
pub mod keys;
mod listed_tags;
mod lists;
mod query;
mod routes;
mod shapes;
mod short_names;
mod templates;

use model::{Node, ServiceRegistration};
use serde_json::{Value, json};
use state::State;

pub use instance::{Instance, node_address};
pub use listed_tags::{TRAEFIK_PREFIX, listed_tags};
pub use query::Query;
pub use routes::Routes;
pub use short_names::ShortNames;

/// A snapshot as one caller may see it.
pub struct Catalog<'a> {
    pub state: &'a State,
    /// The node whose agent was asked.
    pub local: Option<&'a Node>,
    /// Whether the caller may see the services of a namespace.
    pub sees_namespace: &'a dyn Fn(&str) -> bool,
    /// If the caller is a task, its group's services in the mesh. It sees the intentions about these.
    pub own_services: Option<Vec<&'a str>>,
    /// Whether the caller may see nodes apart from their services, and their metadata.
    pub sees_nodes: bool,
    /// RPC address of the leader.
    pub leader: String,
    /// RPC addresses of all servers.
    pub servers: Vec<String>,
}

/// An HTTP status with its body.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ConsulResponse {
    pub status: u16,
    pub body: Body,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Body {
    Json(Value),
    Text(String),
}

impl ConsulResponse {
    pub fn json(value: impl Into<Value>) -> Self {
        ConsulResponse { status: 200, body: Body::Json(value.into()) }
    }

    pub fn text(status: u16, text: impl Into<String>) -> Self {
        ConsulResponse { status, body: Body::Text(text.into()) }
    }
}

impl<'a> Catalog<'a> {
    /// Answers a path below `/v1/`, other than `kv/`.
    ///
    /// # Errors
    /// An invalid request. A blocking query returns that answer at once.
    pub fn answer(&self, path: &str, query: &Query) -> Result<ConsulResponse, ConsulResponse> {
        if query.datacenter().is_some_and(|wanted| !self.state.nodes().any(|node| node.datacenter == wanted))
        {
            return Err(ConsulResponse::text(500, "No path to datacenter"));
        }
        let value = match path.splitn(3, '/').collect::<Vec<_>>()[..] {
            ["agent", _, ..] => return self.of_agent(&path["agent/".len()..], query),
            ["catalog" | "health", "service" | "checks" | "connect", ""] => {
                return Err(ConsulResponse::text(400, "Missing service name"));
            }
            ["catalog", "datacenters"] => self.datacenters(),
            ["catalog", "nodes"] => query.select(self.nodes(query).map(|node| self.node_json(node)))?.into(),
            ["catalog", "node", name] => self.node_with_services(name, query, |list| keyed(list, "ID"))?,
            ["catalog", "node-services", name] => self.node_with_services(name, query, Value::from)?,
            ["catalog", "services"] => self.names_and_tags(query)?,
            ["catalog", "service", name] => {
                query.select(self.named(name, query).map(|one| self.flat_json(one)))?.into()
            }
            ["catalog", "connect", name] => {
                query.select(self.in_mesh(name, query).map(|one| self.flat_json(one)))?.into()
            }
            ["health", "service", name] => self.service_health(self.named(name, query), query)?,
            ["health", "connect", name] => self.service_health(self.in_mesh(name, query), query)?,
            ["connect", "intentions"] => self.read_intentions("", query)?,
            ["connect", "intentions", rest] => self.read_intentions(rest, query)?,
            ["config", intentions::ENTRY_KIND] => self.intention_entries(),
            ["config", intentions::ENTRY_KIND, name] => self.intention_entry(name)?,
            ["config", kind, ..] => return Err(ConsulResponse::text(400, intentions::other_entry(kind))),
            ["health", "checks", name] => {
                query.select(self.named(name, query).flat_map(shapes::checks))?.into()
            }
            ["health", "node", name] => self.node_checks(name, query)?,
            ["health", "state", wanted] => self.checks_in_state(wanted, query)?,
            ["status", "leader"] => json!(self.leader),
            ["status", "peers"] => json!(self.servers),
            _ => return Err(ConsulResponse::text(404, "")),
        };
        Ok(ConsulResponse::json(value))
    }

    fn visible(&self, service: &'a ServiceRegistration) -> Option<Instance<'a>> {
        Instance::of(self.state, service).filter(|_| (self.sees_namespace)(&service.namespace))
    }

    fn on_node(&self, node: &Node) -> impl Iterator<Item = Instance<'a>> {
        let state = self.state;
        let services = state.allocs_of_node(node.id).flat_map(move |alloc| state.services_of_alloc(alloc.id));
        services.filter_map(|service| self.visible(service))
    }
}

/// A list of objects as a map by one of their fields.
fn keyed(list: Vec<Value>, field: &str) -> Value {
    list.into_iter().map(|item| (item[field].as_str().unwrap_or_default().to_owned(), item)).collect()
}
