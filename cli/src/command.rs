//! The tree of all commands.

pub(crate) mod agent;
#[cfg(test)]
mod reference;
#[cfg(test)]
mod tests;

use commands::command::Supplied;
use commands::definition::Command;

pub(crate) fn root() -> Command {
    commands::command::root(Supplied {
        agent: agent::command(),
        revision: env!("DROVER_REVISION"),
        demo: demo::command(),
        cluster_setup: machine::cluster::commands(),
        config_validate: machine::config_validate::command(),
        import: import::command(Some(::agent::client_errors)),
        operator_snapshot: backups::command(),
        operator_upgrade_check: import::upgrade_check(),
    })
}
