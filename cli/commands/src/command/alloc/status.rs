//! `alloc status`: display status information about an allocation.

use crate::args::{Format, General};
use crate::command::shared::{Raw, hint, now_ns, print_typed, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Hint};
use crate::flags;
use crate::http::{ApiClient, path_segment};
use crate::view::alloc::Usage;
use crate::{find, view};
use api::allocations::Allocation;
use api::client::AllocUsage;
use model::ClientStatus;
use serde_json::Value;

flags! {
    #[derive(Debug)]
    struct AllocStatus {
        general: General,
        /// Display short output: the newest event of each task only
        short: bool,
        /// Display the details of each running task's use of memory and CPUs
        stats: bool,
        /// Display full information
        verbose: bool,
        format: Format,
        /// ID or prefix; may be missing with -json or -t, which then list all.
        allocation: Option<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("status", "Display status information about an allocation", run)
.usage("[options] <allocation>").example("5c5b03ab")
.arity(Arity::at_most(1, "This command takes one of the following argument conditions:\n * A single <allocation>\n * No arguments, with \
         output format specified")).alias("alloc-status").hint(ui_hint)
}

async fn run(args: &AllocStatus, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let Some(prefix) = &args.allocation else {
        if let Some(raw) = &raw {
            let client = client(&args.general)?;
            let (allocs, _) = client
                .get::<Value>("/v1/allocations", &[])
                .await
                .map_err(|e| Failure::because("Error querying allocations", &e))?;
            return print_typed(console, raw, &allocs, "[]*api.AllocationListStub");
        }
        return Err(Failure::new(
            "This command takes one of the following argument conditions:\n * A single <allocation>\n * No arguments, \
             with output format specified\nFor additional help try 'drover alloc status -help'",
        ));
    };
    let client = client(&args.general)?;
    let stub = find::alloc(&client, prefix, args.verbose, now_ns()).await?;
    let client = client.in_namespace(&stub.namespace);
    let detail = match (args.short, args.stats) {
        (true, _) => Detail::Short,
        (false, false) => Detail::Usual,
        (false, true) => Detail::WithStats,
    };
    print_one(&client, console, &stub.id, detail, args.verbose, raw.as_ref()).await
}

/// How much is shown of each task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Detail {
    Short,
    Usual,
    WithStats,
}

/// Prints the allocation with this full ID.
pub(crate) async fn print_one(
    client: &ApiClient,
    console: Console,
    id: &str,
    detail: Detail,
    verbose: bool,
    raw: Option<&Raw>,
) -> Result<u8, Failure> {
    let path = format!("/v1/allocation/{}", path_segment(id));
    let (answer, _) = client
        .get::<Value>(&path, &[])
        .await
        .map_err(|e| Failure::because("Error querying allocation", &e))?;
    if let Some(raw) = raw {
        return print_typed(console, raw, &answer, "*api.Allocation");
    }
    let alloc: Allocation = api::json::from_value(&answer)
        .map_err(|e| Failure::new(format!("Error querying allocation: {e}")))?;
    let now_ns = now_ns();
    if detail == Detail::Short {
        console.line(view::alloc::short(&alloc, verbose, now_ns));
        return Ok(0);
    }
    console.line(view::alloc::block(&alloc, verbose, now_ns));
    if let Some(addresses) = view::alloc::addresses(&alloc) {
        console.line(format!("\n{addresses}"));
    }
    let stats = match alloc.client_status.known() {
        Some(ClientStatus::Running) => stats(client, id).await,
        _ => None,
    };
    for (name, state) in alloc.task_states.iter().flatten() {
        let used = stats.as_ref().and_then(|stats| stats.tasks.get(name)).map(|task| &task.resource_usage);
        console.line(format!("\n{}", view::alloc::section(&alloc, name, state, used.map(summary))));
        for (heading, text) in
            used.filter(|_| detail == Detail::WithStats).into_iter().flat_map(view::usage::task)
        {
            console.line(format!("\n{}\n{text}", console.heading(heading)));
        }
    }
    if let Some(metric) = alloc.metrics.as_ref().filter(|_| verbose) {
        console.line(format!(
            "\n{}\n{}",
            console.heading("Placement Metrics"),
            view::explain::scores(metric, true)
        ));
    }
    Ok(0)
}

/// Fetches resource usage from the node. If that fails, the output only lacks CPU and memory usage.
async fn stats(client: &ApiClient, id: &str) -> Option<AllocUsage> {
    let path = format!("/v1/client/allocation/{}/stats", path_segment(id));
    client.get_typed(&path, &[]).await.ok().map(|(stats, _)| stats)
}

fn summary(used: &api::client::Usage) -> Usage {
    let memory_bytes = if used.memory.rss > 0 { used.memory.rss } else { used.memory.usage };
    Usage { cpu_mhz: used.cpu.total_ticks, memory_bytes }
}

async fn ui_hint(args: &AllocStatus, client: &ApiClient) -> Option<Hint> {
    if !args.format.is_text() {
        return None;
    }
    let alloc = find::alloc(client, args.allocation.as_deref()?, false, 0).await.ok()?;
    hint::link("View allocation details", format!("/allocations/{}", alloc.id))
}
