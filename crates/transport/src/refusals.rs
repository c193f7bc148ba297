//! Logs refused peers, without letting one that retries fill the log.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// The same line is logged once in this time.
const REPEAT_AFTER: Duration = Duration::from_secs(10);
/// Most lines in that time.
const LINES_MAX: usize = 100;

static RECENT: Mutex<BTreeMap<(IpAddr, String), Instant>> = Mutex::new(BTreeMap::new());

/// Warns that a peer was refused, unless the same was logged in the last ten seconds.
pub fn log_refusal(ip: IpAddr, reason: &str) {
    let mut recent = RECENT.lock();
    let (now, line) = (Instant::now(), (ip, reason.to_owned()));
    recent.retain(|_, logged| now - *logged < REPEAT_AFTER);
    if recent.len() < LINES_MAX && !recent.contains_key(&line) {
        recent.insert(line, now);
        drop(recent);
        tracing::warn!(peer = %ip, reason, "refused a peer");
    }
}
