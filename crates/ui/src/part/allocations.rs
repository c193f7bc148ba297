//! The table of allocations.

use std::cmp::Reverse;
use std::sync::Arc;

use maud::{Markup, html};
use model::Allocation;

use super::mark::mark;
use super::table::{Key, Table};
use super::text::{alloc_link, job_link, link, node_link};
use crate::health::is_restarting;
use crate::{Context, Need};

pub(crate) fn state(alloc: &Allocation) -> &'static str {
    if is_restarting(alloc) { "restarting" } else { alloc.client_status.as_str() }
}

/// The name of an allocation's node, which is part of the allocation and needs no right to read nodes.
pub(crate) fn client(cx: &Context, alloc: &Allocation) -> Markup {
    if cx.rights.allows(Need::NodeRead) {
        node_link(cx, alloc.node_id)
    } else {
        html! { (alloc.node_name) }
    }
}

/// Lists those that the viewer may see: the living first, then the newest.
pub(crate) fn table<'a>(cx: &Context, allocs: impl Iterator<Item = &'a Arc<Allocation>>) -> Markup {
    render(cx, allocs.filter(|alloc| cx.reads_jobs(&alloc.namespace)).collect())
}

fn render(cx: &Context, mut allocs: Vec<&Arc<Allocation>>) -> Markup {
    allocs.sort_by_cached_key(|alloc| (alloc.terminal(), Reverse(alloc.create_index), alloc.index()));
    let mut table = Table::new("allocations", &allocs, |alloc| alloc.id.text())
        .column("ID", |alloc| alloc_link(alloc.id))
        .by(|alloc| Key::Number((alloc.id.0.as_u64_pair().0 >> 1) as i64));
    let of_one_job = cx.url.segments().first() == Some(&"jobs");
    if !of_one_job {
        table = table.column("Job", |alloc| job_link(&alloc.job_key())).by(|alloc| Key::Text(&alloc.job_id));
    }
    table = table.text("Task group", |alloc| &alloc.task_group).minor();
    table = table.column("Status", |alloc| status(alloc)).by(|alloc| Key::Text(state(alloc)));
    table = table.number("Version", |alloc| alloc.job_version as i64).minor();
    table = table.column("Client", |alloc| client(cx, alloc)).by(|alloc| Key::Text(&alloc.node_name)).minor();
    table = table.time("Created", |alloc| alloc.create_time_ns).minor();
    table
        .column("Output", |alloc| link("View logs", &format!("/ui/allocations/{}/logs", alloc.id)))
        .minor()
        .render(cx)
}

fn status(alloc: &Allocation) -> Markup {
    let health = alloc.deployment_status.filter(|_| !alloc.terminal()).unwrap_or_default();
    html! {
        (mark(state(alloc)))
        @if health.canary { " " span.tag { "canary" } }
        @if health.healthy == Some(false) { " " span.tag { "unhealthy" } }
    }
}
