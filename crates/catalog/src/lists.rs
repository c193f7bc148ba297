//! The reads below `catalog/` and `health/`.

use std::collections::{BTreeMap, BTreeSet};

use model::Node;
use model::service_registration::Health;
use serde_json::{Value, json};
use sorting::{Inserted, SliceOrder};

use crate::{Catalog, ConsulResponse, Instance, Query, shapes};

impl<'a> Catalog<'a> {
    /// The answer of `catalog/datacenters`.
    pub fn datacenters(&self) -> Value {
        let nodes = self.state.nodes().map(|node| &**node).filter(|_| self.sees_nodes).chain(self.local);
        json!(nodes.map(|node| &node.datacenter).inserted::<BTreeSet<_>>())
    }

    /// Consul has one node of each name, so a node that is down gives way to its successor.
    pub(crate) fn nodes(&self, query: &Query) -> impl Iterator<Item = &'a Node> + use<'a> {
        let all = self.state.nodes().map(|node| &**node);
        let mut nodes: Vec<_> = all.filter(|node| self.sees_nodes && self.selects(node, query)).collect();
        nodes.order_by_key(|node| (&node.name, node.is_unreachable()));
        nodes.dedup_by(|later, first| later.name == first.name && later.is_unreachable());
        nodes.into_iter()
    }

    /// The instances of a service that have all wanted tags, by node and id. Those of the `near` node come first.
    pub(crate) fn named(&self, name: &str, query: &Query) -> impl Iterator<Item = Instance<'a>> + use<'a> {
        let only = self.namespace_of(name);
        let all = self.state.services_everywhere(name);
        self.chosen(all.filter(|one| only.is_none_or(|only| only == one.namespace)).collect(), query)
    }

    /// The same for the sidecars and native instances that take its calls.
    pub(crate) fn in_mesh(&self, name: &str, query: &Query) -> impl Iterator<Item = Instance<'a>> + use<'a> {
        self.chosen(self.state.mesh_instances(name), query)
    }

    fn chosen(
        &self,
        all: Vec<&'a std::sync::Arc<model::ServiceRegistration>>,
        query: &Query,
    ) -> impl Iterator<Item = Instance<'a>> + use<'a> {
        let tagged = |one: &Instance<'_>| {
            query.all("tag").all(|wanted| one.service.tags.iter().any(|tag| tag.eq_ignore_ascii_case(wanted)))
        };
        let visible = all.into_iter().filter_map(|service| self.visible(service));
        let mut found: Vec<_> = visible.filter(|one| tagged(one) && self.selects(one.node, query)).collect();
        let near = match query.get("near") {
            Some("_agent") => self.local.map(|node| node.name.as_str()),
            name => name,
        };
        found.order_by_key(|one| (near != Some(&one.node.name), &one.node.name, &one.service.id));
        found.into_iter()
    }

    pub(crate) fn names_and_tags(
        &self,
        query: &Query,
    ) -> Result<BTreeMap<&'a str, Vec<&'a str>>, ConsulResponse> {
        let mut names: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        let (mut seen, mut namespaces) = (BTreeSet::new(), BTreeMap::new());
        for one in self.instances(query) {
            if query.filter.is_none() || query.admits(&self.flat_json(one))? {
                let name = one.service.service_name.as_str();
                let only = *namespaces.entry(name).or_insert_with(|| self.namespace_of(name));
                let is_meant = only.is_none_or(|only| only == one.service.namespace);
                let new = crate::listed_tags(self.state, one.service)
                    .filter(|tag| is_meant && seen.insert((name, *tag)));
                names.entry(name).or_default().extend(new);
            }
        }
        Ok(names)
    }

    pub(crate) fn service_health(
        &self,
        all: impl Iterator<Item = Instance<'a>>,
        query: &Query,
    ) -> impl Iterator<Item = Value> {
        let wanted = all.filter(|one| !query.passing || one.health() == Health::Passing);
        wanted.map(|one| {
            let checks: Value =
                std::iter::once(shapes::node_check(one.node)).chain(shapes::checks(one)).collect();
            json!({"Node": self.node_json(one.node), "Service": shapes::service(one), "Checks": checks})
        })
    }

    pub(crate) fn node_with_services(
        &self,
        name: &str,
        query: &Query,
        list: fn(Vec<Value>) -> Value,
    ) -> Result<Value, ConsulResponse> {
        let Some(node) = self.node_named(name, query) else { return Ok(Value::Null) };
        let services = query.select(self.on_node(node).map(shapes::service))?;
        Ok(json!({"Node": self.node_json(node), "Services": list(services)}))
    }

    pub(crate) fn node_checks(&self, name: &str, query: &Query) -> Result<Value, ConsulResponse> {
        let Some(node) = self.node_named(name, query) else { return Ok(json!([])) };
        query
            .select(self.on_node(node).flat_map(shapes::checks).chain([shapes::node_check(node)]))
            .map(Value::from)
    }

    pub(crate) fn checks_in_state(&self, wanted: &str, query: &Query) -> impl Iterator<Item = Value> {
        let nodes = self.nodes(query).chain(self.instances(query).map(|one| one.node));
        let nodes: BTreeMap<_, _> = nodes.map(|node| (node.id, node)).inserted();
        let all =
            self.instances(query).flat_map(shapes::checks).chain(nodes.into_values().map(shapes::node_check));
        all.filter(move |check| wanted == "any" || check["Status"] == wanted)
    }

    fn instances(&self, query: &Query) -> impl Iterator<Item = Instance<'a>> {
        self.state
            .services()
            .filter_map(|service| self.visible(service))
            .filter(|one| self.selects(one.node, query))
    }

    fn node_named(&self, name: &str, query: &Query) -> Option<&'a Node> {
        self.nodes(query).find(|node| node.name.eq_ignore_ascii_case(name) || node.id.text() == name)
    }

    /// Applies `dc` and `node-meta`.
    fn selects(&self, node: &Node, query: &Query) -> bool {
        let mut pairs = query.all("node-meta").map(|pair| pair.split_once(':').unwrap_or((pair, "")));
        query.datacenter().is_none_or(|wanted| node.datacenter == wanted)
            && pairs.all(|(key, wanted)| self.node_meta(node).get(key).is_some_and(|value| value == wanted))
    }
}
