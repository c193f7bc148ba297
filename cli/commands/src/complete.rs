//! Shell completion: the shell runs this program with the line in `COMP_LINE` and offers what it prints.
//!
//! Commands and flags come from the definitions, IDs from the cluster. Errors are never printed, because they would
//! garble the user's line.

pub mod install;
mod line;
mod values;

use crate::console::Console;
use crate::definition::Command;
use line::PartialWord;
use sorting::Inserted;
use std::collections::BTreeSet;

/// Environment variable with the command line.
const LINE: &str = "COMP_LINE";
/// Environment variable with the cursor position in bytes.
const POINT: &str = "COMP_POINT";

/// The line to complete, up to the cursor. `None` if this is a normal run.
pub fn requested_line(environment: impl Fn(&str) -> Option<String>) -> Option<String> {
    let line = environment(LINE)?;
    let point = environment(POINT).and_then(|text| text.parse().ok()).unwrap_or(line.len());
    Some(line.get(..point).unwrap_or(&line).to_owned())
}

/// Prints the candidates for the last word, one per line.
pub async fn run(root: &Command, line: &str) -> u8 {
    let candidates = candidates(root, line).await;
    if !candidates.is_empty() {
        let lines: Vec<String> = candidates.into_iter().collect();
        Console::plain().line(lines.join("\n"));
    }
    0
}

async fn candidates(root: &Command, line: &str) -> BTreeSet<String> {
    let partial = line::read(root, line);
    let all: Vec<String> = match &partial {
        PartialWord::Command { group, .. } => group.subcommand_names(),
        PartialWord::Flag { command, .. } => line::flags(command),
        PartialWord::Value { flag, words, last } => values::of_flag(flag, words, last).await,
        PartialWord::Argument { found, first, last } => {
            values::of_argument(found.command.completion, &found.rest, *first, last).await
        }
        PartialWord::Nothing => Vec::new(),
    };
    let last = partial.last();
    all.into_iter().filter(|candidate| candidate.starts_with(last)).inserted()
}
