//! The commands that use the server's or the client agent's code, and the tree of all commands.

pub(crate) mod agent;
mod cluster;
mod config;
#[cfg(test)]
mod reference;
mod snapshot;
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
        cluster: cluster::command(),
        config: config::command(),
        import: import::command(crate::agent::client_errors),
        operator_snapshot: snapshot::command(),
    })
}
