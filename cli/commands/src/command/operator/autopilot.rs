//! `operator autopilot`: manage autopilot, which monitors servers and removes dead ones.

mod get_config;
mod health;
mod set_config;

use crate::definition::Command;

const AUTOPILOT: &str = "/v1/operator/autopilot/configuration";

pub(super) fn command() -> Command {
    let subcommands = vec![get_config::command(), set_config::command(), health::command()];
    Command::group("autopilot", "Manage autopilot, which monitors servers and removes dead ones", subcommands)
        .usage("<subcommand> [options]")
}
