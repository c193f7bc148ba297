//! `sentinel`: interact with Sentinel policies.
//!
//! The servers do not implement this feature. These commands send their request and print the response.

mod apply;
mod delete;
mod list;
mod read;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![list::command(), read::command(), delete::command(), apply::command()];
    Command::group("sentinel", "Interact with Sentinel policies", subcommands)
}
