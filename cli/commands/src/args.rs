//! The command line parser.
//!
//! Users' scripts are written for Go's flag package: `-address=x`, `-address x`, `--address`, `-i=false`. Here flags may
//! also follow arguments. `go_flags.rs` reads argv by those rules, with the same error texts, against the table
//! that `flags!` makes of a command's struct. This module does no I/O: it returns help and errors as a `Refusal`.

mod field;
mod general;
mod go_flags;
mod go_value;
pub mod help;
mod names;
mod refusal;
mod shared;
mod suggest;
pub(crate) mod table;

pub use field::Reader;
pub(crate) use general::DEFAULT_ADDRESS;
pub use general::{Connection, General};
pub use go_flags::Line;
pub use go_value::{GoBool, GoDuration, GoError, GoUint};
pub use names::Found;
pub(crate) use names::resolve;
pub use refusal::Refusal;
pub use shared::{
    ByteTailFlags, Example, ExecFlags, Format, FormatArgs, GeneralArgs, JobSelector, ListArgs, NameArgs,
    NameFormatArgs, Page, Source, TailFlags, TaskSelector, Watch,
};
pub use table::{Flag, Flags};

use crate::command::needs_linux;
use crate::definition::{Command, Kind, RunFn};
use model::shell::{Suggestion, drover};
use std::ffi::OsString;

/// The beginning of that error, in the words of Go.
pub(crate) const UNKNOWN_FLAG: &str = "flag provided but not defined: ";

/// The name of the program in messages.
pub const PROGRAM: &str = "drover";

/// A parsed command line.
pub struct Invocation<'a> {
    pub command: &'a Command,
    pub(crate) run: &'a RunFn,
    pub line: Line,
    /// The warning to print first if the line used a deprecated alias.
    pub warning: Option<String>,
}

impl Invocation<'_> {
    /// The connection and color flags, if the command has them.
    pub(crate) fn general(&self) -> Option<General> {
        table::find(self.command.flags, "no-color").map(|_| self.line.read())
    }
}

/// Parses the arguments after the program's name.
pub fn parse(root: &Command, argv: impl IntoIterator<Item = OsString>) -> Result<Invocation<'_>, Refusal> {
    let argv: Vec<OsString> = argv.into_iter().collect();
    let mut words: Vec<String> = argv.iter().map_while(|word| word.to_str().map(str::to_owned)).collect();
    let not_utf8 = argv.get(words.len());
    if words.first().is_some_and(|first| matches!(first.as_str(), "-v" | "-version" | "--version")) {
        words = vec!["version".to_owned()];
    }
    let found = resolve(root, &words);
    let result = match (not_utf8, &found.command.kind) {
        (Some(word), _) => Err(Refusal::error(format!("argument is not UTF-8: {word:?}"))),
        (None, Kind::Group) => Err(missing_subcommand(root, &found)),
        (None, Kind::Unsupported) => {
            let workaround = found.command.workaround.map(|text| format!("; {text}")).unwrap_or_default();
            Err(Refusal::error(format!("{} is not supported yet{workaround}", found.full_name())))
        }
        (None, Kind::NeedsLinux) => {
            Err(Refusal::error(needs_linux::message(&command_named(&found.path.join(" ")))))
        }
        (None, Kind::Runnable(run)) => parse_flags(&found).map(|line| Invocation {
            command: found.command,
            run,
            line,
            warning: found.deprecation_warning(&words),
        }),
    };
    result.map_err(|refusal| match found.command.error_status {
        Some(exit) if refusal.exit != 0 => Refusal { exit, ..refusal },
        _ => refusal,
    })
}

/// The line that follows a usage error.
pub(crate) fn help_pointer(path: &str) -> String {
    format!("For additional help try '{} -help'", command_named(path))
}

/// The command with this path, such as `job run`.
pub(crate) fn command_named(path: &str) -> Suggestion {
    drover("").arguments(path.split_whitespace())
}

fn missing_subcommand(root: &Command, group: &Found<'_>) -> Refusal {
    let top_level = group.path.is_empty();
    let usage = || Refusal::help(help::text(group), if top_level { 127 } else { 1 });
    match group.rest.first() {
        Some(word) if is_help(word) => {
            let names = group.path.iter().map(|name| (*name).to_owned()).chain(group.rest[1..].to_vec());
            let named = resolve(root, &names.collect::<Vec<_>>());
            let known = !matches!(named.command.kind, Kind::Unsupported);
            Refusal::help(help::text(if known { &named } else { group }), 0)
        }
        Some(word) if top_level && word.starts_with('-') => Refusal::error(
            "Invalid flags before the subcommand. If these flags are for\n\
             the subcommand, please put them after the subcommand.",
        ),
        Some(word) if !word.starts_with('-') => {
            let error = format!("Unknown command \"{} {word}\".", group.full_name());
            match suggest::command(root, group, word) {
                Some(question) => Refusal { stderr: format!("{error} {question}\n"), ..usage() },
                // Nomad prints no error here, and scripts get what Nomad prints.
                None => Refusal { for_terminal: format!("{error}\n"), ..usage() },
            }
        }
        _ => usage(),
    }
}

fn parse_flags(found: &Found<'_>) -> Result<Line, Refusal> {
    // A wish for help counts for more than a mistake before it, unless it may be meant for another program.
    let asks_for_help = !found.command.runs_a_program
        && found.rest.iter().take_while(|word| *word != "--").any(|word| is_help(word));
    let line = go_flags::split(found)
        .map_err(|refusal| if asks_for_help { Refusal::help(help::text(found), 0) } else { refusal })?;
    for rule in &found.command.arity {
        rule.check(&found.path.join(" "), line.arguments.len())?;
    }
    go_flags::check_values(found, &line)?;
    Ok(line)
}

pub(crate) fn is_help(word: &str) -> bool {
    matches!(word, "-h" | "-help" | "--help" | "--h")
}

/// Parses a valid line into the arguments of its command. `''` stands for an empty word.
#[cfg(test)]
pub(crate) fn parsed<A: Flags>(line: &str) -> A {
    let words = line.split_whitespace().map(|word| OsString::from(if word == "''" { "" } else { word }));
    parse(&crate::command::root(Default::default()), words).expect(line).line.read()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_help_flag_counts_unless_it_is_a_value_or_belongs_to_another_program() {
        let root = crate::command::root(Default::default());
        for (line, is_help) in [
            ("job status -h", true),
            ("job status web -help", true),
            ("job status -unknown -h", true),
            ("alloc exec -h", true),
            ("alloc exec abcd -help", true),
            ("action -job web flush -h", true),
            ("job status -- -h", false),
            ("alloc exec abcd df -h", false),
            ("var lock path psql -h host", false),
            ("namespace apply -description -h team", false),
        ] {
            assert_eq!(parse(&root, line.split(' ').map(OsString::from)).is_err(), is_help, "{line}");
        }
        let help = |line: &str| parse(&root, line.split(' ').map(OsString::from)).err().unwrap().stdout;
        assert_eq!(help("-help job run"), help("job run -help"));
        assert_eq!(help("job -h run"), help("job run -help"));
    }
}
