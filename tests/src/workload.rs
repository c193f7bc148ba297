//! The workload of fault runs. Workers register, update, stop and read, and record every response.
//!
//! [`registers`] contends for a few variables and jobs to produce histories. [`once`] registers jobs with unique names
//! and stops some, to detect lost writes. [`services`] places, scales and stops jobs, to exercise the scheduler.

pub mod chooser;
pub mod http;
pub mod once;
pub mod registers;
pub mod services;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use runtime::Mint;
use tokio::task::JoinHandle;
use tokio::time::sleep_until;

use crate::history::Operation;
use http::Http;

/// Maximum backlog that workers catch up on. Older operations are skipped, or a burst would follow every fault.
const BEHIND_MAX: Duration = Duration::from_millis(500);

#[derive(Debug, Clone)]
pub struct Options {
    /// HTTP addresses of the servers.
    pub addresses: Vec<String>,
    /// Number of workers on the shared variables and jobs.
    pub registers: usize,
    /// Number of shared variables, and of shared jobs.
    pub keys: usize,
    /// Number of workers that register unique names.
    pub once: usize,
    /// Number of workers that manage services.
    pub services: usize,
    /// Operations per second across all workers. Slow responses do not lower the rate while workers are free.
    pub rate: f64,
    pub seed: u64,
}

/// A job's expected state, according to its worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wanted {
    /// Running with this count.
    Running(u64),
    Stopped,
    /// The outcome of the last change is not known.
    Unknown,
}

/// The workers' records.
#[derive(Debug, Default)]
pub struct Record {
    /// Histories of the shared variables and jobs.
    pub operations: Vec<Operation>,
    /// The jobs with unique names.
    pub once: BTreeMap<String, Wanted>,
    pub services: BTreeMap<String, Wanted>,
    /// Acknowledged writes that a consistent read did not show: key and what was seen instead.
    pub missing: Vec<String>,
    /// Consistent reads right after an acknowledged write.
    pub read_back: u64,
}

/// State shared by all workers.
pub(crate) struct WorkerContext {
    pub(crate) http: Http,
    pub(crate) options: Options,
    pub(crate) mint: Mint,
    began: Instant,
    stop: AtomicBool,
    /// Operations with a definite answer.
    answered: AtomicU64,
    /// How many more operations may begin.
    allowed: AtomicU64,
    /// The due time of the last claimed operation.
    due: Mutex<Instant>,
    record: Mutex<Record>,
}

impl WorkerContext {
    /// µs since the load began.
    pub(crate) fn now(&self) -> u64 {
        u64::try_from(self.began.elapsed().as_micros()).unwrap_or(u64::MAX)
    }

    pub(crate) fn record(&self) -> MutexGuard<'_, Record> {
        self.record.lock()
    }

    pub(crate) fn answered(&self) {
        self.answered.fetch_add(1, Ordering::Relaxed);
    }

    /// A random server's address.
    pub(crate) fn any_server(&self) -> &str {
        let choice = self.mint.below(self.options.addresses.len() as u64);
        &self.options.addresses[usize::try_from(choice).unwrap_or(0)]
    }

    /// Claims the next operation and waits until it is due and allowed. Returns `false` once the workload has stopped.
    pub(crate) async fn turn(&self) -> bool {
        loop {
            sleep_until(self.next_due().into()).await;
            if self.stop.load(Ordering::Relaxed) {
                return false;
            }
            let take_one = |allowed: u64| allowed.checked_sub(1);
            if self.allowed.try_update(Ordering::Relaxed, Ordering::Relaxed, take_one).is_ok() {
                return true;
            }
        }
    }

    fn next_due(&self) -> Instant {
        let mean_us = 1e6 / self.options.rate;
        let gap = Duration::from_micros(self.mint.below((2.0 * mean_us) as u64));
        let mut due = self.due.lock();
        let earliest = Instant::now().checked_sub(BEHIND_MAX).unwrap_or(*due);
        *due = (*due).max(earliest) + gap;
        *due
    }
}

/// A running workload.
pub struct Workload {
    context: Arc<WorkerContext>,
    workers: Vec<JoinHandle<()>>,
}

impl Workload {
    /// Starts the workers.
    ///
    /// # Errors
    /// When no HTTP client can be made.
    pub fn start(options: Options) -> anyhow::Result<Workload> {
        let context = Arc::new(WorkerContext {
            http: Http::new()?,
            mint: Mint::seeded(options.seed),
            began: Instant::now(),
            stop: AtomicBool::new(false),
            answered: AtomicU64::new(0),
            allowed: AtomicU64::new(u64::MAX),
            due: Mutex::new(Instant::now()),
            record: Mutex::default(),
            options,
        });
        let mut workers = Vec::new();
        for number in 0..context.options.registers {
            workers.push(tokio::spawn(registers::work(context.clone(), number)));
        }
        for number in 0..context.options.once {
            workers.push(tokio::spawn(once::work(context.clone(), number)));
        }
        for number in 0..context.options.services {
            workers.push(tokio::spawn(services::work(context.clone(), number)));
        }
        Ok(Workload { context, workers })
    }

    /// Lets so many more operations begin, and then pauses the load until the next call. `None` lifts the limit.
    pub fn allow(&self, operations: Option<u64>) {
        self.context.allowed.store(operations.unwrap_or(u64::MAX), Ordering::Relaxed);
    }

    /// Operations that were answered so far.
    pub fn answered(&self) -> u64 {
        self.context.answered.load(Ordering::Relaxed)
    }

    /// Answered operations per second since the start.
    pub fn rate(&self) -> f64 {
        self.answered() as f64 / self.context.began.elapsed().as_secs_f64()
    }

    /// Stops the workers and returns their records.
    pub async fn stop(self) -> Record {
        self.context.stop.store(true, Ordering::Relaxed);
        futures::future::join_all(self.workers).await;
        std::mem::take(&mut *self.context.record())
    }
}
