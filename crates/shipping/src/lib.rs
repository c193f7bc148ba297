//! Sends the output and the events of a node's tasks to its log sinks. The log files are the only buffer: each sink
//! stores how far it has come in each. See `docs/internals/log-shipping.md`.

mod batch;
mod otlp;
mod read;
mod sender;
mod sink;
mod stream;
mod syslog;
mod watcher;

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use model::AllocId;
use parking_lot::Mutex;
use tokio::task::JoinSet;

use sink::Sink;
pub use stream::Task;
use stream::{Kind, Stream};

/// All sinks of a node.
pub struct Shipper {
    sinks: Vec<Sink>,
    allocs: Mutex<BTreeMap<AllocId, Vec<Arc<Stream>>>>,
    watcher: watcher::Watcher,
    /// What has to be added to the time of a file, in nanoseconds.
    clock_correction: fn() -> i64,
}

impl Shipper {
    /// `state_dir` takes a file for each sink.
    ///
    /// # Errors
    /// A sink's settings cannot be used.
    pub fn new(
        sinks: &BTreeMap<String, config::LogSink>,
        state_dir: &Path,
        clock_correction: fn() -> i64,
    ) -> io::Result<Arc<Shipper>> {
        let sinks = sinks
            .iter()
            .map(|(name, settings)| Sink::new(name, settings, state_dir))
            .collect::<io::Result<_>>()?;
        Ok(Arc::new(Shipper {
            sinks,
            allocs: Mutex::default(),
            watcher: watcher::Watcher::new(),
            clock_correction,
        }))
    }

    /// Ships until it is dropped.
    pub async fn run(self: Arc<Self>) {
        let mut all = JoinSet::new();
        for number in 0..self.sinks.len() {
            all.spawn(sink::run(self.clone(), number));
        }
        all.spawn(watcher::run(self));
        all.join_all().await;
    }

    /// Call this before the task writes again, because a power cut may have shortened its files.
    pub fn add(&self, task: Task) {
        let task = Arc::new(task);
        let streams = Kind::ALL.map(|kind| Arc::new(Stream::new(task.clone(), kind)));
        self.allocs.lock().entry(task.alloc).or_default().extend(streams.clone());
        self.watcher.add(&task);
        for stream in &streams {
            self.sinks.iter().for_each(|sink| sink.resume(stream));
        }
        self.look(&streams);
    }

    /// Takes a task's events, each with its time in nanoseconds. Those that are known are left out.
    pub fn note(&self, alloc: AllocId, task: &str, is_running: bool, events: &[(i64, &str, &str)]) {
        let streams =
            Vec::from_iter(self.streams_of(alloc).into_iter().filter(|stream| stream.task.name == task));
        if streams.iter().filter(|stream| stream.note(is_running, events)).count() > 0 {
            self.look(&streams);
        }
    }

    /// True if every sink has all that the allocation has written.
    pub fn has_shipped(&self, alloc: AllocId) -> bool {
        let streams = self.streams_of(alloc);
        self.look(&streams);
        self.sinks.iter().all(|sink| streams.iter().all(|stream| sink.has_all_of(stream)))
    }

    /// Call this before the allocation's files go. What a sink lacks of them is counted as lost.
    pub fn remove(&self, alloc: AllocId) {
        let streams = self.allocs.lock().remove(&alloc).unwrap_or_default();
        self.look(&streams);
        self.watcher.remove(alloc);
        self.sinks.iter().for_each(|sink| sink.forget(alloc, &streams));
    }

    /// The names of the sinks that have been failing for this long, with their errors.
    pub fn failing_sink(&self, at_least: Duration) -> Option<String> {
        self.sinks
            .iter()
            .filter_map(|sink| sink.failure(at_least))
            .reduce(|all, next| format!("{all}; {next}"))
    }

    fn streams_of(&self, alloc: AllocId) -> Vec<Arc<Stream>> {
        self.allocs.lock().get(&alloc).cloned().unwrap_or_default()
    }

    fn streams(&self) -> Vec<Arc<Stream>> {
        self.allocs.lock().values().flatten().cloned().collect()
    }

    fn look(&self, streams: &[Arc<Stream>]) {
        streams.iter().for_each(|stream| stream.look((self.clock_correction)()));
        self.sinks.iter().for_each(|sink| sink.woken.notify_one());
    }
}
