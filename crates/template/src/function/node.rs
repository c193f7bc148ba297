//! Consul's nodes and datacenters. Without a real Consul the servers answer in its form, for the whole region.

use serde_json::Value as Json;
use sorting::{Inserted, SliceOrder};

use super::Kind::{Bool, Text};
use super::consul::{items, tags, text};
use super::dependency::received;
use super::{Function, Outcome, RenderContext, string, variadic};
use crate::remote::{ConsulRead, Remote};
use crate::source::{NodeQuery, Query};
use crate::value::{MapKind, Value};

pub(super) const TABLE: &[Function] = &[
    variadic("datacenters", &[], Bool, datacenters),
    variadic("node", &[], Text, node),
    variadic("nodes", &[], Text, nodes),
];

/// The argument `name@datacenter~near`. Each part may be missing, and is empty then.
struct Selection {
    name: String,
    datacenter: String,
    near: String,
    /// The request as consul-template names it, such as `catalog.nodes(@dc1)`.
    label: String,
}

impl Selection {
    /// `takes` says whether the function has a name and a `near`.
    fn read(kind: &str, given: &[Value], takes: [bool; 2]) -> Result<Selection, String> {
        let written: String = (0..given.len()).map(|at| string(given, at)).collect();
        if written.contains('?') {
            return Err(format!("{kind}: {}", super::refused::NO_SCOPES));
        }
        let (rest, near) = written.split_once('~').unwrap_or((&written, ""));
        let (name, datacenter) = rest.split_once('@').unwrap_or((rest, ""));
        let is_word =
            |part: &&str| part.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte));
        let is_taken = (takes[0] || name.is_empty()) && (takes[1] || near.is_empty());
        if !is_taken || ![name, datacenter, near].iter().all(is_word) {
            return Err(format!("{kind}: invalid format: {}", gotext::quote(&written)));
        }
        let label = if written.is_empty() { kind.to_owned() } else { format!("{kind}({written})") };
        Ok(Selection {
            name: name.to_owned(),
            datacenter: datacenter.to_owned(),
            near: near.to_owned(),
            label,
        })
    }

    fn of_consul(&self, route: &'static str) -> ConsulRead {
        let (name, datacenter, near) = (self.name.clone(), self.datacenter.clone(), self.near.clone());
        ConsulRead { route, name, datacenter, near, ..ConsulRead::default() }
    }

    fn has(&self, node: &Json) -> bool {
        self.datacenter.is_empty() || node["Datacenter"] == self.datacenter
    }
}

impl RenderContext<'_> {
    /// Asks Consul or the servers. `None` while the template has to wait, for which the task's event has `label`.
    pub(super) fn catalog(
        &mut self,
        label: &str,
        read: ConsulRead,
        query: NodeQuery,
    ) -> Result<Option<Json>, String> {
        let answer = match self.backends().consul {
            true => self.fetch(Remote::Consul(read))?.map(Ok),
            false => self.ask_servers(query),
        };
        Ok(self.or_wait(label, answer))
    }

    pub(super) fn ask_servers(&mut self, query: NodeQuery) -> Option<Result<Json, String>> {
        self.ask(Query::Nodes(query.clone())).and_then(|()| self.source?.nodes(&query))
    }

    /// Makes the template wait unless there is a result.
    pub(super) fn or_wait(&mut self, label: &str, answer: Option<Result<Json, String>>) -> Option<Json> {
        match answer {
            Some(Ok(answer)) => return received(answer),
            // A policy or an upgrade ends the refusal, so the task waits instead of failing.
            Some(Err(why)) => self.miss(format!("{label} ({why})")),
            None => self.miss(label.to_owned()),
        }
        None
    }
}

