//! Measures for how long a cluster acknowledges no write.
//!
//! The workload cannot tell that: its workers all end up waiting for the one server that a fault has silenced. The pulse
//! sends its writes at a fixed pace to each server in turn, whether or not the earlier ones were answered.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use reqwest::Method;
use serde_json::json;
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval};

use crate::workload::http::Http;

/// Writes a second. They are the measurement's resolution.
const RATE_MAX: f64 = 20.0;
/// The most that the pulse adds to the workload. It does not slow down with the servers, so it could overload them.
const SHARE_MAX: f64 = 0.2;

/// Writes until it is dropped.
pub(super) struct Pulse {
    /// The times of the acknowledgements, in order.
    acknowledged: Arc<Mutex<Vec<Instant>>>,
    _writer: JoinSet<()>,
}

impl Pulse {
    /// `load` is the workload's rate, in operations a second.
    pub(super) fn start(http: &Http, addresses: &[String], load: f64) -> Pulse {
        let pace = Duration::from_secs_f64(1.0 / RATE_MAX.min(load * SHARE_MAX));
        let acknowledged = Arc::<Mutex<Vec<Instant>>>::default();
        let mut writer = JoinSet::new();
        writer.spawn(write(http.clone(), addresses.to_vec(), pace, acknowledged.clone()));
        Pulse { acknowledged, _writer: writer }
    }

    /// The longest time without an acknowledgement between `from` and now.
    pub(super) fn longest_pause(&self, from: Instant) -> Duration {
        longest_pause(&self.acknowledged.lock(), from, Instant::now())
    }
}

async fn write(http: Http, addresses: Vec<String>, pace: Duration, acknowledged: Arc<Mutex<Vec<Instant>>>) {
    let mut pace = interval(pace);
    pace.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut open = JoinSet::new();
    for address in addresses.iter().cycle() {
        pace.tick().await;
        while open.try_join_next().is_some() {}
        let (http, acknowledged) = (http.clone(), acknowledged.clone());
        let url = format!("{address}/v1/var/chaos/pulse");
        open.spawn(async move {
            let body = json!({ "Items": { "value": "pulse" } });
            if http.ask(Method::PUT, url, Some(&body)).await.is_ok_and(|answer| answer.ok()) {
                // The clock is read under the lock, so that the list is in order.
                acknowledged.lock().push(Instant::now());
            }
        });
    }
}

/// Counts from the last acknowledgement before `from`, because a pause may have begun there.
pub fn longest_pause(acknowledged: &[Instant], from: Instant, until: Instant) -> Duration {
    let (earlier, later) = acknowledged.split_at(acknowledged.partition_point(|at| *at <= from));
    let times = [&[earlier.last().copied().unwrap_or(from)], later, &[until]].concat();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
}
