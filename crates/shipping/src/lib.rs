//! Sends the output and the events of a node's tasks to its log sinks. The log files are the only buffer: each sink
//! stores how far it has come in each. See `docs/internals/log-shipping.md`.

mod batch;
mod delivery;
mod events;
mod files;
mod gather;
mod health;
mod otlp;
mod position;
mod progress;
mod refusals;
mod route;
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

use model::{AllocId, TaskState};
use parking_lot::Mutex;
use runtime::blocking::in_place;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use sender::Target;
use sink::Sink;
pub use stream::Task;
use stream::{Kind, Stream};

const FINISH_POLL: Duration = Duration::from_millis(50);

/// What the shipper asks of its machine.
#[derive(Clone, Copy)]
pub struct Machine {
    /// What has to be added to the time of a file, in nanoseconds.
    pub clock_correction: fn() -> i64,
    /// See [`transport::proxy_for`].
    pub proxy_for: fn(&url::Url) -> Option<String>,
}

/// All sinks of a node.
pub struct Shipper {
    sinks: Vec<Sink>,
    allocs: Mutex<BTreeMap<AllocId, Vec<Arc<Stream>>>>,
    watcher: watcher::Watcher,
    machine: Machine,
}

impl Shipper {
    /// `state_dir` takes a file for each sink.
    ///
    /// # Errors
    /// A sink's settings cannot be used.
    pub fn new(
        sinks: &BTreeMap<String, config::LogSink>,
        state_dir: &Path,
        machine: Machine,
    ) -> io::Result<Arc<Shipper>> {
        let sinks = sinks.iter().map(|(name, settings)| match Target::new(settings, machine) {
            Ok(target) => Ok(Sink::new(name, target, state_dir)),
            Err(why) => Err(io::Error::other(format!("client.log_sink {name:?}: {why}"))),
        });
        let sinks = sinks.collect::<io::Result<_>>()?;
        Ok(Arc::new(Shipper { sinks, allocs: Mutex::default(), watcher: watcher::Watcher::new(), machine }))
    }

    /// Ships until it is dropped.
    pub async fn run(self: Arc<Self>) {
        let mut all = JoinSet::new();
        for number in 0..self.sinks.len() {
            let shipper = Arc::clone(&self);
            all.spawn(async move { delivery::run(&shipper.sinks[number]).await });
        }
        all.spawn(watcher::run(self));
        all.join_all().await;
    }

    /// Takes all tasks of an allocation at once, with their stored states, so that its oldest lines go first.
    /// Call this before they write again, because a power cut may have shortened their files.
    pub fn add(&self, tasks: Vec<(Task, Option<&TaskState>)>) {
        let mut streams = Vec::new();
        for (task, state) in tasks {
            let task = Arc::new(task);
            let own = Kind::ALL.map(|kind| Arc::new(Stream::new(task.clone(), kind, self.machine)));
            self.allocs.lock().entry(task.alloc).or_default().extend(own.clone());
            self.watcher.add(&task);
            if let Some(state) = state {
                self.note(task.alloc, &task.name, state);
            }
            streams.extend(own);
        }
        self.look(&streams);
        for sink in &self.sinks {
            let mut progress = sink.progress.lock();
            streams.iter().for_each(|stream| progress.add(stream));
            drop(progress);
            // Without its file, a new sink would be new to the next agent too, and miss a loss.
            in_place(|| sink.store());
        }
        self.wake();
    }

    /// Learns of a task's new events, and of its end.
    pub fn note(&self, alloc: AllocId, task: &str, state: &TaskState) {
        for stream in self.streams_of(alloc).iter().filter(|stream| stream.task.name == task) {
            if stream.note(state) {
                self.wake();
            }
        }
    }

    /// True if every sink has all that the allocation has written.
    pub fn has_shipped(&self, alloc: AllocId) -> bool {
        let streams = self.streams_of(alloc);
        self.look(&streams);
        self.sinks.iter().all(|sink| streams.iter().all(|stream| sink.progress.lock().left_of(stream) == 0))
    }

    /// Call this before the allocation's files go. What a sink lacks of them is counted as lost.
    pub fn remove(&self, alloc: AllocId) {
        let streams = self.allocs.lock().remove(&alloc).unwrap_or_default();
        self.look(&streams);
        self.watcher.remove(alloc);
        self.sinks.iter().for_each(|sink| sink.progress.lock().remove(alloc, &streams));
        self.wake();
    }

    /// The sinks that have been failing for this long or have lost lines, each with its name and the cause.
    pub fn trouble(&self, patience: Duration) -> Option<String> {
        let troubles = self.sinks.iter().filter_map(|sink| sink.health.trouble(patience));
        troubles.reduce(|all, next| format!("{all}; {next}"))
    }

    /// Waits until the sinks have what the tasks have written so far, and logs what is left after `limit`.
    /// Later output waits for the next call, or for the next agent.
    pub async fn finish(&self, limit: Duration) {
        let began = Instant::now();
        let streams = self.streams();
        self.watcher.stop();
        in_place(|| self.look(&streams));
        tracing::info!(?limit, "waiting for the log sinks before the agent ends");
        for sink in &self.sinks {
            while !sink.progress.lock().is_settled() && began.elapsed() < limit {
                sleep(FINISH_POLL).await;
            }
            in_place(|| sink.store());
            let progress = sink.progress.lock();
            if !progress.is_settled() {
                let bytes =
                    streams.iter().map(|stream| progress.left_of(stream)).fold(0, u64::saturating_add);
                tracing::warn!(
                    sink = sink.health.sink,
                    bytes,
                    "the log sink lacks lines that stay on this machine"
                );
            }
        }
    }

    fn streams_of(&self, alloc: AllocId) -> Vec<Arc<Stream>> {
        self.allocs.lock().get(&alloc).cloned().unwrap_or_default()
    }

    fn streams(&self) -> Vec<Arc<Stream>> {
        self.allocs.lock().values().flatten().cloned().collect()
    }

    fn look(&self, streams: &[Arc<Stream>]) {
        streams.iter().for_each(|stream| stream.look());
        self.wake();
    }

    fn wake(&self) {
        self.sinks.iter().for_each(|sink| sink.woken.notify_one());
    }
}
