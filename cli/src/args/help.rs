//! Generates help from a command's definition: usage, description, and subcommands or flags.

use super::{Found, General, go_flags};
use crate::definition::Kind;
use clap::{Arg, Args};

/// Column at which text wraps.
const WIDTH: usize = 80;

pub(crate) fn text(found: &Found<'_>) -> String {
    let Found { command, path, .. } = found;
    let mut out = format!("Usage: {}\n", usage(found));
    if !path.is_empty() {
        out.push('\n');
        wrap(&mut out, command.about, 2);
    }
    if matches!(command.kind, Kind::Group) {
        out.push_str(if path.is_empty() { "\nCommands:\n" } else { "\nSubcommands:\n" });
        let width =
            command.supported_subcommands().map(|subcommand| subcommand.name.len()).max().unwrap_or(0);
        for subcommand in command.supported_subcommands() {
            out.push_str(&format!("    {:width$}    {}\n", subcommand.name, subcommand.about));
        }
    }
    let command = command.parser();
    let connection = <General as Args>::augment_args(clap::Command::new("general"));
    let has_connection = command.get_arguments().any(|arg| arg.get_long() == Some("address"));
    let is_general =
        |arg: &Arg| has_connection && connection.get_arguments().any(|g| g.get_long() == arg.get_long());
    let flags = |general: bool| {
        command
            .get_arguments()
            .filter(|arg| arg.get_long().is_some() && !arg.is_hide_set())
            .filter(move |arg| is_general(arg) == general)
    };
    section(&mut out, "General Options:", flags(true));
    section(&mut out, "Options:", flags(false));
    out
}

fn usage(found: &Found<'_>) -> String {
    let line = |form| format!("{} {form}", found.full_name()).trim_end().to_owned();
    found.command.usage.split('\n').map(line).collect::<Vec<_>>().join("\n")
}

fn section<'a>(out: &mut String, heading: &str, flags: impl Iterator<Item = &'a Arg>) {
    for (index, flag) in flags.enumerate() {
        if index == 0 {
            out.push_str(&format!("\n{heading}\n"));
        }
        let name = flag.get_long().unwrap_or_default();
        let value = match flag.get_value_names() {
            Some([value, ..]) if !go_flags::is_bool(flag) => {
                format!("=<{}>", value.to_lowercase())
            }
            _ => String::new(),
        };
        out.push_str(&format!("\n  -{name}{value}\n"));
        if let Some(help) = flag.get_help() {
            wrap(out, &help.to_string(), 4);
        }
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
