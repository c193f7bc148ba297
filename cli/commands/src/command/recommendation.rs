//! `recommendation`: interact with recommendations.
//!
//! The servers do not implement this feature. These commands send their request and print the response.

mod info;
mod list;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![list::command(), info::command()];
    Command::group("recommendation", "Interact with recommendations", subcommands)
}
