//! The tabs of a job that list its deployments, allocations, evaluations, clients and services.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use maud::{Markup, html};
use model::Job;

use crate::part::table::{Key, Table};
use crate::part::text::{alloc_link, card, link, node_link};
use crate::part::{self, deployment, form};
use crate::{Context, Interrupt, Need, url};

pub(crate) fn deployments(cx: &Context, job: &Job) -> Markup {
    let mut all: Vec<_> = cx.state.deployments_of_job(&job.key()).collect();
    all.sort_by_key(|one| Reverse(one.create_index));
    let table = Table::new("deployments", &all, |one| one.id.text())
        .column("ID", |one| html! { span.id { (one.id.short()) } })
        .status(|one| one.status.as_str())
        .number("Version", |one| one.job_version as i64)
        .text("Description", |one| &one.status_description)
        .minor()
        .time("Started", |one| one.create_time_ns)
        .minor();
    html! {
        @if let Some(newest) = all.first() { (deployment::progress(cx, newest)) }
        (card("Deployments", table.render(cx)))
    }
}

pub(crate) fn allocations(cx: &Context, job: &Job) -> Markup {
    let (key, found) = (job.key(), cx.url.search());
    let [has_status, in_group] = ["status", "taskGroup"].map(|name| cx.url.selection(name));
    let allocs = cx.state.allocs_of_job(&key).filter(|alloc| {
        has_status(alloc.client_status.as_str())
            && in_group(&alloc.task_group)
            && (found(&alloc.name) || found(&alloc.node_name) || found(&alloc.id.text()))
    });
    let groups: Vec<_> = job.task_groups.iter().map(|group| group.name.as_str()).collect();
    let selections: [(&str, &str, &[&str]); 2] = [
        ("Status", "status", &["running", "pending", "complete", "failed", "lost", "unknown"]),
        ("Task group", "taskGroup", &groups),
    ];
    html! {
        (form::filters(cx, "Search allocations", &selections, html! {}))
        (card("Allocations", part::allocations::table(cx, allocs)))
    }
}

pub(crate) fn evaluations(cx: &Context, job: &Job) -> Markup {
    let mut evals: Vec<_> = cx.state.evals_of_job(&job.key()).collect();
    evals.sort_by_key(|eval| Reverse(eval.create_index));
    card("Evaluations", super::evaluations::table(cx, &evals))
}

pub(crate) fn clients(cx: &Context, job: &Job) -> Result<Markup, Interrupt> {
    cx.require(Need::NodeRead)?;
    let ids: BTreeSet<_> =
        crate::health::current_allocs(cx.state, job).iter().map(|alloc| alloc.node_id).collect();
    let nodes: Vec<_> = ids.into_iter().filter_map(|id| cx.state.node(id)).collect();
    Ok(card("Clients", super::clients::table(cx, "clients", &nodes).render(cx)))
}

pub(crate) fn services(cx: &Context, job: &Job, name: Option<&str>) -> Markup {
    let key = job.key();
    let all = cx.state.allocs_of_job(&key).flat_map(|alloc| cx.state.services_of_alloc(alloc.id));
    let services: Vec<_> = all.filter(|one| name.is_none_or(|name| one.service_name == name)).collect();
    let table = Table::new("registered services", &services, |one| one.id.clone())
        .column("Name", |one| {
            link(
                &one.service_name,
                &format!("{}/services/{}", url::job(&key), url::encode(&one.service_name)),
            )
        })
        .by(|one| Key::Text(&one.service_name))
        .column("Address", |one| html! { code { (one.address) ":" (one.port) } })
        .column("Allocation", |one| alloc_link(one.alloc_id))
        .column("Client", |one| node_link(cx, one.node_id))
        .minor()
        .column("Tags", |one| html! { @for tag in &one.tags { span.tag { (tag) } " " } })
        .minor();
    card(name.unwrap_or("Services"), table.ordered_by("Name").render(cx))
}
