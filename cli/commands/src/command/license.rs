//! `license`: interact with licenses.
//!
//! The servers do not implement this feature. These commands send their request and print the response.

mod get;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![get::command(), Command::unsupported("inspect")];
    Command::group("license", "Interact with licenses", subcommands)
}
