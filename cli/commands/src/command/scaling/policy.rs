//! `scaling policy`: interact with scaling policies.

mod info;
mod list;

use crate::definition::{Command, Completion};

const PATH: &str = "/v1/scaling/policies";

pub(super) fn command() -> Command {
    let subcommands = vec![list::command(), info::command()];
    Command::group("policy", "Interact with scaling policies", subcommands)
        .completes(Completion::Ids(&["scaling_policy"]))
}
