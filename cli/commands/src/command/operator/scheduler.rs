//! `operator scheduler`: manage the scheduler's configuration.

mod get_config;
mod set_config;

use crate::definition::Command;

const SCHEDULER: &str = "/v1/operator/scheduler/configuration";

pub(super) fn command() -> Command {
    let subcommands = vec![get_config::command(), set_config::command()];
    Command::group("scheduler", "Manage the scheduler's configuration", subcommands)
        .usage("<subcommand> [options]")
}
