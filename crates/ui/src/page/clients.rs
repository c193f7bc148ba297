//! The list of clients, with those that take no work first.

use std::collections::BTreeSet;
use std::sync::Arc;

use maud::html;
use model::Node;

use crate::part::form;
use crate::part::mark::node_state;
use crate::part::table::{Key, Table};
use crate::part::text::{card, counted, node_link};
use crate::part::usage::{Load, gauge};
use crate::{Context, Interrupt, Need, Page};

pub(crate) fn page(cx: &Context) -> Result<Page, Interrupt> {
    cx.require(Need::NodeRead)?;
    let [in_state, in_datacenter, in_pool, in_class] =
        ["state", "dc", "nodePool", "class"].map(|name| cx.url.selection(name));
    let found = cx.url.search();
    let by_id: BTreeSet<_> = cx.nodes_by_prefix(cx.url.param("search")).map(|node| node.id).collect();
    let (mut datacenters, mut pools, mut ready, mut others) =
        (BTreeSet::new(), BTreeSet::new(), Vec::new(), Vec::new());
    for node in cx.state.nodes() {
        datacenters.insert(node.datacenter.as_str());
        pools.insert(node.node_pool.as_str());
        if in_state(node_state(node))
            && in_datacenter(&node.datacenter)
            && in_pool(&node.node_pool)
            && in_class(&node.node_class)
            && (found(&node.name) || by_id.contains(&node.id))
        {
            if node.ready() { ready.push(node) } else { others.push(node) }
        }
    }
    let selections: [(&str, &str, &[&str]); 3] = [
        ("State", "state", &["ready", "ineligible", "draining", "down", "disconnected", "initializing"]),
        ("Datacenter", "dc", &Vec::from_iter(datacenters)),
        ("Node pool", "nodePool", &Vec::from_iter(pools)),
    ];
    let body = html! {
        (form::filters(cx, "Search clients", &selections, html! {}))
        @if !others.is_empty() { (card("Needs attention", table(cx, "problems", &others).short().render(cx))) }
        (card("Ready clients", table(cx, "clients", &ready).render(cx)))
    };
    let summary = html! { (counted(ready.len() + others.len(), "client")) ", " (ready.len()) " ready" };
    Ok(Page::new("Clients").state(summary).body(body))
}

pub(crate) fn table<'a>(
    cx: &'a Context,
    name: &'static str,
    nodes: &'a [&'a Arc<Node>],
) -> Table<'a, &'a Arc<Node>> {
    let load = |node: &Node| Load::of(cx.state, node);
    Table::new(name, nodes, |node| node.id.text())
        .column("Name", |node| node_link(cx, node.id))
        .by(|node| Key::Text(&node.name))
        .column("ID", |node| html! { span.id { (node.id.short()) } })
        .minor()
        .status(|node| node_state(node))
        .text("Datacenter", |node| &node.datacenter)
        .minor()
        .text("Node pool", |node| &node.node_pool)
        .minor()
        .number("Allocations", move |node| load(node).allocs.into())
        .column("CPU allocated", move |node| gauge(load(node).cpu_percent()))
        .by(move |node| Key::Number(load(node).cpu_percent()))
        .minor()
        .column("Memory allocated", move |node| gauge(load(node).memory_percent()))
        .by(move |node| Key::Number(load(node).memory_percent()))
        .minor()
        .ordered_by("Name")
}
