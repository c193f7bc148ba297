//! `context`: saved connections to clusters.

mod add;
mod env;
mod list;
mod refresh;
mod remove;
mod select;

use crate::console::{Console, environment};
use crate::definition::Command;

pub(super) fn command() -> Command {
    let commands = vec![
        add::command(),
        list::command(),
        select::command(),
        env::command(),
        refresh::command(),
        remove::command(),
    ];
    Command::group("context", "Save and choose connections to clusters", commands)
}

/// Warns of the variables that would send the next command elsewhere, or with another token.
fn warn_of_overrides(console: Console) {
    for name in ["NOMAD_ADDR", "NOMAD_TOKEN", crate::context::VARIABLE] {
        if environment(name).is_some_and(|value| !value.is_empty()) {
            console.error(format!("Warning: {name} is set, and comes before the current context."));
        }
    }
}
