//! Finds the next step for a message whose own words are Nomad's, a container engine's or a task's.

mod cluster;

use std::io::IsTerminal;

use crate::http::ApiClient;
use model::shell::drover;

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

/// Like [`to`] for what keeps a job's allocations from running. What the cluster says replaces the table's guess.
pub(crate) async fn to_job(client: &ApiClient, job_id: &str, message: &str) -> Vec<String> {
    let client = client.patient(false);
    let of_name = cluster::of_name(&client, message).await;
    let rest = message.lines().filter(|line| of_name.is_none() || !has(line, cluster::UNRESOLVED));
    let mut hints = to(&Vec::from_iter(rest).join("\n"), About::Allocation);
    let of_volume = cluster::of_denied_volume(&client, job_id, message).await;
    hints.extend(
        of_name.into_iter().chain(of_volume).map(|hint| format!("Hint: {}", crate::output::visible(&hint))),
    );
    hints
}

/// Docker's `--tail 10` cannot be refused, because the prefix of an allocation's ID may be a number too.
pub(crate) fn to_words(words: &[std::ffi::OsString]) -> Option<String> {
    let words =
        Vec::from_iter(words.iter().filter_map(|word| word.to_str()).flat_map(|word| word.split('=')));
    let is_count = |word: &str| word.len() < 5 && word.parse::<u16>().is_ok_and(|count| count > 1);
    let pair = words.windows(2).find(|pair| ["-tail", "--tail"].contains(&pair[0]) && is_count(pair[1]))?;
    let logs = drover("job logs -tail").flag("-n=", pair[1]).argument("JOB");
    words[..2].contains(&"logs").then(|| format!("Hint: -tail takes no number. Write: {logs}"))
}

fn entries(about: About) -> impl Iterator<Item = (&'static str, &'static str)> {
    let section = TABLE.split("\n# ").nth(1 + about as usize).unwrap_or_default();
    section.split("\n\n").skip(1).filter_map(|entry| entry.trim().split_once('\n'))
}

fn has(message: &str, phrases: &str) -> bool {
    phrases.split(" | ").any(|one| one.split(" … ").all(|part| message.contains(part)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_that_the_engine_refuses_gets_a_hint_also_if_the_message_is_cut() {
        let hints = to("driver failed programming external connectivity: Bind for 172…", About::Allocation);
        assert!(hints.concat().contains("another static port"), "{hints:?}");
    }
}
