//! The commands, one file each: `drover job wait` is `command/job/wait.rs`.
//!
//! A command's file holds its arguments, its definition (help, arity, aliases, completion) and its `run` function. To add
//! a command, write that file and list it in the file of its group. Doc comments on flags are their help texts.

mod acl;
mod agent_info;
mod alloc;
mod cluster;
mod context;
mod deployment;
mod eval;
mod fmt;
mod ingress;
mod intention;
mod job;
mod license;
mod login;
mod monitor;
mod namespace;
pub mod needs_linux;
mod node;
mod operator;
mod plugin;
mod quota;
mod recommendation;
mod scaling;
mod sentinel;
mod server;
mod service;
mod setup;
pub mod shared;
mod status;
mod system;
mod tls;
pub(crate) mod top;
mod ui;
mod var;
mod version;
mod volume;

use crate::args::{Invocation, PROGRAM};
use crate::console::{Console, Failure};
use crate::definition::Command;
use crate::hints::{self, About};

/// The commands that need a server, a client agent or the build's commit. Other crates define them, so that an edit
/// there does not compile this one again.
#[derive(Default)]
pub struct Supplied {
    pub agent: Command,
    pub revision: &'static str,
    pub demo: Command,
    /// `cluster init`, `join` and `reset`.
    pub cluster_setup: Vec<Command>,
    pub config_validate: Command,
    pub import: Command,
    pub operator_snapshot: Command,
    pub operator_upgrade_check: Command,
}

/// The tree of all commands, in the order of the help text.
pub fn root(supplied: Supplied) -> Command {
    let commands = vec![
        supplied.agent,
        version::command(supplied.revision),
        supplied.demo,
        cluster::command(supplied.cluster_setup),
        job::command(),
        node::command(),
        alloc::command(),
        server::command(),
        operator::command(supplied.operator_snapshot, supplied.operator_upgrade_check),
        deployment::command(),
        eval::command(),
        namespace::command(),
        system::command(),
        var::command(),
        service::command(),
        scaling::command(),
        agent_info::command(),
        monitor::command(),
        ui::command(),
        Command::group("config", "Interact with agent configuration files", vec![supplied.config_validate]),
        acl::command(),
        login::command(),
        context::command(),
        volume::command(),
        plugin::command(),
        quota::command(),
        ingress::command(),
        intention::command(),
        sentinel::command(),
        recommendation::command(),
        license::command(),
        status::command(),
        tls::command(),
        top::command(),
        supplied.import,
        fmt::command(),
        Command::unsupported("check"),
        setup::command(),
        Command::unsupported("windows"),
    ];
    Command::group(PROGRAM, "", commands)
        .usage("[-version] [-help] [-autocomplete-(un)install] <command> [args]")
}

/// Runs a parsed command, prints its error or hint, and returns the exit status.
pub(crate) async fn run(invocation: &Invocation<'_>) -> u8 {
    let general = invocation.general();
    let console = general.as_ref().map_or_else(Console::plain, Console::of);
    if general.is_some() {
        shared::connection_advice::warn_of_unread_variables(console);
    }
    let learning = general.as_ref().and_then(crate::context::Learning::begin);
    let outcome = (invocation.run)(&invocation.line, console).await;
    if let Some(learning) = learning {
        learning.finish().await;
    }
    match outcome {
        Ok(0) => {
            shared::hint::print(invocation).await;
            0
        }
        Ok(status) => status,
        Err(failure) => {
            print_failure(console, &failure);
            if let Some(hint) =
                general.and_then(|general| shared::connection_advice::after(&failure, &general))
            {
                console.error(hint);
            }
            invocation.command.error_status.unwrap_or(failure.exit)
        }
    }
}

/// Prints the message, and the hints that fit it.
fn print_failure(console: Console, failure: &Failure) {
    console.error(&failure.message);
    hints::to(&failure.message, About::Command).iter().for_each(|hint| console.error(hint));
}
