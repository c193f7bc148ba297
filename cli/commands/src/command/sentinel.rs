//! `sentinel`: interact with Sentinel policies.

mod apply;
mod delete;
mod list;
mod read;

use crate::definition::Command;

const PATH: &str = "/v1/sentinel/policy";

pub(super) fn command() -> Command {
    let subcommands = vec![list::command(), read::command(), delete::command(), apply::command()];
    Command::group("sentinel", "Interact with Sentinel policies", subcommands)
}
