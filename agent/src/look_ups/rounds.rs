//! The rounds of one look-up: when the next one begins, what it asks, and what the log says of it.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use client_agent::{DEFAULT_SERVER_PORT, RunError, run_program};
use cloud::{CloudError, LookUp, Source};
use runtime::Backoff;
use runtime::task::spawn_blocking;
use sorting::SliceOrder;
use tokio::time::sleep;

/// The first pause, and the interval at which an agent that needs no look-up checks that again.
const SHORT: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(60);
const ADDRESSES_MAX: usize = 256;
const COMPLAINT_BYTES_MAX: usize = 1024;

pub(super) struct Rounds {
    look_up: LookUp,
    backoff: Backoff,
    pause: Duration,
    /// The log has a line only when this changes.
    last: Option<Result<Vec<String>, String>>,
}

#[derive(Debug, thiserror::Error)]
enum LookUpError {
    #[error(transparent)]
    Cloud(#[from] CloudError),
    #[error("cannot run the program: {0}")]
    Run(#[from] RunError),
    #[error("the program ended with {0}: {1}")]
    Failed(std::process::ExitStatus, String),
    /// The word is left out, because a program may print anything.
    #[error("word {0} of the answer is not an IP address")]
    NoAddress(usize),
    #[error("the answer has {0} addresses, and the limit is {ADDRESSES_MAX}")]
    TooMany(usize),
    #[error(transparent)]
    Panic(#[from] tokio::task::JoinError),
}

impl Rounds {
    /// The pauses grow up to `interval`, because a cloud limits the requests of all agents together.
    pub(super) fn new(look_up: LookUp, interval: Duration) -> Rounds {
        let backoff = Backoff::new(SHORT.min(interval), interval);
        Rounds { look_up, backoff, pause: Duration::ZERO, last: None }
    }

    /// Waits until a round is due and wanted. Returns its `ip:port` addresses, or nothing after a failure.
    pub(super) async fn next(&mut self, is_wanted: &(dyn Fn() -> bool + Sync)) -> Option<Vec<String>> {
        sleep(self.pause).await;
        while !is_wanted() {
            self.backoff.reset();
            sleep(SHORT).await;
        }
        self.pause = self.backoff.ceiling() / 2 + self.backoff.next_delay() / 2;
        let outcome = addresses(&self.look_up).await.map_err(|error| error.to_string());
        if self.last.as_ref() != Some(&outcome) {
            let entry = self.look_up.to_string();
            match &outcome {
                Ok(found) if found.is_empty() => tracing::warn!(entry, "auto-join finds no server; retrying"),
                Ok(found) => tracing::info!(entry, servers = found.join(" "), "auto-join has found servers"),
                Err(error) => tracing::warn!(entry, error, "auto-join failed; retrying"),
            }
        }
        self.last.insert(outcome).clone().ok()
    }
}

async fn addresses(look_up: &LookUp) -> Result<Vec<String>, LookUpError> {
    let deadline = Instant::now() + TIMEOUT;
    let words = match look_up.source.clone() {
        Source::Aws(instances) => spawn_blocking(move || instances.addresses(deadline)).await??,
        Source::Google(instances) => spawn_blocking(move || instances.addresses(deadline)).await??,
        Source::Program { path, arguments } => printed_by(&path, &arguments).await?,
    };
    if words.len() > ADDRESSES_MAX {
        return Err(LookUpError::TooMany(words.len()));
    }
    let mut addresses = Vec::new();
    for (word, number) in words.iter().zip(1..) {
        let address = transport::with_port(word, look_up.port.unwrap_or(DEFAULT_SERVER_PORT));
        addresses
            .push(address.parse::<SocketAddr>().map_err(|_| LookUpError::NoAddress(number))?.to_string());
    }
    addresses.order();
    addresses.dedup();
    Ok(addresses)
}

async fn printed_by(path: &str, arguments: &[String]) -> Result<Vec<String>, LookUpError> {
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let printed = run_program(path.as_ref(), &arguments, Vec::new(), TIMEOUT).await?;
    if printed.status.success() {
        return Ok(String::from_utf8_lossy(&printed.stdout).split_whitespace().map(str::to_owned).collect());
    }
    // A program often repeats the argument that it refuses, or only the value of `--token=VALUE`.
    let mut secrets = gotext::Redaction::sparing_words();
    let values = arguments.iter().filter_map(|argument| Some(argument.split_once('=')?.1));
    arguments
        .iter()
        .copied()
        .chain(values)
        .filter(|text| !text.is_empty())
        .for_each(|text| secrets.add(text));
    Err(LookUpError::Failed(
        printed.status,
        secrets.shown(&printed.stderr, "<redacted>", COMPLAINT_BYTES_MAX),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn outcome(entry: &str) -> String {
        let found = addresses(&LookUp::parse(entry).unwrap()).await;
        found.map_or_else(|error| error.to_string(), |found| found.join(" "))
    }

    #[tokio::test]
    async fn a_program_prints_addresses_and_its_errors_hide_its_arguments() {
        assert_eq!(outcome("exec=echo ::1 127.0.0.1:5 ::1").await, "127.0.0.1:5 [::1]:4647");
        assert_eq!(outcome("exec=echo 127.0.0.1 hunter2").await, "word 2 of the answer is not an IP address");
        assert!(outcome("exec=/no/such/program").await.starts_with("cannot run the program: No such file"));
        let failed = outcome("exec=cat /no/hunter2").await;
        assert!(
            failed.contains("exit status: 1") && failed.contains("<redacted>") && !failed.contains("hunter2")
        );
    }
}
