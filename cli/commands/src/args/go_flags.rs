//! Parses argv by the rules of Go's flag package, with its error texts.
//!
//! `-name` equals `--name`. A boolean takes a value only after `=`; other flags also take the next word. The last
//! value of a repeated flag wins. Unlike in Go, flags go on after an argument: they end at `--`, and at the name of a
//! program that the command runs.

use super::field::Reader;
use super::table::{self, Flags, Shape};
use super::{Found, Refusal, help, suggest};
use crate::definition::Command;

/// The words after a command's name.
#[derive(Debug, Default, PartialEq)]
pub struct Line {
    /// Names and values, in the order given. The value of a boolean is `true` or `false`.
    pub(super) flags: Vec<(String, String)>,
    /// The positional arguments.
    pub(super) arguments: Vec<String>,
}

impl Line {
    /// The line as the struct of its command, or as a group of flags that this struct has.
    pub fn read<A: Flags>(&self) -> A {
        A::read(&mut Reader::new(self))
    }

    pub(super) fn values(&self, flag: &str) -> Vec<&str> {
        self.flags.iter().filter(|(name, _)| name == flag).map(|(_, value)| value.as_str()).collect()
    }
}

/// Splits the words after a command's name into flags and arguments.
pub(super) fn split(found: &Found<'_>) -> Result<Line, Refusal> {
    let refuse = |mut message: String| {
        if found.command.repeats_flag_errors {
            // Nomad parses these flags in a separate place, which repeats the error.
            message = format!("{message}\nError parsing arguments: {message:?}");
        }
        Refusal::flags(message, help::text(found))
    };
    let mut line = Line::default();
    let mut words = found.rest.iter().cloned().peekable();
    while let Some(word) = words.next() {
        if word == "--" {
            break;
        }
        if !is_flag(found.command, &word, line.arguments.len()) {
            line.arguments.push(word);
            if found.command.flags_end_after(line.arguments.len()) {
                break;
            }
            continue;
        }
        let body = word.strip_prefix("--").or_else(|| word.strip_prefix('-')).unwrap_or_default();
        if body.is_empty() || body.starts_with(['-', '=']) {
            return Err(refuse(format!("bad flag syntax: {word}")));
        }
        let (name, given) = match body.split_once('=') {
            Some((name, value)) => (name, Some(value.to_owned())),
            None => (body, None),
        };
        let Some(flag) = table::find(found.command.flags, name) else {
            if super::is_help(&word) {
                return Err(Refusal::help(help::text(found), 0));
            }
            let mut refusal = refuse(format!("{}-{name}", super::UNKNOWN_FLAG));
            refusal.stderr.extend(
                suggest::foreign_flag(found.command, name)
                    .or_else(|| suggest::flag(found.command, name))
                    .map(|question| question + "\n"),
            );
            return Err(refusal);
        };
        let value = if flag.is_switch() {
            // `job stop web -purge false` would purge. Before the arguments, scripts rely on Go's reading.
            let is_late = given.is_none() && !line.arguments.is_empty() && !found.command.runs_a_program;
            if let Some(next) =
                words.peek().filter(|next| is_late && ["true", "false"].contains(&&*next.to_lowercase()))
            {
                return Err(refuse(format!("-{name} takes no separate value: write -{name}={next}")));
            }
            let text = given.unwrap_or_else(|| "true".to_owned());
            let invalid = |_| refuse(format!("invalid boolean value {text:?} for -{name}: parse error"));
            gotext::strconv::parse_bool(&text).map_err(invalid)?.to_string()
        } else {
            let missing = || refuse(format!("flag needs an argument: -{name}"));
            given.or_else(|| words.next()).ok_or_else(missing)?
        };
        line.flags.push((name.to_owned(), value));
    }
    line.arguments.extend(words);
    Ok(line)
}

/// After an argument, a word with a dash may be another one, such as `-1`. It is a flag if the command has one of that
/// name or of a similar one, so that a misspelt flag is refused.
fn is_flag(command: &Command, word: &str, arguments_before: usize) -> bool {
    let name = word.trim_start_matches('-').split('=').next().unwrap_or_default();
    let is_meant = || {
        super::is_help(word)
            || table::find(command.flags, name).is_some()
            || name.len() > 3 && suggest::flag(command, name).is_some()
    };
    word.starts_with('-') && word != "-" && (arguments_before == 0 || is_meant())
}

/// Refuses a value that counts and is not of its flag's type.
pub(super) fn check_values(found: &Found<'_>, line: &Line) -> Result<(), Refusal> {
    for (name, value) in &line.flags {
        let checked = match table::find(found.command.flags, name).map(|flag| flag.shape) {
            Some(Shape::Optional(check)) if line.values(name).pop() == Some(value) => check(value),
            Some(Shape::Repeated(check)) => check(value),
            _ => Ok(()),
        };
        checked.map_err(|why| {
            Refusal::flags(format!("invalid value {value:?} for flag -{name}: {why}"), help::text(found))
        })?;
    }
    Ok(())
}
