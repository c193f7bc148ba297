//! Parses argv by the rules of Go's flag package, with its error texts.
//!
//! `-name` equals `--name`. A boolean takes a value only after `=`; other flags also take the next word. Flags end at
//! the first non-flag, at `-` and at `--`. The last value of a repeated flag wins.

use super::field::Reader;
use super::table::{self, Flags, Shape};
use super::{Found, Refusal, help, suggest};

/// The commands whose later arguments are the command line of another program.
const PASS_WORDS_ON: [&str; 2] = ["exec", "lock"];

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
    let mut words = found.rest.iter().cloned();
    while let Some(word) = words.next() {
        if word == "--" {
            break;
        }
        if !word.starts_with('-') || word == "-" {
            line.arguments.push(word);
            break;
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
            let mut refusal = refuse(format!("flag provided but not defined: -{name}"));
            refusal.stderr.extend(suggest::flag(found.command, name).map(|question| question + "\n"));
            return Err(refusal);
        };
        let value = if flag.is_switch() {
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

/// The words that may ask for help: all before `--`, but of a `line` that could be split only the arguments, and none
/// that follow the name of another program.
pub(super) fn own_words<'a>(found: &'a Found<'_>, line: Option<&Line>) -> impl Iterator<Item = &'a String> {
    let first = line.map_or(0, |line| found.rest.len() - line.arguments.len());
    let count = match line {
        _ if !passes_words_on(found) => usize::MAX,
        // The command's own argument, and the word that names the program.
        Some(_) => 2,
        None => 0,
    };
    found.rest.iter().take_while(|word| *word != "--").skip(first).take(count)
}

fn passes_words_on(found: &Found<'_>) -> bool {
    found.path.last().is_some_and(|name| PASS_WORDS_ON.contains(name))
}

/// Refuses one of the command's flags after an argument, also a misspelt one. Go takes it for another argument, so that
/// `job stop web -purge` would stop the job without purging it.
pub(super) fn check_order(found: &Found<'_>, line: &Line) -> Result<(), Refusal> {
    let is_flag = |word: &&String| {
        let name = word.trim_start_matches('-').split('=').next().unwrap_or_default();
        let is_misspelt = || name.len() > 3 && suggest::flag(found.command, name).is_some();
        word.starts_with('-') && (table::find(found.command.flags, name).is_some() || is_misspelt())
    };
    match own_words(found, Some(line)).find(is_flag) {
        Some(late) => Err(Refusal::error(format!(
            "Options come before the arguments: put {late:?} before {:?}",
            line.arguments[0]
        ))),
        None => Ok(()),
    }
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
