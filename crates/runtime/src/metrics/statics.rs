//! Series of the process's registry as `static`s, for paths that cannot afford a lookup. Each appears at its first use.

use super::{Counter, Metrics, Series, Summary};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

/// A counter of events.
#[derive(Debug)]
pub struct Events {
    name: &'static str,
    counter: OnceLock<Counter>,
}

/// A summary of durations, ms.
#[derive(Debug)]
pub struct Timer {
    names: &'static [&'static str],
    summary: OnceLock<Summary>,
}

/// Records the time since [`Timer::start`] when it is dropped.
#[derive(Debug)]
#[must_use]
pub struct Timing<'a>(&'a Timer, Instant);

impl Events {
    pub const fn new(name: &'static str) -> Self {
        Events { name, counter: OnceLock::new() }
    }

    pub fn add(&self, events: u64) {
        let find = || Metrics::global().counter(self.name, &Metrics::global().host_label());
        self.counter.get_or_init(find).add(events);
    }
}

impl Timer {
    /// One summary under several names, where Nomad has several steps for what is one here.
    pub const fn new(names: &'static [&'static str]) -> Self {
        Timer { names, summary: OnceLock::new() }
    }

    /// Records a duration.
    pub fn observe(&self, took: Duration) {
        self.summary.get_or_init(|| self.register()).observe_duration(took);
    }

    /// Measures until the result is dropped.
    pub fn start(&self) -> Timing<'_> {
        Timing(self, Instant::now())
    }

    /// Measures a piece of work.
    pub fn time<T>(&self, work: impl FnOnce() -> T) -> T {
        let _timing = self.start();
        work()
    }

    fn register(&self) -> Summary {
        let (metrics, summary) = (Metrics::global(), Summary::default());
        for name in self.names {
            metrics.find_or_insert(
                name,
                &metrics.host_label(),
                |_| false,
                || Series::Summary(summary.clone()),
            );
        }
        summary
    }
}

impl Drop for Timing<'_> {
    fn drop(&mut self) {
        self.0.observe(self.1.elapsed());
    }
}
