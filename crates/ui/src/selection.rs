//! The nodes and allocations that a URL's parameters select. The parameters are those of Nomad's interface.

use std::sync::Arc;

use model::{Allocation, ClientStatus, Node};

use crate::Context;
use crate::context::id_range;
use crate::overview::NodeRow;

/// Parameters that leave out nodes when they are `false`.
pub(crate) const NODE_SWITCHES: [&str; 8] = [
    "state_initializing",
    "state_ready",
    "state_down",
    "state_disconnected",
    "eligibility_eligible",
    "eligibility_ineligible",
    "drain_status_draining",
    "drain_status_not_draining",
];

/// A parameter, and whether an item has a value that the given test accepts.
type Criterion<T> = (&'static str, fn(&T, &dyn Fn(&str) -> bool) -> bool);

const OF_NODES: [Criterion<NodeRow>; 6] = [
    ("state", |row, selected| selected(row.state)),
    ("dc", |row, selected| selected(&row.datacenter)),
    ("nodePool", |row, selected| selected(&row.pool)),
    ("class", |row, selected| selected(&row.class)),
    ("version", |row, selected| selected(&row.version)),
    ("volume", |row, selected| row.has_volumes && row.node.host_volumes.keys().any(|name| selected(name))),
];
const OF_ALLOCS: [Criterion<Arc<Allocation>>; 7] = [
    ("status", |alloc, selected| selected(alloc.client_status.as_str())),
    ("taskGroup", |alloc, selected| selected(&alloc.task_group)),
    ("job", |alloc, selected| selected(&alloc.job_id)),
    ("client", |alloc, selected| selected(&alloc.node_id.short())),
    ("version", |alloc, selected| selected(&alloc.job_version.to_string())),
    ("preemptions", |alloc, selected| !selected("true") || !alloc.preempted_by.is_nil()),
    ("scheduling", |alloc, selected| {
        scheduling(alloc).into_iter().any(|(word, holds)| holds && selected(word))
    }),
];

/// The selected nodes, by id.
pub(crate) fn nodes<'a>(cx: &Context<'a>) -> Vec<&'a NodeRow> {
    let mut rows: Vec<_> = cx.node_rows().collect();
    narrow(cx, &mut rows, &OF_NODES);
    for switch in NODE_SWITCHES.into_iter().filter(|switch| cx.url.param(switch) == "false") {
        let (subject, value) = switch.split_once('_').unwrap_or_default();
        rows.retain(|row| switched_value(&row.node, subject) != value);
    }
    let wanted = cx.url.searched();
    if !wanted.is_empty() {
        let ids = id_range(&wanted);
        rows.retain(|row| {
            row.searched.contains(&wanted) || ids.as_ref().is_some_and(|ids| ids.contains(&row.id.0))
        });
    }
    rows
}

/// The selected ones of these allocations.
pub(crate) fn allocs<'a>(cx: &Context, mut allocs: Vec<&'a Arc<Allocation>>) -> Vec<&'a Arc<Allocation>> {
    narrow(cx, &mut allocs, &OF_ALLOCS);
    if cx.url.has("search") {
        let (found, ids) = (cx.url.search(), id_range(&cx.url.searched()));
        allocs.retain(|alloc| {
            found(&alloc.name)
                || found(&alloc.node_name)
                || ids.as_ref().is_some_and(|ids| ids.contains(&alloc.id.0))
        });
    }
    allocs
}

fn narrow<T>(cx: &Context, items: &mut Vec<&T>, criteria: &[Criterion<T>]) {
    for (name, passes) in criteria.iter().filter(|(name, _)| cx.url.has(name)) {
        let selected = cx.url.selection(name);
        items.retain(|item| passes(item, &selected));
    }
}

fn switched_value(node: &Node, subject: &str) -> &'static str {
    match subject {
        "state" => node.status.as_str(),
        "eligibility" => node.eligibility.as_str(),
        _ if node.drain.is_some() => "status_draining",
        _ => "status_not_draining",
    }
}

fn scheduling(alloc: &Allocation) -> [(&'static str, bool); 4] {
    let has_failed = matches!(alloc.client_status, ClientStatus::Failed | ClientStatus::Lost);
    let is_replaced = !alloc.next_allocation.is_nil();
    [
        ("has-been-rescheduled", has_failed && is_replaced),
        ("will-not-reschedule", has_failed && !is_replaced && alloc.follow_up_eval.is_nil()),
        ("has-been-restarted", alloc.task_states.values().any(|task| task.restarts > 0)),
        ("will-not-restart", has_failed),
    ]
}
