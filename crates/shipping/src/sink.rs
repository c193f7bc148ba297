//! One sink: gathers a batch from the streams in turn, sends it until it is taken, and stores how far it has come.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use model::AllocId;
use parking_lot::Mutex;
use runtime::blocking::in_place;
use tokio::sync::Notify;

use crate::Shipper;
use crate::batch::{Line, Mark, Part, split_off_half};
use crate::read::Position;
use crate::sender::{Rejection, Sender};
use crate::stream::Stream;

/// A batch ends with the turn that takes it beyond this many bytes.
const BATCH_BYTES: usize = 512 << 10;
/// Further losses are only counted while these wait.
const NOTICES_MAX: usize = 1_000;

pub(crate) struct Sink {
    name: String,
    sender: Sender,
    file: PathBuf,
    positions: Mutex<BTreeMap<String, Position>>,
    notices: Mutex<Vec<Part>>,
    /// Since when, and the last error.
    failing: Mutex<Option<(Instant, String)>>,
    pub(crate) woken: Notify,
}

pub(crate) async fn run(shipper: Arc<Shipper>, number: usize) {
    let (sink, mut last) = (&shipper.sinks[number], String::new());
    for counter in ["shipped_lines", "rejected_lines", "lost_bytes"] {
        sink.count(counter, 0);
    }
    loop {
        let batch = in_place(|| sink.gather(shipper.streams(), &mut last));
        let has_lines = batch.iter().any(|part| !part.lines.is_empty());
        let reached = Vec::from_iter(batch.iter().filter_map(|part| Some((part.stream.clone(), part.next?))));
        if has_lines {
            sink.deliver(batch).await;
        }
        for (stream, next) in reached {
            sink.positions.lock().entry(stream.key.clone()).and_modify(|position| *position = next);
        }
        if !has_lines {
            sink.woken.notified().await;
        } else if let Err(error) = in_place(|| sink.store()) {
            tracing::debug!(sink = sink.name, %error, "cannot store how far the logs are shipped; a restart repeats some");
        }
    }
}

impl Sink {
    pub(crate) fn new(name: &str, settings: &config::LogSink, state_dir: &Path) -> io::Result<Sink> {
        let file = state_dir.join(format!("log-sink-{name}.json"));
        let stored = std::fs::read(&file).ok().and_then(|text| {
            serde_json::from_slice(&text)
                .inspect_err(
                    |error| tracing::warn!(?file, %error, "the logs are shipped from their start again"),
                )
                .ok()
        });
        Ok(Sink {
            name: name.to_owned(),
            sender: Sender::new(settings)
                .map_err(|why| io::Error::other(format!("client.log_sink {name:?}: {why}")))?,
            file,
            positions: Mutex::new(stored.unwrap_or_default()),
            notices: Mutex::default(),
            failing: Mutex::default(),
            woken: Notify::new(),
        })
    }

    pub(crate) fn resume(&self, stream: &Stream) {
        // The first read tells of a file that is gone.
        let _ = self.positions.lock().entry(stream.key.clone()).or_default().open(stream);
    }

    pub(crate) fn has_all_of(&self, stream: &Stream) -> bool {
        self.left_of(stream) == 0
    }

    pub(crate) fn forget(&self, alloc: AllocId, streams: &[Arc<Stream>]) {
        for stream in streams.iter().filter(|stream| !self.has_all_of(stream)) {
            self.tell_of_loss(
                stream,
                self.left_of(stream),
                "the allocation was removed before the sink took them",
            );
        }
        let start = alloc.text();
        self.positions.lock().retain(|key, _| !key.starts_with(&start));
        if let Err(error) = self.store() {
            tracing::debug!(sink = self.name, %error, "cannot store how far the logs are shipped");
        }
    }

    pub(crate) fn failure(&self, at_least: Duration) -> Option<String> {
        let failing = self.failing.lock().clone().filter(|(since, _)| since.elapsed() >= at_least);
        failing.map(|(_, error)| format!("{}: {error:.200}", self.name))
    }

    fn left_of(&self, stream: &Stream) -> u64 {
        self.position(stream).map_or(0, |position| position.left(&stream.seen.lock()))
    }

