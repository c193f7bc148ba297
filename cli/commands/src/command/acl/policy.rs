//! `acl policy`: interact with policies.

mod apply;
mod delete;
mod info;
mod list;
mod self_policy;

use crate::definition::Command;

const PATH: &str = "/v1/acl/policy";

pub(super) fn command() -> Command {
    let subcommands =
        vec![list::command(), info::command(), self_policy::command(), delete::command(), apply::command()];
    Command::group("policy", "Interact with policies", subcommands)
}
