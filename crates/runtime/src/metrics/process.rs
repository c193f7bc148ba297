//! What this process uses, under the names of Prometheus's process collector and those of Go's runtime that have a
//! counterpart here.

use super::{Collector, Labels, Scrape};
use crate::clock::Clock;
use nix::sys::resource::{Resource, UsageWho, getrlimit, getrusage};
use nix::sys::time::TimeValLike;
use tokio::runtime::Handle;

/// Collects the figures of this process.
#[derive(Debug)]
pub struct Process {
    started_ns: i64,
}

impl Process {
    /// For a process that has just started.
    pub fn started() -> Self {
        Process { started_ns: Clock::system().now_ns() }
    }
}

impl Collector for Process {
    fn collect(&self, scrape: &mut Scrape) {
        let (none, host) = (Labels::default(), scrape.labels([]));
        let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
        let bytes = |key: &str| {
            let line = status.lines().find_map(|line| line.strip_prefix(key))?;
            Some(line.split_whitespace().next()?.parse::<f64>().ok()? * 1024.0)
        };
        let limit = |resource| getrlimit(resource).ok().map(|(soft, _)| soft as f64);
        let files = std::fs::read_dir("/proc/self/fd").ok().map(|open| open.count() as f64);
        let tasks = Handle::try_current().ok().map(|runtime| runtime.metrics().num_alive_tasks() as f64);
        for (name, labels, value) in [
            ("process.start_time_seconds", &none, Some(self.started_ns as f64 / 1e9)),
            ("process.resident_memory_bytes", &none, bytes("VmRSS:")),
            ("process.virtual_memory_bytes", &none, bytes("VmSize:")),
            ("process.virtual_memory_max_bytes", &none, limit(Resource::RLIMIT_AS)),
            ("process.open_fds", &none, files),
            ("process.max_fds", &none, limit(Resource::RLIMIT_NOFILE)),
            ("nomad.runtime.alloc_bytes", &host, bytes("RssAnon:")),
            ("nomad.runtime.sys_bytes", &host, bytes("VmRSS:")),
            ("nomad.runtime.num_goroutines", &host, tasks),
        ] {
            if let Some(value) = value {
                scrape.gauge(name, labels, value);
            }
        }
        if let Ok(usage) = getrusage(UsageWho::RUSAGE_SELF) {
            let spent_us = (usage.user_time() + usage.system_time()).num_microseconds();
            scrape.counter("process.cpu_seconds_total", &none, spent_us as f64 / 1e6);
        }
    }
}
