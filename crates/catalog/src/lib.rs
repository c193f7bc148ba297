//! Answers the reads of Consul's HTTP API from a snapshot of the state. It neither waits nor decides who may see what.
//! See `docs/internals/discovery.md`.

mod agent;
mod encoder;
mod for_callers;
mod implied_namespace;
mod instance;
pub mod intentions;
pub mod keys;
mod listed_tags;
mod lists;
mod query;
pub mod routes;
mod shapes;
mod short_names;
mod templates;

use model::{Node, ServiceRegistration};
use serde_json::{Value, json};
use state::State;

pub use encoder::Encoder;
use encoder::Items;
pub use for_callers::{Asker, Offered, has_last_resorts, mesh_instances_for};
pub use implied_namespace::implied_namespace;
pub use instance::{Instance, node_address};
pub use listed_tags::{TRAEFIK_PREFIX, listed_tags};
pub use query::Query;
pub use short_names::ShortNames;

/// A snapshot as one caller may see it.
pub struct Catalog<'a> {
    pub state: &'a State,
    /// The node whose agent was asked.
    pub local: Option<&'a Node>,
    /// The node of the task that asks. It gets no address that is local to another machine.
    pub caller: Option<&'a Node>,
    /// Whether the caller may see the services of a namespace.
    pub sees_namespace: &'a dyn Fn(&str) -> bool,
    /// Whether a service's name means only [one of those namespaces](implied_namespace).
    pub implies_namespace: bool,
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
    /// The [`Encoder`] has written the JSON.
    Json,
    Text(String),
}

impl ConsulResponse {
    pub fn text(status: u16, text: impl Into<String>) -> Self {
        ConsulResponse { status, body: Body::Text(text.into()) }
    }
}

impl<'a> Catalog<'a> {
    /// Answers a path below `/v1/`, other than `kv/`.
    ///
    /// # Errors
    /// An invalid request. A blocking query returns that answer at once.
    pub fn answer(
        &self,
        path: &str,
        query: &Query,
        encoder: Encoder<'_>,
    ) -> Result<ConsulResponse, ConsulResponse> {
        if query.datacenter().is_some_and(|wanted| !self.state.nodes().any(|node| node.datacenter == wanted))
        {
            return Err(ConsulResponse::text(500, "No path to datacenter"));
        }
        match path.splitn(3, '/').collect::<Vec<_>>()[..] {
            ["agent", "members"] if self.local.is_some() => {
                encoder.write(&Items::new(self.nodes(query).map(agent::member)))
            }
            ["agent", _, ..] => self.of_agent(&path["agent/".len()..], query, encoder),
            ["catalog" | "health", "service" | "checks" | "connect", ""] => {
                Err(ConsulResponse::text(400, "Missing service name"))
            }
            ["catalog", "datacenters"] => encoder.write(&self.datacenters()),
            ["catalog", "nodes"] => encoder.select(query, self.nodes(query).map(|node| self.node_json(node))),
            ["catalog", "node", name] => {
                encoder.write(&self.node_with_services(name, query, |list| keyed(list, "ID"))?)
            }
            ["catalog", "node-services", name] => {
                encoder.write(&self.node_with_services(name, query, Value::from)?)
            }
            ["catalog", "services"] => encoder.write(&self.names_and_tags(query)?),
            ["catalog", "service", name] => {
                encoder.select(query, self.named(name, query).map(|one| self.flat_json(one)))
            }
            ["catalog", "connect", name] => {
                encoder.select(query, self.in_mesh(name, query).map(|one| self.flat_json(one)))
            }
            ["health", "service", name] => {
                encoder.select(query, self.service_health(self.named(name, query), query))
            }
            ["health", "connect", name] => {
                encoder.select(query, self.service_health(self.in_mesh(name, query), query))
            }
            ["connect", "intentions"] => self.read_intentions("", query, encoder),
            ["connect", "intentions", rest] => self.read_intentions(rest, query, encoder),
            ["config", intentions::ENTRY_KIND] => encoder.write(&Items::new(self.intention_entries())),
            ["config", intentions::ENTRY_KIND, name] => encoder.write(&self.intention_entry(name)?),
            ["config", kind, ..] => Err(ConsulResponse::text(400, intentions::other_entry(kind))),
            ["health", "checks", name] => {
                encoder.select(query, self.named(name, query).flat_map(shapes::checks))
            }
            ["health", "node", name] => encoder.write(&self.node_checks(name, query)?),
            ["health", "state", wanted] => encoder.select(query, self.checks_in_state(wanted, query)),
            ["status", "leader"] => encoder.write(&json!(self.leader)),
            ["status", "peers"] => encoder.write(&json!(self.servers)),
            _ => Err(ConsulResponse::text(404, "")),
        }
    }

    fn visible(&self, service: &'a ServiceRegistration) -> Option<Instance<'a>> {
        let one = Instance::of(self.state, service).filter(|_| (self.sees_namespace)(&service.namespace))?;
        self.caller.is_none_or(|caller| one.is_reachable_from(self.state, caller)).then_some(one)
    }

    /// The one namespace whose instances a name means; `None` for all.
    fn namespace_of(&self, service: &str) -> Option<&'a str> {
        self.implies_namespace.then(|| implied_namespace(self.state, service, self.sees_namespace))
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
