//! `system reconcile`: recompute derived cluster state.

mod summaries;

use crate::definition::Command;

pub(super) fn command() -> Command {
    let subcommands = vec![summaries::command()];
    Command::group("reconcile", "Recompute derived cluster state", subcommands)
        .usage("<subcommand> [options]")
}
