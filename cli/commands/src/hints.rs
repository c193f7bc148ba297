//! Finds the next step for a message whose own words are Nomad's, a container engine's or a task's.

use std::io::IsTerminal;

const TABLE: &str = include_str!("hints.txt");
const HINTS_MAX: usize = 2;

/// The sections of the table.
#[derive(Clone, Copy)]
pub(crate) enum About {
    Command,
    Allocation,
}

/// A line for each hint that fits.
pub(crate) fn to(message: &str, about: About) -> Vec<String> {
    let fitting = entries(about).filter(|(phrases, _)| match phrases.strip_prefix("at a terminal: ") {
        Some(phrases) => has(message, phrases) && std::io::stderr().is_terminal(),
        None => has(message, phrases),
    });
    fitting.take(HINTS_MAX).map(|(_, hint)| format!("Hint: {hint}")).collect()
}

/// Docker's `--tail 10` cannot be refused, because the prefix of an allocation's ID may be a number too.
pub(crate) fn to_words(words: &[std::ffi::OsString]) -> Option<String> {
    let words =
        Vec::from_iter(words.iter().filter_map(|word| word.to_str()).flat_map(|word| word.split('=')));
    let is_count = |word: &str| word.len() < 5 && word.parse::<u16>().is_ok_and(|count| count > 1);
    let pair = words.windows(2).find(|pair| ["-tail", "--tail"].contains(&pair[0]) && is_count(pair[1]))?;
    words[..2]
        .contains(&"logs")
        .then(|| format!("Hint: -tail takes no number. Write: drover job logs -tail -n={} JOB", pair[1]))
}

fn entries(about: About) -> impl Iterator<Item = (&'static str, &'static str)> {
    let section = TABLE.split("\n# ").nth(1 + about as usize).unwrap_or_default();
    section.split("\n\n").skip(1).filter_map(|entry| entry.trim().split_once('\n'))
}

fn has(message: &str, phrases: &str) -> bool {
    phrases.split(" | ").any(|one| one.split(" … ").all(|part| message.contains(part)))
}
