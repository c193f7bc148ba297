//! Prints one stream of one task, completely and once, however often its connection breaks.

use std::cell::Cell;
use std::pin::pin;
use std::time::Duration;

use futures::StreamExt;
use tokio::time::{Instant, sleep, timeout};

use super::position::Position;
use crate::console::{Console, Stream};
use crate::frames::{Frame, Frames};
use crate::http::{ApiClient, HttpError, path_segment};
use crate::output::Prefixed;

/// An idle stream has a heartbeat every second, so this much silence means that the node is gone.
const SILENCE_MAX: Duration = Duration::from_secs(15);
/// How long the node of a task that has ended may be away before its output is given up.
const PATIENCE: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(200);
const PAUSE_AFTER_ERROR: Duration = Duration::from_millis(500);

/// A task of an allocation.
pub(super) struct Source {
    path: String,
    task: String,
    /// For messages.
    title: String,
    /// The servers say that it writes no more.
    pub(super) ended: Cell<bool>,
    /// A request for its logs has failed.
    pub(super) stalled: Cell<bool>,
    /// Its node says that some output has not reached the log files.
    pub(super) has_gap: Cell<bool>,
}

impl Source {
    pub(super) fn new(alloc: &str, shown: &str, task: &str) -> Source {
        Source {
            path: format!("/v1/client/fs/logs/{}", path_segment(alloc)),
            task: task.to_owned(),
            title: format!("task {task:?} of allocation {shown:?}"),
            ended: Cell::new(false),
            stalled: Cell::new(false),
            has_gap: Cell::new(false),
        }
    }

    pub(super) fn warn_of_gap(&self, console: Console) {
        if self.has_gap.get() {
            let title = &self.title;
            console.error(format!("The output of {title} is incomplete: its node could not store all of it"));
        }
    }
}

/// Prints the stream until its task has ended. Unless it is `raw`, only whole lines are printed.
pub(super) async fn read(client: &ApiClient, console: Console, source: &Source, stream: Stream, raw: bool) {
    let mut log =
        Log { client, console, source, stream, printed: Position::default(), lines: Prefixed::new("") };
    let mut failing_since = None;
    loop {
        // An agent that shuts down also ends a stream, so only a request after the task's end shows that it is complete.
        let ended = source.ended.get();
        match log.print_the_rest(!ended, raw).await {
            Ok(()) if ended => break,
            Ok(()) => sleep(PAUSE).await,
            Err(error) => {
                source.stalled.set(true);
                let in_vain = ended && failing_since.get_or_insert_with(Instant::now).elapsed() > PATIENCE;
                if in_vain || error.is_forbidden() || (ended && !error.may_pass()) {
                    console.error(format!(
                        "The {} of {} is incomplete: {error}",
                        stream.name(),
                        source.title
                    ));
                    break;
                }
                sleep(PAUSE_AFTER_ERROR).await;
            }
        }
    }
    console.pass_on(stream, &log.lines.end());
}

struct Log<'a> {
    client: &'a ApiClient,
    console: Console,
    source: &'a Source,
    stream: Stream,
    printed: Position,
    lines: Prefixed<'static>,
}

impl Log<'_> {
    async fn print_the_rest(&mut self, follow: bool, raw: bool) -> Result<(), HttpError> {
        let (client, source, stream) = (self.client, self.source, self.stream);
        if self.printed != Position::default() {
            let mut end = Position::default();
            frames(client, source, stream, ("end", "1"), false, |frame| end = Position::after(&frame))
                .await?;
            if end <= self.printed {
                return Ok(());
            }
        }
        // Rotation moves the origin of offsets, so the log is read from its start, and what was printed is skipped.
        let mut first = true;
        let print = |frame: Frame| {
            if self.printed.lacks_before(&frame, std::mem::take(&mut first)) {
                let name = stream.name();
                self.console.error(format!("Rotation may have removed unread {name} of {}", source.title));
            }
            let new = self.printed.advance(&frame);
            match raw {
                true => self.console.pass_on(stream, new),
                false => self.console.pass_on(stream, &self.lines.push(new)),
            }
        };
        frames(client, source, stream, ("start", "0"), follow, print).await
    }
}

async fn frames(
    client: &ApiClient,
    source: &Source,
    stream: Stream,
    (origin, offset): (&str, &str),
    follow: bool,
    mut take: impl FnMut(Frame),
) -> Result<(), HttpError> {
    let query = [
        ("task", source.task.as_str()),
        ("type", stream.name()),
        ("origin", origin),
        ("offset", offset),
        ("follow", if follow { "true" } else { "false" }),
    ];
    let silent = |_| HttpError::Body { reason: "the node does not answer".to_owned() };
    let mut chunks = pin!(timeout(SILENCE_MAX, client.stream(&source.path, &query)).await.map_err(silent)??);
    let mut decoder = Frames::default();
    while let Some(chunk) = timeout(SILENCE_MAX, chunks.next()).await.map_err(silent)? {
        decoder.push(&chunk?).map_err(|reason| HttpError::Body { reason })?.into_iter().for_each(&mut take);
    }
    Ok(())
}
