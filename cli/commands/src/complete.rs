//! Shell completion: the shell runs this program with the line in `COMP_LINE` and offers what it prints.
//!
//! Commands and flags come from the definitions, IDs from the cluster. Errors are never printed, because they would
//! garble the user's line.

pub mod install;
mod line;
mod values;
mod words;

use crate::console::Console;
use crate::definition::Command;
use line::PartialWord;
use sorting::Inserted;
use std::collections::BTreeSet;

/// Environment variable with the command line.
const LINE: &str = "COMP_LINE";
/// Environment variable with the cursor position in characters.
const POINT: &str = "COMP_POINT";

/// The line to complete, up to the cursor. `None` if this is a normal run.
pub fn requested_line(environment: impl Fn(&str) -> Option<String>) -> Option<String> {
    let line = environment(LINE)?;
    let point = environment(POINT).and_then(|text| text.parse().ok()).unwrap_or(line.len());
    Some(line.chars().take(point).collect())
}

/// Prints the candidates for the last word, one per line.
pub async fn run(root: &Command, line: &str) -> u8 {
    let partial = line::read(root, line);
    let candidates = candidates(&partial).await;
    if !candidates.is_empty() {
        // Only bash sets this variable.
        let is_bash = crate::console::environment("COMP_TYPE").is_some() && !words::split(line).in_quotes;
        let offer = |text: String| if is_bash { words::for_bash(&text, partial.last()) } else { text };
        let lines: Vec<String> = candidates.into_iter().map(offer).collect();
        Console::plain().line(lines.join("\n"));
    }
    0
}

async fn candidates(partial: &PartialWord<'_>) -> BTreeSet<String> {
    let all: Vec<String> = match partial {
        PartialWord::Command { group, last } if group.path.is_empty() && last.starts_with('-') => {
            ["-autocomplete-install", "-autocomplete-uninstall", "-help", "-version"]
                .map(str::to_owned)
                .into()
        }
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
