//! The buffer of recent events behind `/v1/event/stream`.
//!
//! It holds the objects themselves, shared with the state. They are encoded as JSON only for subscribers.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use raft::Batch;
use state::Event;
use tokio::sync::watch;

/// Number of commands whose events are kept for slow subscribers. The newest batch is always kept whole.
const KEPT_MAX: usize = 1_024;
/// Fewer commands are kept if they have more events than this, because each event keeps an old object in memory.
const EVENTS_MAX: usize = 32_768;
/// An old job or evaluation takes kilobytes for each of its groups. Commands beyond this many further groups are dropped
/// even from the configured buffer, so that a job with thousands of groups cannot fill the memory with its history.
pub const FURTHER_GROUPS_MAX: usize = 16_384;

/// The events of one command.
pub struct CommandEvents {
    /// Sequence number, counted from this server's start.
    pub number: u64,
    /// Index of the command.
    pub index: u64,
    pub events: Vec<Event>,
    /// The sum of [`further_groups`].
    further_groups: usize,
}

/// The buffered commands, oldest first. The sums spare each new batch a walk over all of them.
#[derive(Default)]
struct Kept {
    commands: VecDeque<Arc<CommandEvents>>,
    events: usize,
    further_groups: usize,
}

impl Kept {
    fn push(&mut self, command: CommandEvents) {
        self.events += command.events.len();
        self.further_groups += command.further_groups;
        self.commands.push_back(Arc::new(command));
    }

    /// Removes the oldest command, and returns its index.
    fn evict(&mut self) -> Option<u64> {
        let oldest = self.commands.pop_front()?;
        self.events -= oldest.events.len();
        self.further_groups -= oldest.further_groups;
        Some(oldest.index)
    }

    /// Only the limit on groups also applies to the last `buffer` commands.
    fn is_too_large(&self, buffer: usize) -> bool {
        let count = self.commands.len();
        self.further_groups > FURTHER_GROUPS_MAX
            || (count > buffer && (count > KEPT_MAX || self.events > EVENTS_MAX))
    }
}

pub struct Events {
    kept: Mutex<Kept>,
    newest: watch::Sender<u64>,
    /// Streams that wait for a lower sequence number are closed.
    first: AtomicU64,
    /// The buffer has all events after this index.
    complete_after: AtomicU64,
    /// Number of past commands replayed to a subscriber that gives no index.
    buffer: usize,
}

impl Events {
    pub fn new(buffer: usize) -> Self {
        Events {
            kept: Mutex::default(),
            newest: watch::Sender::new(0),
            first: AtomicU64::new(0),
            complete_after: AtomicU64::new(0),
            buffer,
        }
    }

    /// Notes that the next batch follows on the state with this index, whose own events this server has not seen.
    pub(crate) fn begin_after(&self, index: u64) {
        self.complete_after.store(index, Ordering::Release);
    }

    /// True if events at or after `index` may have left the buffer, or were never in it.
    pub fn has_lost(&self, index: u64) -> bool {
        let _no_eviction = self.kept.lock();
        index <= self.complete_after.load(Ordering::Acquire)
    }

    /// Appends the events of a batch of commands.
    pub fn keep(&self, batch: &Batch) {
        let (mut rest, mut commands) = (batch.events.as_slice(), 0);
        while let Some(&(index, _)) = rest.first() {
            let count = rest.iter().take_while(|(other, _)| *other == index).count();
            let (mine, later) = rest.split_at(count);
            rest = later;
            commands += 1;
            self.push(index, mine.iter().map(|(_, event)| event.clone()).collect());
        }
        let mut kept = self.kept.lock();
        while kept.commands.len() > commands
            && kept.is_too_large(self.buffer)
            && let Some(evicted) = kept.evict()
        {
            self.complete_after.store(evicted, Ordering::Release);
        }
    }

    fn push(&self, index: u64, events: Vec<Event>) {
        let further_groups = events.iter().map(further_groups).sum();
        let mut kept = self.kept.lock();
        let number = *self.newest.borrow() + 1;
        kept.push(CommandEvents { number, index, events, further_groups });
        drop(kept);
        self.newest.send_replace(number);
    }

    /// Clears the buffer and closes all streams. A snapshot changes the state without emitting any event.
    pub(crate) fn end(&self) {
        let mut kept = self.kept.lock();
        *kept = Kept::default();
        let number = *self.newest.borrow() + 1;
        self.first.store(number + 1, Ordering::Release);
        drop(kept);
        self.newest.send_replace(number);
    }

    /// The sequence number of the first buffered command at or after `index`. 0 selects the last `buffer` commands.
    pub fn number_at(&self, index: u64) -> u64 {
        let kept = &self.kept.lock().commands;
        let before = if index == 0 { kept.len().saturating_sub(self.buffer) } else { 0 };
        let mut from = kept.iter().skip(before);
        let found = from.find(|command| command.index >= index).map(|command| command.number);
        found.unwrap_or(*self.newest.borrow() + 1)
    }

    /// The sequence number of the last command.
    pub fn newest(&self) -> u64 {
        *self.newest.borrow()
    }

    /// Waits for the command with this sequence number. `None` closes the stream, also when the command has been
    /// evicted, so that a subscriber never misses events silently.
    pub async fn next(&self, number: u64) -> Option<Arc<CommandEvents>> {
        let mut newest = self.newest.subscribe();
        loop {
            if number > 0 && number < self.first.load(Ordering::Acquire) {
                return None;
            }
            {
                let kept = &self.kept.lock().commands;
                let oldest = kept.front().map_or(number, |oldest| oldest.number);
                let place = usize::try_from(number.checked_sub(oldest)?).ok()?;
                if let Some(found) = kept.get(place) {
                    return Some(found.clone());
                }
            }
            newest.changed().await.ok()?;
        }
    }
}

/// How many groups beyond the first the event's object describes.
pub fn further_groups(event: &Event) -> usize {
    let groups = match event {
        Event::Job { job, .. } | Event::JobRemoved { job, .. } => job.task_groups.len(),
        Event::Eval(eval) => eval.failed_tg_allocs.len() + eval.placed_metrics.len(),
        Event::Deployment(deployment) | Event::DeploymentRemoved(deployment) => deployment.task_groups.len(),
        _ => 0,
    };
    groups.saturating_sub(1)
}
