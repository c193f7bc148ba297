//! What an operator learns about a sink: its counters, lines in the agent's log, and why it needs attention.

use std::time::Duration;

use parking_lot::Mutex;
use runtime::metrics::Counter;
use tokio::time::Instant;

use crate::sender::ATTEMPT_LIMIT;
use crate::stream::Stream;

/// How long a loss needs attention. An alert must have the time to fire.
const LOSS_SHOWN: Duration = Duration::from_secs(600);

pub(crate) struct Health {
    pub(crate) sink: String,
    /// Each attempt counts, whatever becomes of it.
    pub(crate) sent_lines: Counter,
    /// The agent is done with these, and will not send them again.
    pub(crate) shipped_lines: Counter,
    /// The sink has said that it has these. Syslog cannot say so.
    pub(crate) confirmed_lines: Counter,
    pub(crate) rejected_lines: Counter,
    lost_bytes: Counter,
    troubles: Mutex<Troubles>,
}

/// A text stays as it was reported, because each change is a write on the servers.
#[derive(Default)]
struct Troubles {
    failure: Option<Failure>,
    /// The start of the attempt that is under way.
    attempt: Option<Instant>,
    /// The time of the last loss, and the cause of the first.
    loss: Option<(Instant, String)>,
}

struct Failure {
    since: Instant,
    error: String,
    is_reported: bool,
}

impl Health {
    pub(crate) fn new(sink: &str) -> Health {
        let counter = |name: &str| runtime::Metrics::global().counter(name, &[("sink", sink)]);
        Health {
            sink: sink.to_owned(),
            shipped_lines: counter("nomad.client.logs.shipped_lines"),
            sent_lines: counter("nomad.client.logs.sent_lines"),
            confirmed_lines: counter("nomad.client.logs.confirmed_lines"),
            rejected_lines: counter("nomad.client.logs.rejected_lines"),
            lost_bytes: counter("nomad.client.logs.lost_bytes"),
            troubles: Mutex::default(),
        }
    }

    pub(crate) fn begin_attempt(&self) {
        self.troubles.lock().attempt = Some(Instant::now());
    }

    /// Returns when it began.
    pub(crate) fn end_attempt(&self) -> Instant {
        self.troubles.lock().attempt.take().unwrap_or_else(Instant::now)
    }

    /// Takes since when the sink has failed, and the error; or `None` if it takes all lines.
    pub(crate) fn set_failure(&self, now: Option<(Instant, &str)>) {
        let failure = &mut self.troubles.lock().failure;
        *failure = match (failure.take(), now) {
            (None, None) => None,
            (Some(_), None) => {
                tracing::info!(sink = self.sink, "the log sink takes lines again");
                None
            }
            (Some(before), Some((since, _))) if before.is_reported => Some(Failure { since, ..before }),
            (before, Some((since, error))) => {
                if before.is_none() {
                    tracing::warn!(sink = self.sink, error, "the log sink has not taken all lines");
                }
                Some(Failure { since, error: error.to_owned(), is_reported: false })
            }
        };
    }

    pub(crate) fn note_loss(&self, stream: &Stream, bytes: u64, why: &str) {
        self.lost_bytes.add(bytes);
        let loss = &mut self.troubles.lock().loss;
        let earlier = loss.take().filter(|(at, _)| at.elapsed() < LOSS_SHOWN);
        if earlier.is_none() {
            tracing::warn!(sink = self.sink, stream = stream.key, bytes, why, "log lines are lost");
        }
        *loss = Some((Instant::now(), earlier.map_or_else(|| why.to_owned(), |(_, why)| why)));
    }

    /// The sink's name and its trouble, if it has failed for this long or has lost lines.
    pub(crate) fn trouble(&self, patience: Duration) -> Option<String> {
        let mut troubles = self.troubles.lock();
        let mut texts = Vec::new();
        if let Some((_, why)) = troubles.loss.as_ref().filter(|(at, _)| at.elapsed() < LOSS_SHOWN) {
            texts.push(format!("lines were lost in the last ten minutes, because {why:.200}"));
        }
        if let Some(failure) = &mut troubles.failure {
            failure.is_reported = failure.since.elapsed() >= patience;
            if failure.is_reported {
                texts.insert(0, format!("{:.200}", failure.error));
            }
        } else if troubles.attempt.is_some_and(|began| began.elapsed() >= patience.max(ATTEMPT_LIMIT)) {
            texts.insert(0, "it hangs, or is very slow".to_owned());
        }
        (!texts.is_empty()).then(|| format!("{}: {}", self.sink, texts.join("; ")))
    }
}
