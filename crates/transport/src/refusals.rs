//! Logs refused peers, without letting callers who have shown no credentials fill the log.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// The same line is logged once in this time.
const REPEAT_AFTER: Duration = Duration::from_secs(10);
/// Most lines in that time.
const LINES_MAX: usize = 100;
/// After this many lines at once, one line is logged in each [`LINE_EVERY`].
const BURST_LINES: u32 = 1_000;
const LINE_EVERY: Duration = Duration::from_secs(1);
/// Most bytes of a text that a caller has chosen.
const TEXT_MAX: usize = 512;

static RECENT: Mutex<BTreeMap<(IpAddr, String), Instant>> = Mutex::new(BTreeMap::new());
static ALLOWANCE: Mutex<Allowance> = Mutex::new(Allowance { restored_at: None, told_at: None });

struct Allowance {
    /// When the whole burst is available again.
    restored_at: Option<Instant>,
    /// When the log last said that lines are left out.
    told_at: Option<Instant>,
}

/// Warns that a peer was refused, unless the same was logged in the last ten seconds.
pub fn log_refusal(ip: IpAddr, reason: &str) {
    let (mut recent, reason) = (RECENT.lock(), cut_for_log(reason));
    let (now, line) = (Instant::now(), (ip, reason.to_owned()));
    recent.retain(|_, logged| now - *logged < REPEAT_AFTER);
    if recent.len() < LINES_MAX && !recent.contains_key(&line) {
        recent.insert(line, now);
        drop(recent);
        if may_log_refusal() {
            tracing::warn!(peer = %ip, reason, "refused a peer");
        }
    }
}

/// Takes one line from the allowance that all refusals of callers without valid credentials share.
pub fn may_log_refusal() -> bool {
    let (mut allowance, now) = (ALLOWANCE.lock(), Instant::now());
    let restored_at = allowance.restored_at.map_or(now, |at| at.max(now)) + LINE_EVERY;
    if restored_at <= now + LINE_EVERY * BURST_LINES {
        allowance.restored_at = Some(restored_at);
        return true;
    }
    if allowance.told_at.is_none_or(|at| now - at >= Duration::from_mins(1)) {
        allowance.told_at = Some(now);
        drop(allowance);
        tracing::warn!("too many callers are refused to log each");
    }
    false
}

/// The beginning of a text whose length a caller chooses.
pub fn cut_for_log(text: &str) -> &str {
    &text[..text.floor_char_boundary(TEXT_MAX)]
}
