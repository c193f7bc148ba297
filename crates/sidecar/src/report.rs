//! The proxy's log, and its counts for each pair of services.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use jiff::Timestamp;
use parking_lot::Mutex;

use crate::refusal::Refusal;

/// Further pairs are served and logged, but have no series.
const PAIRS_MAX: usize = 2_000;
/// Different lines in one second. The counts have the rest.
const LINES_MAX: usize = 20;

#[derive(Clone, Copy)]
pub(crate) enum Direction {
    Inbound,
    Outbound,
}

#[derive(Default)]
pub(crate) struct Report {
    /// By their labels.
    pairs: Mutex<BTreeMap<String, Arc<Pair>>>,
    /// A second, and its lines.
    logged: Mutex<(i64, BTreeSet<String>)>,
}

#[derive(Default)]
pub(crate) struct Pair {
    names: String,
    pub(crate) opened: AtomicU64,
    pub(crate) closed: AtomicU64,
    /// Bytes to the peer.
    pub(crate) sent: AtomicU64,
    pub(crate) received: AtomicU64,
    refusals: Mutex<BTreeMap<Refusal, u64>>,
}

impl Report {
    pub(crate) fn pair(&self, direction: Direction, source: &str, destination: &str) -> Arc<Pair> {
        let direction = if let Direction::Inbound = direction { "inbound" } else { "outbound" };
        let labels = format!("direction={direction:?},source={source:?},destination={destination:?}");
        let new = || Arc::new(Pair { names: format!("{source} => {destination}"), ..Pair::default() });
        let mut pairs = self.pairs.lock();
        if pairs.len() < PAIRS_MAX || pairs.contains_key(&labels) {
            pairs.entry(labels).or_insert_with(new).clone()
        } else {
            new()
        }
    }

    pub(crate) fn refusal(&self, pair: &Pair, refusal: Refusal, detail: &str) {
        *pair.refusals.lock().entry(refusal).or_default() += 1;
        self.log(format!("{}: {}", pair.names, refusal.with(detail)));
    }

    /// Writes the same line once a second at most.
    pub(crate) fn log(&self, line: String) {
        let (now, mut logged) = (Timestamp::now(), self.logged.lock());
        if logged.0 != now.as_second() {
            *logged = (now.as_second(), BTreeSet::new());
        }
        if logged.1.len() < LINES_MAX && logged.1.insert(line.clone()) {
            // Connections go on without a log.
            let _ = std::io::stderr().write_all(format!("{now:.3} {line}\n").as_bytes());
        }
    }

    /// In Prometheus's text format.
    pub(crate) fn metrics(&self) -> String {
        let (pairs, mut text) = (self.pairs.lock(), String::new());
        let mut add = |name: &str, kind: &str, value: fn(&Pair) -> u64| {
            text += &format!("# TYPE drover_mesh_{name} {kind}\n");
            text.extend(
                pairs
                    .iter()
                    .map(|(labels, pair)| format!("drover_mesh_{name}{{{labels}}} {}\n", value(pair))),
            );
        };
        add("connections_total", "counter", |pair| pair.opened.load(Relaxed));
        add("open_connections", "gauge", |pair| pair.opened.load(Relaxed) - pair.closed.load(Relaxed));
        add("sent_bytes_total", "counter", |pair| pair.sent.load(Relaxed));
        add("received_bytes_total", "counter", |pair| pair.received.load(Relaxed));
        text += "# TYPE drover_mesh_refusals_total counter\n";
        for (labels, pair) in pairs.iter() {
            for (refusal, count) in pair.refusals.lock().iter() {
                text +=
                    &format!("drover_mesh_refusals_total{{{labels},cause={:?}}} {count}\n", refusal.label());
            }
        }
        text
    }
}
