//! `alloc`: interact with allocations.

mod checks;
mod exec;
mod fs;
mod hold;
mod logs;
mod restart;
mod signal;
pub(super) mod status;
mod stop;
mod why;

use crate::args::TaskSelector;
use crate::command::shared::{alloc_target, now_ns};
use crate::console::Failure;
use crate::definition::{Command, Completion};
use crate::find;
use crate::http::ApiClient;
use api::allocations::AllocStub;

pub(super) fn command() -> Command {
    let subcommands = vec![
        status::command(),
        logs::command(),
        stop::command(),
        hold::hold_command(),
        hold::release_command(),
        restart::command(),
        signal::command(),
        exec::command(),
        fs::command(),
        checks::command(),
        why::command(),
        Command::unsupported("pause"),
    ];
    Command::group("alloc", "Interact with allocations", subcommands).completes(Completion::Ids(&["allocs"]))
}

/// Finds the allocation and checks that it contains the task, if one was given.
async fn find_with_task(
    client: &ApiClient,
    of: &TaskSelector,
    task: &str,
) -> Result<(ApiClient, AllocStub), Failure> {
    let prefix = of.arguments.first().map_or("", String::as_str);
    let stub = find::alloc(client, prefix, of.verbose, now_ns()).await?;
    let client = client.in_namespace(&stub.namespace);
    if !task.is_empty() {
        alloc_target::check_task(&alloc_target::fetch_alloc(&client, &stub.id).await?, task)?;
    }
    Ok((client, stub))
}
