//! An entry of `retry_join` that asks a cloud or a program for addresses. Reading one sends no request.

mod providers;
#[cfg(test)]
mod tests;
mod words;

use std::fmt;

use self::words::Words;
use crate::{aws, google};

const HIDDEN: &str = "<redacted>";
const EXEC: &str = "exec=";

/// An entry such as `provider=aws tag_key=role tag_value=server`. It is displayed without its secrets.
#[derive(Clone)]
pub struct LookUp {
    pub source: Source,
    /// The port of the addresses that are found, if the entry names one.
    pub port: Option<u16>,
    /// Sentences about the keys and values that its provider does not know.
    pub warnings: Vec<String>,
    shown: String,
}

/// What a look-up asks.
#[derive(Clone)]
pub enum Source {
    Aws(aws::Instances),
    Google(google::Instances),
    Program { path: String, arguments: Vec<String> },
}

/// Why an entry cannot be used. No text quotes a value that may be secret.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidLookUp {
    #[error(
        "{0} is not supported; Drover asks provider=aws (EC2) and provider=gce itself, and \"exec=PROGRAM ARGS\" \
         takes the addresses that any program prints"
    )]
    Unsupported(String),
    #[error("word {0} of an entry is not key=value; put a value with spaces in double quotes")]
    Word(usize),
    #[error("an entry needs {0}")]
    Missing(&'static str),
    #[error("{key} {problem}")]
    Value { key: String, problem: String },
}

impl LookUp {
    /// False for an address or a template. An entry with a mistyped `provider` counts, because it may hold a secret.
    pub fn is_one(entry: &str) -> bool {
        entry.trim_start().starts_with(EXEC)
            || entry.contains("provider=")
            || entry.contains('=') && !entry.contains("{{")
    }

    /// Reads an entry for which [`LookUp::is_one`] holds.
    pub fn parse(entry: &str) -> Result<LookUp, InvalidLookUp> {
        if let Some(line) = entry.trim_start().strip_prefix(EXEC) {
            return LookUp::of_program(line);
        }
        let mut words = Words::read(entry)?;
        let mut warnings = Vec::new();
        let source = providers::source(&mut words, &mut warnings)?;
        let port = words.parsed("port", |text| {
            text.parse().ok().filter(|port: &u16| *port != 0).ok_or("must be 1 to 65535")
        })?;
        let ignored = |name| format!("the provider has no key {name}, so it has no effect");
        warnings.extend(words.unread().into_iter().map(ignored));
        Ok(LookUp { source, port, warnings, shown: words.shown() })
    }

    /// Any entry of a list of servers, as a log or the API may show it.
    pub fn shown(entry: &str) -> String {
        match LookUp::is_one(entry) {
            true => LookUp::parse(entry).map_or_else(|_| HIDDEN.to_owned(), |look_up| look_up.shown),
            false => entry.to_owned(),
        }
    }

    /// As in Nomad, blanks separate the words, and there is neither a shell nor quoting.
    fn of_program(line: &str) -> Result<LookUp, InvalidLookUp> {
        let mut words = line.split_whitespace().map(str::to_owned);
        let path = words.next().ok_or(InvalidLookUp::Missing("a program after exec="))?;
        let arguments: Vec<String> = words.collect();
        let shown =
            if arguments.is_empty() { format!("{EXEC}{path}") } else { format!("{EXEC}{path} {HIDDEN}") };
        Ok(LookUp { source: Source::Program { path, arguments }, port: None, warnings: Vec::new(), shown })
    }
}

impl fmt::Display for LookUp {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.shown)
    }
}
