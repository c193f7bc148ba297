//! Classifies the last word of a partial command line.

use super::words::{self, Words};
use crate::args::{self, Found};
use crate::definition::{Command, Kind};

/// The kind of word under the cursor.
pub(super) enum PartialWord<'a> {
    Command {
        group: Found<'a>,
        last: String,
    },
    Flag {
        command: &'a Command,
        last: String,
    },
    /// A flag's value. `words` are all words after the command's name.
    Value {
        flag: String,
        words: Vec<String>,
        last: String,
    },
    /// A positional argument.
    Argument {
        found: Found<'a>,
        first: bool,
        last: String,
    },
    /// The line names no known command.
    Nothing,
}

impl PartialWord<'_> {
    /// The part of the word typed so far.
    pub(super) fn last(&self) -> &str {
        match self {
            PartialWord::Command { last, .. }
            | PartialWord::Flag { last, .. }
            | PartialWord::Value { last, .. }
            | PartialWord::Argument { last, .. } => last,
            PartialWord::Nothing => "",
        }
    }
}

/// Read a line that begins with the program's name.
pub(super) fn read<'a>(root: &'a Command, line: &str) -> PartialWord<'a> {
    let Words { finished, last, .. } = words::split(line);
    let (words, last) = finished.split_first().map_or((&[][..], String::new()), |(_, words)| (words, last));
    let found = args::resolve(root, words);
    match found.command.kind {
        Kind::Group if found.rest.is_empty() => return PartialWord::Command { group: found, last },
        Kind::Group | Kind::Unsupported | Kind::NeedsLinux => return PartialWord::Nothing,
        Kind::Runnable(_) => {}
    }
    let (open, arguments) = scan(found.command, &found.rest);
    match open {
        Some(flag) => PartialWord::Value { flag, words: found.rest, last },
        None if !found.command.flags_end_after(arguments) && last.starts_with('-') => {
            flag_or_value(found.command, found.rest, last)
        }
        None => PartialWord::Argument { found, first: arguments == 0, last },
    }
}

/// Classifies a word that starts with a dash: a flag or, after `=`, its value.
fn flag_or_value(command: &Command, words: Vec<String>, last: String) -> PartialWord<'_> {
    match last.trim_start_matches('-').split_once('=') {
        Some((flag, value)) => PartialWord::Value { flag: flag.to_owned(), words, last: value.to_owned() },
        None => PartialWord::Flag { command, last },
    }
}

/// Returns the flag that still needs a value, if any, and the number of arguments.
fn scan(command: &Command, words: &[String]) -> (Option<String>, usize) {
    let (mut words, mut arguments) = (words.iter(), 0);
    while let Some(word) = words.next().filter(|_| !command.flags_end_after(arguments)) {
        let Some(name) = word.strip_prefix('-').filter(|name| !name.is_empty()) else {
            arguments += 1;
            continue;
        };
        let name = name.strip_prefix('-').unwrap_or(name);
        let valued = args::table::find(command.flags, name).is_some_and(|flag| !flag.is_switch());
        if valued && words.next().is_none() {
            return (Some(name.to_owned()), arguments);
        }
    }
    (None, arguments)
}

pub(super) fn flags(command: &Command) -> Vec<String> {
    args::help::flags(command.flags).iter().map(|flag| format!("-{}", flag.name())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn classify(line: &str) -> String {
        match read(&crate::command::root(Default::default()), line) {
            PartialWord::Command { group, last } => format!("command of {:?}: {last}", group.path),
            PartialWord::Flag { last, .. } => format!("flag: {last}"),
            PartialWord::Value { flag, last, .. } => format!("value of {flag}: {last}"),
            PartialWord::Argument { found: Found { path, rest: words, .. }, first, last } => {
                let which = if first { "first argument" } else { "argument" };
                format!("{which} of {path:?} behind {words:?}: {last}")
            }
            PartialWord::Nothing => "nothing".to_owned(),
        }
    }

    #[test]
    fn the_last_word_is_classified() {
        for (line, next) in [
            ("drover", "command of []: "),
            ("drover jo", "command of []: jo"),
            ("drover job ", "command of [\"job\"]: "),
            ("drover job st", "command of [\"job\"]: st"),
            ("drover job status ", "first argument of [\"job\", \"status\"] behind []: "),
            ("drover job status -ver", "flag: -ver"),
            (
                "drover job status -verbose we",
                "first argument of [\"job\", \"status\"] behind [\"-verbose\"]: we",
            ),
            ("drover job status -namespace ", "value of namespace: "),
            ("drover job status -namespace=de", "value of namespace: de"),
            (
                "drover stop -verbose=false w",
                "first argument of [\"job\", \"stop\"] behind [\"-verbose=false\"]: w",
            ),
            (
                "drover alloc exec abc /bin/ec -",
                "argument of [\"alloc\", \"exec\"] behind [\"abc\", \"/bin/ec\"]: -",
            ),
            ("drover nosuch x", "nothing"),
        ] {
            assert_eq!(classify(line), next, "{line}");
        }
    }
}
