//! The list of jobs: first what needs attention and why, then the others.

use acl::Capability::{ListJobs, RegisterJob, SubmitJob};
use maud::{Markup, html};
use model::Job;

use crate::health::{Entry, Health, reason};
use crate::part::form;
use crate::part::mark::{Counts, mark};
use crate::part::table::{Key, Table};
use crate::part::text::{card, counted, job_link, node_link};
use crate::{Context, Interrupt, Need, Page};

/// A job in a list. Without `read-job` the viewer learns only what `/v1/jobs` tells, and no health.
pub(crate) struct Row<'a> {
    pub(crate) job: &'a Job,
    pub(crate) health: Option<Health>,
}

impl Row<'_> {
    fn word(&self) -> &'static str {
        self.health.map_or_else(|| self.job.reported_status().as_str(), Health::word)
    }
}

pub(crate) fn page(cx: &Context) -> Result<Page, Interrupt> {
    cx.require_a_namespace()?;
    let (entries, namespaces) = (cx.overview.at(cx.state), cx.namespaces());
    let (rows, error) =
        select(cx, &entries).map_or_else(|error| (Vec::new(), Some(error)), |rows| (rows, None));
    let total = rows.len();
    let (troubled, others): (Vec<_>, Vec<_>) =
        rows.into_iter().partition(|row| row.health.is_some_and(Health::needs_attention));
    let selections: [(&str, &str, &[&str]); 3] = [
        ("Namespace", "namespace", &namespaces),
        ("Status", "status", &["running", "pending", "dead", "failed", "not placed", "complete", "stopped"]),
        ("Type", "type", &["service", "batch", "system", "sysbatch", "periodic", "parameterized"]),
    ];
    let filter = cx.url.param("filter");
    let expression = html! {
        input.minor[filter.is_empty()] name="filter" value=(filter) aria-label="Filter expression"
            placeholder="Expression, such as Priority == 50";
    };
    let body = html! {
        (unreachable_clients(cx))
        (form::filters(cx, "Search jobs", &selections, expression))
        @if let Some(error) = error {
            p.notice.failed role="alert" { "The filter expression is invalid: " (error) }
        }
        @if !troubled.is_empty() { (card("Needs attention", attention(cx, &troubled))) }
        @if troubled.is_empty() { (card("All jobs", table(cx, &others))) }
        @else if !others.is_empty() { (card("Other jobs", table(cx, &others))) }
    };
    let may_run = namespaces.iter().any(|namespace| cx.may(namespace, &[SubmitJob, RegisterJob]));
    let summary = html! {
        (counted(total, "job"))
        @match troubled.len() { 0 => {}, 1 => ", 1 needs attention", many => { ", " (many) " need attention" } }
    };
    let run = html! { @if may_run { a.button.primary href="/ui/jobs/run" { "Run job" } } };
    Ok(Page::new("Jobs").state(summary).actions(run).body(body))
}

/// The jobs that the viewer may list and the URL selects.
fn select<'a>(cx: &Context, entries: &'a [Entry]) -> Result<Vec<Row<'a>>, String> {
    let [in_namespace, has_status, has_type] =
        ["namespace", "status", "type"].map(|name| cx.url.selection(name));
    let [searched, filtered, by_status, by_type] =
        ["search", "filter", "status", "type"].map(|name| !cx.url.param(name).is_empty());
    let found = cx.url.search();
    let (mut rows, mut rest) = (Vec::new(), entries);
    while let Some(first) = rest.first() {
        let namespace = first.key.namespace();
        let (own, later) = rest.split_at(rest.partition_point(|entry| entry.key.namespace() == namespace));
        rest = later;
        let reads = cx.reads_jobs(namespace);
        // An expression can test any field of a job, so it needs the right to read them all.
        if !in_namespace(namespace) || !(reads || (!filtered && cx.may(namespace, &[ListJobs]))) {
            continue;
        }
        for Entry { key, job, health, is_child } in own {
            let row = Row { job, health: reads.then_some(*health) };
            if (!is_child || searched || row.health.is_some_and(Health::needs_attention))
                && (!searched || found(key.id()) || found(&job.name))
                && (!by_status || has_status(row.word()) || has_status(job.reported_status().as_str()))
                && (!by_type || has_type(kind(job)) || has_type(job.kind.as_str()))
                && (!filtered || (cx.job_filter)(job)?)
            {
                rows.push(row);
            }
        }
    }
    Ok(rows)
}

fn unreachable_clients(cx: &Context) -> Markup {
    let reads_nodes = cx.rights.allows(Need::NodeRead);
    let nodes: Vec<_> = cx.state.nodes().filter(|node| reads_nodes && node.is_unreachable()).collect();
    html! {
        @if let Some(node) = nodes.first() {
            p #unreachable .notice.failed {
                "Client " (node_link(cx, node.id))
                @if nodes.len() == 1 { " is " (node.status.as_str()) "." }
                @else { " and " a href="/ui/clients" { (nodes.len() - 1) " more" } " are down or disconnected." }
            }
        }
    }
}

fn attention(cx: &Context, rows: &[Row]) -> Markup {
    let why = |row: &Row| row.health.and_then(|health| reason::of_job(cx.state, row.job, health));
    let table = begin("problems", rows).column("Reason", move |row| html! { (why(row).unwrap_or_default()) });
    let table = table.column("Allocations", |row| allocations(cx, row)).minor();
    html! { div.attention { (table.ordered_by("Status").short().render(cx)) } }
}

pub(crate) fn table(cx: &Context, rows: &[Row]) -> Markup {
    let running = |row: &Row| {
        cx.state
            .job_summary(&row.job.key())
            .map_or(0, |summary| summary.groups.values().map(|group| group.running).sum())
    };
    begin("jobs", rows)
        .text("Type", |row| kind(row.job))
        .minor()
        .text("Node pool", |row| &row.job.node_pool)
        .minor()
        .time("Submitted", |row| row.job.submit_time_ns)
        .minor()
        .column("Allocations", |row| allocations(cx, row))
        .by(move |row| Key::Number(running(row)))
        .render(cx)
}

fn begin<'a, 'b>(name: &'static str, rows: &'a [Row<'b>]) -> Table<'a, Row<'b>> {
    Table::new(name, rows, |row| row.job.key().to_string())
        .column("Name", |Row { job, .. }| {
            html! {
                (job_link(&job.key())) @if job.name != job.id && job.parent_id.is_empty() {
                    " " span.quiet { (job.name) }
                }
            }
        })
        .by(|row| Key::Text(&row.job.id))
        .column("Status", |row| mark(row.word()))
        .by(|row| row.health.map_or_else(|| Key::Text(row.word()), |health| Key::Number(health as i64)))
}

fn allocations(cx: &Context, row: &Row) -> Markup {
    if row.job.launches_children() {
        let children =
            cx.state.job_summary(&row.job.key()).map(|summary| summary.children).unwrap_or_default();
        return html! { span.quiet { (counted(children.pending + children.running + children.dead, "run")) } };
    }
    html! { @if row.health.is_some() { (Counts::of(cx.state, row.job, None).strip()) } }
}

pub(crate) fn kind(job: &Job) -> &str {
    match job.launches_children() {
        true if job.parameterized_job.is_some() && !job.dispatched => "parameterized",
        true => "periodic",
        false => job.kind.as_str(),
    }
}
