//! `eval`: interact with evaluations.

mod delete;
mod list;
pub(super) mod status;

use crate::definition::{Command, Completion};

pub(super) fn command() -> Command {
    let subcommands = vec![list::command(), status::command(), delete::command()];
    Command::group("eval", "Interact with evaluations", subcommands).completes(Completion::Ids(&["evals"]))
}
