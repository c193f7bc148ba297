//! The program `drover`: it hands its words to the agent, or to a command of `commands`, `machine`, `backups`, `import` or `demo`.

mod command;
mod counts;

use std::ffi::OsString;
use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: memory::Allocator = memory::Allocator;

fn main() -> ExitCode {
    let words: Vec<OsString> = std::env::args_os().skip(1).collect();
    // The supervisor runs before any thread or async runtime exists, because it blocks signals for the whole process.
    if words.first().is_some_and(|word| word == "supervisor") {
        let status = client_agent::supervisor_main(words[1..].to_vec());
        return ExitCode::from(u8::try_from(status).unwrap_or(1));
    }
    if words.first().is_some_and(|word| word == "agent" || word == model::mesh::PROXY) {
        // Without huge pages in the kernel there is nothing to forbid.
        let _ = memory::forbid_huge_pages();
    }
    if words.first().is_some_and(|word| word == model::mesh::PROXY) {
        return sidecar::run()
            .inspect_err(|error| eprintln!("{error}"))
            .map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS);
    }
    if let Ok(name) = std::env::var("DROVER_PLANTED")
        && !plant(&name)
    {
        eprintln!("there is no bug {name} in this build");
        return ExitCode::FAILURE;
    }
    if let Err(error) = counts::serve() {
        eprintln!("cannot listen on DROVER_COUNTS: {error}");
        return ExitCode::FAILURE;
    }
    commands::run(&command::root(), words)
}

/// `panic-in-TASK` makes that task panic once.
fn plant(name: &str) -> bool {
    let task = name.strip_prefix("panic-in-").filter(|_| model::injected_faults::can_plant());
    task.map(runtime::task::plant_panic).is_some() || model::injected_faults::plant_named(name)
}