    fn position(&self, stream: &Stream) -> Option<Position> {
        self.positions.lock().get(&stream.key).copied()
    }

    /// `last` is the stream that had the last turn.
    fn gather(&self, mut streams: Vec<Arc<Stream>>, last: &mut String) -> Vec<Part> {
        let first = streams.iter().position(|stream| stream.key == *last).map_or(0, |at| at + 1);
        streams.rotate_left(first);
        let mut waiting = VecDeque::from_iter(
            streams.into_iter().filter_map(|stream| Some((self.position(&stream)?, stream))),
        );
        let (mut batch, mut size) = (std::mem::take(&mut *self.notices.lock()), 0);
        while size < BATCH_BYTES
            && let Some((mut position, stream)) = waiting.pop_front()
        {
            if position.idle_at == Some(stream.seen.lock().version) {
                continue;
            }
            let part = Part { lines: position.read(&stream), stream: stream.clone(), next: Some(position) };
            self.count_losses(&part);
            size += part.size();
            last.clone_from(&stream.key);
            batch.push(part);
            waiting.push_back((position, stream));
        }
        batch
    }

    /// A request that the sink rejects as a whole goes again in halves, so that one task's line costs no other task's.
    async fn deliver(&self, mut batch: Vec<Part>) {
        batch.retain(|part| !part.lines.is_empty());
        let mut requests = vec![batch];
        while let Some(mut request) = requests.pop() {
            let rejection = self.sender.deliver(&request, |error| self.note_failure(error)).await;
            let of_all = rejection.as_ref().filter(|rejection| rejection.lines == u64::MAX);
            match of_all.and_then(|_| split_off_half(&mut request)) {
                Some(later) => requests.extend([later, request]),
                None => self.account(&request, rejection),
            }
        }
    }

    fn account(&self, batch: &[Part], rejection: Option<Rejection>) {
        let lines = batch.iter().map(|part| part.lines.len() as u64).sum::<u64>();
        let rejected = rejection.as_ref().map_or(0, |rejection| rejection.lines.min(lines));
        self.count("shipped_lines", lines - rejected);
        if let Some(Rejection { why, .. }) = &rejection {
            self.count("rejected_lines", rejected);
            self.note_failure(why);
            // The sink does not say which lines they were. A notice that is itself rejected causes no further one.
            for part in batch.iter().filter(|part| part.next.is_some() && !part.lines.is_empty()) {
                let bytes =
                    part.lines.iter().map(|line| line.text.len() as u64 + 1).sum::<u64>() * rejected / lines;
                self.tell_of_loss(
                    &part.stream,
                    bytes,
                    &format!("the sink has rejected {rejected} of {lines} lines in one request"),
                );
            }
        }
        if rejected < lines && self.failing.lock().take().is_some() && rejected == 0 {
            tracing::info!(sink = self.name, "the log sink takes lines again");
        }
    }

    fn note_failure(&self, error: &str) {
        let mut failing = self.failing.lock();
        if failing.is_none() {
            tracing::warn!(sink = self.name, error, "the log sink has not taken all lines");
        }
        *failing = Some((failing.take().map_or_else(Instant::now, |(since, _)| since), error.to_owned()));
    }

    fn tell_of_loss(&self, stream: &Arc<Stream>, bytes: u64, why: &str) {
        let part = Part {
            stream: stream.clone(),
            lines: vec![Line::of_loss(runtime::Clock::system().now_ns(), bytes, why)],
            next: None,
        };
        self.count_losses(&part);
        let mut notices = self.notices.lock();
        if notices.len() < NOTICES_MAX {
            notices.push(part);
        }
        self.woken.notify_one();
    }

    fn count_losses(&self, part: &Part) {
        if let Some(Mark::Lost(bytes)) = part.lines.first().and_then(|line| line.mark) {
            self.count("lost_bytes", bytes);
        }
    }

    fn count(&self, what: &str, more: u64) {
        runtime::Metrics::global()
            .counter(&format!("nomad.client.logs.{what}"), &[("sink", &self.name)])
            .add(more);
    }

    fn store(&self) -> io::Result<()> {
        let positions = self.positions.lock();
        workdir::durable_file::write(&self.file, &serde_json::to_vec(&*positions)?, 0o600)
    }
}
