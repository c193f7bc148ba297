//! A server's metrics under Nomad's names, read from the state for each scrape. `docs/reference/metrics.md` lists them.
//!
//! Only the leader counts jobs, evaluations and nodes, so that a sum over all servers counts each once.

mod attention;
mod audience;
mod blocked;
mod followers;
mod jobs;
pub mod timers;
mod usage;

use runtime::metrics::{Collector, Scrape};

use crate::App;

pub use audience::audience_of;

/// The most objects for which one metric of [`attention`] or [`usage`] has a series.
const SERIES_MAX: usize = 1_000;

/// Gauges that a tenure keeps under `nomad.`, and that Nomad has under `nomad.nomad.`.
const OF_TENURE: [&str; 6] = [
    "broker.total_ready",
    "broker.total_unacked",
    "broker.total_pending",
    "broker.total_waiting",
    "broker.total_cancelable",
    "blocked_evals.total_blocked",
];

impl Collector for App {
    fn collect(&self, scrape: &mut Scrape) {
        let (state, stats, leads) = (self.state(), self.raft.stats(), self.leads());
        let host = scrape.labels([]);
        for name in OF_TENURE {
            let kept = self.metrics.gauge(&format!("nomad.{name}"), &[]);
            if !leads {
                kept.set(0.0);
            }
            scrape.gauge(&format!("nomad.nomad.{name}"), &host, kept.value());
        }
        let watched = if leads { state.nodes().filter(|node| !node.is_unreachable()).count() } else { 0 };
        for (name, value) in [
            ("nomad.nomad.heartbeat.active", watched as u64),
            ("nomad.nomad.plan.queue_depth", stats.queue_commands),
            ("nomad.raft.appliedIndex", stats.applied_log_index.unwrap_or(0)),
            ("nomad.raft.lastIndex", stats.last_log_index.unwrap_or(0)),
            ("nomad.raft.peers", self.raft.members().len() as u64),
            ("nomad.state.snapshotIndex", state.index()),
        ] {
            scrape.gauge(name, &host, value as f64);
        }
        let requests = self.metrics.summary("nomad.http.request", &[]).count();
        scrape.counter("nomad.nomad.rpc.request", &host, requests as f64);
        if leads {
            followers::collect(&self.raft, scrape);
            jobs::statuses(&state, scrape);
            jobs::summaries(&state, scrape);
            blocked::collect(&state, scrape);
            attention::collect(self, &state, scrape);
            usage::queues(&state, scrape);
            usage::holds(&state, self.clock.now_ns(), scrape);
            usage::quotas(&state, scrape);
        }
    }
}
