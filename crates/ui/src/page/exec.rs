//! The choice of a running task, and the terminal in it (`assets/terminal.js`).

use acl::Capability::AllocExec;
use maud::{Html, html};
use model::shell::drover;
use model::{Allocation, Job};

use super::allocation::{task_state, tasks};
use crate::part::form;
use crate::part::table::Table;
use crate::part::text::{Command, alloc_link, card, link};
use crate::{Context, Interrupt, Need, Page, selection, url};

/// The most tasks to choose from. A search by client or allocation reaches the others.
const LISTED_MAX: usize = 1_000;

/// `chosen` is the group and the task, as far as the URL names them.
pub(crate) fn page(cx: &Context, job: &Job, chosen: &[&str]) -> Result<Page, Interrupt> {
    cx.require(Need::In(&job.namespace, &[AllocExec]))?;
    let key = job.key();
    let prefix = cx.url.param("allocation");
    let mut allocs = selection::allocs(cx, cx.allocs_of(job).all.iter().collect());
    allocs.retain(|alloc| prefix.is_empty() || alloc.id.text().starts_with(prefix));
    let running = allocs.into_iter().flat_map(|alloc| tasks(alloc).map(move |task| (alloc, task))).filter(
        |(alloc, task)| {
            task_state(alloc, task) == "running" && [alloc.task_group.as_str(), task].starts_with(chosen)
        },
    );
    let running: Vec<_> = running.take(LISTED_MAX).collect();
    let page = super::job::page_below(&key, "Exec").without_updates();
    if let Some((alloc, task)) = running.first().filter(|_| chosen.len() == 2 || running.len() == 1) {
        let place = html! { "Task " (task) " of " (alloc_link(alloc.id)) " on " (alloc.node_name) };
        return Ok(page.state(place).body(terminal(cx, alloc, task)));
    }
    let table = Table::new("running tasks", &running, |(alloc, task)| format!("{}{task}", alloc.id))
        .column("Task", |(alloc, task)| link(task, &url::exec(alloc, task)))
        .text("Allocation", |(alloc, _)| &alloc.name)
        .text("Client", |(alloc, _)| &alloc.node_name);
    Ok(page.body(html! {
        (form::filters(cx, "Search allocations", &[], html! {}))
        @if running.len() == LISTED_MAX { p.quiet { "These are the newest " (LISTED_MAX) " tasks. Search for others." } }
        (card("Choose a task", table.ordered_by("Allocation").render(cx)))
    }))
}

fn terminal(cx: &Context, alloc: &Allocation, task: &str) -> Html {
    let command = Command(
        drover("alloc exec")
            .namespace(&alloc.namespace)
            .flag("-task", task)
            .argument(alloc.id.short())
            .argument("/bin/sh"),
    )
    .line(cx);
    html! {
        section.card data-script="terminal" data-allocation=(alloc.id) data-task=(task) {
            form.tools {
                input name="command" value="/bin/sh" aria-label="Command" required autocapitalize="off";
                button title=(command) { "Connect" }
            }
            div.terminal {
                div.screen role="log" aria-label="Terminal output" { (super::logs::needs_scripts(&command)) }
                textarea aria-label="Terminal input" autocapitalize="off" autocomplete="off" spellcheck="false" {}
            }
            div.spread.quiet { span role="status" { "Not connected." } span { "Shift+Tab leaves the terminal." } }
        }
    }
}
