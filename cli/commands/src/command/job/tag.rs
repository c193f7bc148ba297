//! `job tag`: manage job version tags.

mod apply;
mod unset;

use crate::args::help_pointer;
use crate::console::Failure;
use crate::definition::Command;

const ERROR_PREFIX: &str = "Error tagging job version";

pub(super) fn command() -> Command {
    let subcommands = vec![apply::command(), unset::command()];
    Command::group("tag", "Manage job version tags", subcommands)
}

fn name<'a>(given: Option<&'a str>, command: &str) -> Result<&'a str, Failure> {
    given.filter(|name| !name.is_empty()).ok_or_else(|| {
        Failure::new(format!(
            "A version tag name is required\n{}",
            help_pointer(&format!("job tag {command}"))
        ))
    })
}
