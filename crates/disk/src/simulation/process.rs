//! A simulated process, which can die at any step.
//!
//! A process consists of its tasks. [`Live`] wraps each, stops polling it once the process is dead, and lets the code
//! inside find its process. The clock is tokio's, paused.

use std::cell::RefCell;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use super::draws::Draws;

/// A simulated process. Clones share it.
#[derive(Clone)]
pub struct Process {
    inner: Arc<Shared>,
}

struct Shared {
    alive: AtomicBool,
    /// Steps until the process dies; zero for never.
    steps: AtomicU64,
    /// Syncs until the process dies; zero for never.
    syncs: AtomicU64,
    /// The ends of the periods of slow applies and slow syncs.
    slow_until: Mutex<Slow>,
    died: Notify,
    draws: Mutex<Draws>,
}

#[derive(Default)]
struct Slow {
    apply: Option<Instant>,
    sync: Option<Instant>,
    /// No sync ends before this.
    stall: Option<Instant>,
    speed: Option<DiskSpeed>,
}

/// What a disk adds to each sync.
#[derive(Debug, Clone, Copy)]
pub struct DiskSpeed {
    pub latency: Duration,
    pub bytes_per_second: u64,
}

thread_local! {
    static CURRENT: RefCell<Option<Process>> = const { RefCell::new(None) };
}

impl Process {
    /// A process whose every draw follows from `seed`.
    pub fn new(seed: u64) -> Process {
        let draws = Mutex::new(Draws::new(seed));
        let (steps, syncs) = (AtomicU64::new(0), AtomicU64::new(0));
        let (alive, slow_until) = (AtomicBool::new(true), Mutex::default());
        let shared = Shared { alive, steps, syncs, slow_until, died: Notify::new(), draws };
        Process { inner: Arc::new(shared) }
    }

    pub fn is_alive(&self) -> bool {
        self.inner.alive.load(Ordering::Acquire)
    }

    /// Kills the process between two steps.
    pub fn kill(&self) {
        if self.inner.alive.swap(false, Ordering::AcqRel) {
            self.inner.died.notify_waiters();
        }
    }

    /// Kills the process after `steps` more polls of its tasks and operations of its disk.
    pub fn die_after(&self, steps: u64) {
        self.inner.steps.store(steps, Ordering::Release);
    }

    /// Kills the process in the given sync from now, before the write is durable.
    pub fn die_in_sync(&self, number: u64) {
        self.inner.syncs.store(number, Ordering::Release);
    }

    /// Slows down applies for `time`, so that followers get ahead of their leader.
    pub fn apply_slowly_for(&self, time: Duration) {
        self.inner.slow_until.lock().apply = Some(Instant::now() + time);
    }

    /// Slows down syncs for `time`.
    pub fn sync_slowly_for(&self, time: Duration) {
        self.inner.slow_until.lock().sync = Some(Instant::now() + time);
    }

    /// Holds every sync for `time`.
    pub fn stall_syncs_for(&self, time: Duration) {
        self.inner.slow_until.lock().stall = Some(Instant::now() + time);
    }

    /// Without this, a sync takes a few milliseconds whatever it writes.
    pub fn set_disk_speed(&self, speed: DiskSpeed) {
        self.inner.slow_until.lock().speed = Some(speed);
    }

    /// Cancels scheduled deaths and slowdowns.
    pub fn spare(&self) {
        self.die_after(0);
        self.die_in_sync(0);
        *self.inner.slow_until.lock() = Slow::default();
    }

    /// Waits until it is dead.
    pub async fn died(&self) {
        // Subscribe before the check, so that a death in between is not missed.
        let died = self.inner.died.notified();
        if self.is_alive() {
            died.await;
        }
    }

    /// A future that belongs to this process and is never polled again once that is dead.
    pub fn live<F: Future>(&self, future: F) -> Live<F> {
        Live { process: self.clone(), future: Some(Box::pin(future)) }
    }

    /// Decrements `left` and kills the process at zero.
    fn spend(&self, left: &AtomicU64) {
        let before = left.load(Ordering::Acquire);
        if before > 0 {
            left.store(before - 1, Ordering::Release);
            if before == 1 {
                self.kill();
            }
        }
    }
}

/// A future of a [`Process`].
pub struct Live<F> {
    process: Process,
    future: Option<Pin<Box<F>>>,
}

/// Restores the previous current process when dropped.
struct Restore(Option<Process>);

impl Drop for Restore {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}

impl<F: Future> Future for Live<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let process = self.process.clone();
        process.spend(&process.inner.steps);
        let _restore = Restore(CURRENT.replace(Some(process.clone())));
        if !process.is_alive() {
            self.future = None;
            return Poll::Pending;
        }
        let Some(future) = &mut self.future else { return Poll::Pending };
        let polled = future.as_mut().poll(context);
        // A process that died in this step returns no result.
        if process.is_alive() { polled } else { Poll::Pending }
    }
}

/// The process whose task is being polled.
pub(crate) fn current() -> Option<Process> {
    CURRENT.with_borrow(Clone::clone)
}

pub(crate) fn current_process_is_dead() -> bool {
    CURRENT.with_borrow(|current| current.as_ref().is_some_and(|process| !process.is_alive()))
}

/// An operation of the disk is a step at which a process may die.
pub(crate) fn spend_step() {
    if let Some(process) = current() {
        process.spend(&process.inner.steps);
    }
}

/// Counts a sync, in which the process may die.
pub(crate) fn spend_sync() {
    if let Some(process) = current() {
        process.spend(&process.inner.syncs);
    }
}

/// The longest delay of a slow apply.
const SLOW_MS: u64 = 1_000;

/// The longest delay of a normal sync.
const SYNC_MS: u64 = 6;
const SLOW_SYNC_MS: u64 = 400;

/// Delays an apply if the current process is slow.
pub async fn apply_delay() {
    let Some(process) = current() else { return };
    let until = process.inner.slow_until.lock().apply;
    if until.is_some_and(|until| Instant::now() < until) {
        let wait = process.inner.draws.lock().below(SLOW_MS);
        tokio::time::sleep(Duration::from_millis(wait)).await;
    }
}

/// Waits as long as a sync takes.
pub async fn sync_delay() {
    let until = current().and_then(|process| process.inner.slow_until.lock().sync);
    let longest_ms = if until.is_some_and(|until| Instant::now() < until) { SLOW_SYNC_MS } else { SYNC_MS };
    tokio::time::sleep(Duration::from_millis(draw().unwrap_or(0) % longest_ms)).await;
}

/// Waits until the disk has written `bytes`.
pub async fn write_delay(bytes: usize) {
    let Some(process) = current().filter(|_| bytes > 0) else { return };
    let Slow { stall, speed, .. } = *process.inner.slow_until.lock();
    if let Some(until) = stall {
        tokio::time::sleep_until(until).await;
    }
    if let Some(DiskSpeed { latency, bytes_per_second }) = speed {
        tokio::time::sleep(latency + Duration::from_micros(bytes as u64 * 1_000_000 / bytes_per_second))
            .await;
    }
}

/// A random number of the current process; `None` outside a simulation.
pub fn draw() -> Option<u64> {
    current().map(|process| process.inner.draws.lock().next_number())
}

impl fmt::Debug for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Process").field("alive", &self.is_alive()).finish_non_exhaustive()
    }
}
