//! The tree of all commands.

pub(crate) mod agent;
#[cfg(test)]
mod reference;
#[cfg(test)]
mod tests;
mod version;

use commands::command::Supplied;
use commands::definition::Command;

pub(crate) fn root() -> Command {
    commands::command::root(Supplied {
        agent: agent::command(),
        version: version::command(),
        demo: demo::command(),
        cluster: machine::cluster::command(),
        config: machine::config::command(),
        import: import::command(::agent::client_errors),
        operator_snapshot: machine::snapshot::command(),
    })
}
