//! Parses argv by the rules of Go's flag package, with its error texts.
//!
//! `-name` equals `--name`. A boolean takes a value only after `=`; other flags also take the next word. Flags end at
//! the first non-flag, at `-` and at `--`. The last value of a repeated flag wins. Names and types of flags come from
//! the clap parser, so they are declared only once.

use super::go_value::GoError;
use super::{Found, Refusal, help, suggest};
use clap::error::{ContextKind, ContextValue};
use clap::{Arg, ArgAction};
use std::any::TypeId;
use std::collections::BTreeMap;
use std::error::Error;

/// Carries the order of `-var` and `-var-file`, which clap keeps in two lists. Users cannot give it.
const FILES_BEFORE_VAR: &str = "files-before-var";

/// The commands whose later arguments are the command line of another program.
const PASS_WORDS_ON: [&str; 3] = ["action", "exec", "lock"];

/// A command line normalized for clap.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct NormalLine {
    /// `--name` or `--name=value`.
    pub(crate) flags: Vec<String>,
    /// The positional arguments.
    pub(crate) arguments: Vec<String>,
}

/// Splits the words after a command's name into flags and arguments.
pub(crate) fn read(found: &Found<'_>, command: &clap::Command) -> Result<NormalLine, Refusal> {
    let refuse = |mut message: String| {
        if found.command.repeats_flag_errors {
            // Nomad parses these flags in a separate place, which repeats the error.
            message = format!("{message}\nError parsing arguments: {message:?}");
        }
        Refusal::flags(message, help::text(found))
    };
    let mut values: BTreeMap<String, Vec<String>> = BTreeMap::new();
    let mut arguments = Vec::new();
    let mut words = found.rest.iter().cloned();
    while let Some(word) = words.next() {
        if word == "--" {
            break;
        }
        if !word.starts_with('-') || word == "-" {
            arguments.push(word);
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
        let Some(flag) = flag(command, name).filter(|_| name != FILES_BEFORE_VAR) else {
            let mut refusal = refuse(format!("flag provided but not defined: -{name}"));
            refusal.stderr.extend(suggest::flag(command, name).map(|question| question + "\n"));
            return Err(refusal);
        };
        let value = if is_bool(flag) {
            let text = given.unwrap_or_else(|| "true".to_owned());
            match gotext::strconv::parse_bool(&text).ok() {
                Some(value) => value.to_string(),
                None => {
                    return Err(refuse(format!("invalid boolean value {text:?} for -{name}: parse error")));
                }
            }
        } else {
            match given.or_else(|| words.next()) {
                Some(value) => value,
                None => return Err(refuse(format!("flag needs an argument: -{name}"))),
            }
        };
        if name == "var" && self::flag(command, FILES_BEFORE_VAR).is_some() {
            let files = values.get("var-file").map_or(0, Vec::len);
            values.entry(FILES_BEFORE_VAR.to_owned()).or_default().push(files.to_string());
        }
        let values = values.entry(name.to_owned()).or_default();
        if !matches!(flag.get_action(), ArgAction::Append) {
            values.clear();
        }
        values.push(value);
    }
    arguments.extend(words);
    Ok(NormalLine { flags: spell(command, values), arguments })
}

/// Refuses one of the command's flags after an argument. Go takes it for another argument, so that `job stop web -purge`
/// would stop the job without purging it.
pub(crate) fn check_order(
    found: &Found<'_>,
    command: &clap::Command,
    line: &NormalLine,
) -> Result<(), Refusal> {
    let passes_on = found.path.last().is_some_and(|name| PASS_WORDS_ON.contains(name));
    if passes_on || found.rest.iter().any(|word| word == "--") {
        return Ok(());
    }
    let is_flag = |word: &&String| {
        let name = word.trim_start_matches('-').split('=').next().unwrap_or_default();
        word.starts_with('-') && flag(command, name).is_some()
    };
    match line.arguments.iter().find(is_flag) {
        Some(late) => Err(Refusal::error(format!(
            "Options come before the arguments: put {late:?} before {:?}",
            line.arguments[0]
        ))),
        None => Ok(()),
    }
}

/// Formats the flags for clap: a switch is present or absent, other flags become `--name=value`.
fn spell(command: &clap::Command, values: BTreeMap<String, Vec<String>>) -> Vec<String> {
    let mut flags = Vec::new();
    for (name, values) in values {
        let switch = flag(command, &name).is_some_and(|f| matches!(f.get_action(), ArgAction::SetTrue));
        for value in values {
            match (switch, value.as_str()) {
                (true, "true") => flags.push(format!("--{name}")),
                (true, _) => {}
                (false, _) => flags.push(format!("--{name}={value}")),
            }
        }
    }
    flags
}

fn flag<'a>(command: &'a clap::Command, name: &str) -> Option<&'a Arg> {
    command.get_arguments().find(|arg| arg.get_long() == Some(name))
}

/// Whether a flag takes a value only after `=`.
pub(crate) fn is_bool(flag: &Arg) -> bool {
    matches!(flag.get_action(), ArgAction::SetTrue)
        || flag.get_value_parser().type_id() == TypeId::of::<bool>()
}

/// Converts a clap error to Go's wording. After normalization, only invalid values remain as errors.
pub(crate) fn refuse(found: &Found<'_>, error: &clap::Error) -> Refusal {
    let text = |kind| match error.get(kind) {
        Some(ContextValue::String(text)) => Some(text.clone()),
        _ => None,
    };
    let message = match (text(ContextKind::InvalidArg), text(ContextKind::InvalidValue)) {
        (Some(flag), Some(value)) => {
            let name = flag.trim_start_matches('-').split([' ', '=']).next().unwrap_or_default();
            let said = error.source().and_then(|source| source.downcast_ref::<GoError>());
            let why = said.map_or_else(|| "parse error".to_owned(), ToString::to_string);
            format!("invalid value {value:?} for flag -{name}: {why}")
        }
        // Unreachable as long as a command's arity matches its argument struct.
        _ => error.kind().to_string(),
    };
    Refusal::flags(message, help::text(found))
}
