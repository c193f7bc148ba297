//! Generates help from a command's definition: usage, description, example, subcommands, its own options, and last the
//! options that all commands share.

use super::table::{self, Role};
use super::{Flag, Flags, Found, General};
use crate::definition::{Command, Kind};
use model::shell::drover;

/// Column at which text wraps.
const WIDTH: usize = 80;

/// The whole help text.
pub fn text(found: &Found<'_>) -> String {
    let Found { command, path, .. } = found;
    let mut out = format!("Usage: {}\n", usage(found).replace('\n', "\n       "));
    for paragraph in [command.about, &notes(found)].into_iter().filter(|text| !text.is_empty()) {
        out.push('\n');
        wrap(&mut out, paragraph, 2);
    }
    if let Some(example) = example(found) {
        // Not wrapped, so that it can be pasted.
        out.push_str(&format!("\nExample:\n\n  {example}\n"));
    }
    if let Some(width) = command.supported_subcommands().map(|subcommand| subcommand.name.len()).max() {
        out.push_str(if path.is_empty() { "\nCommands:\n" } else { "\nSubcommands:\n" });
        for subcommand in command.supported_subcommands() {
            out.push_str(&format!("    {:width$}    {}\n", subcommand.name, subcommand.about));
        }
    }
    let (own, general) = own_and_general(command);
    section(&mut out, "Options:", &own);
    section(&mut out, "General Options:", &general);
    out
}

/// One line for each form of the command.
pub fn usage(found: &Found<'_>) -> String {
    let line = |form| format!("{} {form}", found.full_name()).trim_end().to_owned();
    found.command.usage.split('\n').map(line).collect::<Vec<_>>().join("\n")
}

/// The command's notes and its alias as one paragraph, which may be empty.
pub fn notes(found: &Found<'_>) -> String {
    let alias =
        found.command.alias.map(|alias| format!("The command's short form is \"{}\".", drover(alias)));
    found.command.notes.iter().copied().chain(alias.as_deref()).collect::<Vec<_>>().join(" ")
}

/// A whole command line; `None` for a group.
pub fn example(found: &Found<'_>) -> Option<String> {
    let line = format!("{} {}", found.full_name(), found.command.example);
    matches!(found.command.kind, Kind::Runnable(_)).then(|| line.trim_end().to_owned())
}

/// The flags that help and completion list.
pub fn flags(table: &'static [Flag]) -> Vec<&'static Flag> {
    table::rows(table).into_iter().filter(|row| row.role == Role::Listed).collect()
}

/// Separates a command's own flags from those of [`General`]. The `-region` of `agent` is its own.
pub fn own_and_general(command: &Command) -> (Vec<&'static Flag>, Vec<&'static Flag>) {
    let connects = table::find(command.flags, "tls-skip-verify").is_some();
    let is_own = |flag: &&Flag| !connects || table::find(General::TABLE, &flag.name()).is_none();
    flags(command.flags).into_iter().partition(is_own)
}

/// A flag as users type it, such as `-address=<addr>`.
pub fn synopsis(flag: &Flag) -> String {
    if flag.is_switch() {
        format!("-{}", flag.name())
    } else {
        format!("-{}=<{}>", flag.name(), flag.placeholder)
    }
}

fn section(out: &mut String, heading: &str, flags: &[&Flag]) {
    if !flags.is_empty() {
        out.push_str(&format!("\n{heading}\n"));
    }
    for flag in flags {
        out.push_str(&format!("\n  {}\n", synopsis(flag)));
        wrap(out, flag.help(), 4);
    }
}

fn wrap(out: &mut String, text: &str, indent: usize) {
    let mut line = String::new();
    for word in text.split_whitespace() {
        if !line.is_empty() && indent + line.len() + 1 + word.len() > WIDTH {
            out.push_str(&format!("{:indent$}{line}\n", ""));
            line.clear();
        }
        if !line.is_empty() {
            line.push(' ');
        }
        line.push_str(word);
    }
    out.push_str(&format!("{:indent$}{line}\n", ""));
}