/// With `true`, those that do not answer are left out.
fn datacenters(given: &[Value], context: &mut RenderContext<'_>) -> Outcome {
    if given.len() > 1 {
        return Err(format!(
            "datacenters: wrong number of arguments, expected 0 or 1, but got {}",
            given.len()
        ));
    }
    let only_reachable = given.first().is_some_and(Value::truth);
    let read = ConsulRead { route: ConsulRead::DATACENTERS, only_reachable, ..ConsulRead::default() };
    let answer = context.catalog("catalog.datacenters", read, NodeQuery::Datacenters)?;
    Ok(Value::texts(tags(&answer.unwrap_or_default())))
}

fn nodes(given: &[Value], context: &mut RenderContext<'_>) -> Outcome {
    let wanted = Selection::read("catalog.nodes", given, [false, true])?;
    let answer = context
        .catalog(&wanted.label, wanted.of_consul("catalog/nodes"), NodeQuery::All)?
        .unwrap_or_default();
    let mut found = Vec::from_iter(items(&answer).filter(|node| wanted.has(node)));
    if !context.backends().consul {
        // Drover measures no distances, so only the node itself is near.
        let own =
            (wanted.near == "_agent").then(|| context.source?.environment("node.unique.name")).flatten();
        found.order_by_key(|node| node["Node"] != *own.as_ref().unwrap_or(&wanted.near));
    } else if wanted.near.is_empty() {
        found.order_by_key(|node| (node["Node"].as_str(), node["Address"].as_str()));
    }
    Ok(Value::list(found.into_iter().map(node_record).collect()))
}

/// Without a name, the node on which the task runs.
fn node(given: &[Value], context: &mut RenderContext<'_>) -> Outcome {
    let mut wanted = Selection::read("catalog.node", given, [true, false])?;
    let query = NodeQuery::One(wanted.name.clone());
    if wanted.name.is_empty() && context.backends().consul {
        let own = ConsulRead { route: ConsulRead::OWN_NAME, ..ConsulRead::default() };
        let Some(name) = context.catalog(&wanted.label, own, query.clone())? else { return Ok(Value::Null) };
        wanted.name = text(&name);
    }
    let Some(answer) = context.catalog(&wanted.label, wanted.of_consul("catalog/node/"), query)? else {
        return Ok(Value::Null);
    };
    // As in consul-template, a node that does not exist is a record without a `Node`.
    let found = Some(&answer).filter(|found| found["Node"].is_object() && wanted.has(&found["Node"]));
    let mut services = Vec::from_iter(
        found.iter().filter_map(|found| found["Services"].as_object()).flat_map(|all| all.values()),
    );
    services.order_by_key(|service| (service["Service"].as_str(), service["ID"].as_str()));
    let fields = vec![
        ("Node", found.map_or(Value::Null, |found| node_record(&found["Node"]))),
        ("Services", Value::list(services.into_iter().map(service_record).collect())),
    ];
    Ok(Value::record("*dependency.CatalogNode", fields))
}

fn node_record(node: &Json) -> Value {
    let mut fields =
        Vec::from(["ID", "Node", "Address", "Datacenter"].map(|name| (name, Value::text(text(&node[name])))));
    fields.extend(["TaggedAddresses", "Meta"].map(|name| (name, texts(&node[name]))));
    Value::record("*dependency.Node", fields)
}

fn service_record(service: &Json) -> Value {
    let fields = vec![
        ("ID", Value::text(text(&service["ID"]))),
        ("Service", Value::text(text(&service["Service"]))),
        ("Tags", Value::texts(tags(&service["Tags"]))),
        ("Meta", texts(&service["Meta"])),
        ("Port", Value::Int(service["Port"].as_i64().unwrap_or(0))),
        ("Address", Value::text(text(&service["Address"]))),
        ("EnableTagOverride", Value::Bool(service["EnableTagOverride"] == true)),
    ];
    Value::record("*dependency.CatalogNodeService", fields)
}

fn texts(map: &Json) -> Value {
    let entries = map.as_object().into_iter().flatten();
    Value::map(entries.map(|(key, value)| (key.clone(), Value::text(text(value)))).inserted(), MapKind::Texts)
}
