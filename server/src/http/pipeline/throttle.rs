//! Limits how often one token or address may ask, and how many of its requests may be open.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use config::Limits;
use parking_lot::Mutex;

use app::access::{Requester, RequesterKind};
use app::requests::error::ApiError;

/// Idle callers are not removed while there are fewer than this.
pub const SWEEP_MIN: usize = 1_024;

/// What each caller of one agent has used.
#[derive(Default)]
pub struct Throttle(Mutex<Callers>);

#[derive(Default)]
struct Callers {
    usage: HashMap<Key, Usage>,
    /// Twice the size after the last sweep, so that sweeping costs O(1) for each request.
    sweep_at: usize,
}

#[derive(PartialEq, Eq, Hash)]
pub enum Key {
    Token(String),
    Address(IpAddr),
    Login(IpAddr),
    /// The renewals of one member.
    Machine(model::NodeId),
    /// The attempts to join from one address, or from all.
    Applicant(Option<IpAddr>),
}

struct Usage {
    /// When the whole allowance is available again. Each request moves this ahead by its share of the period.
    restored_at: Instant,
    open: OpenRequest,
}

/// Counts as one open request until it is dropped.
pub type OpenRequest = Arc<()>;

impl Throttle {
    pub(crate) fn login(&self, limits: &Limits, ip: IpAddr) -> Result<(), ApiError> {
        let limit = limits.http_max_logins_per_minute;
        let taken = self.take(Key::Login(ip), limit, Duration::from_mins(1), Instant::now());
        taken.map(drop).map_err(|wait| refusal(limit, "logins a minute", "http_max_logins_per_minute", wait))
    }

    pub(crate) fn request(
        &self,
        limits: &Limits,
        requester: &Requester,
        ip: IpAddr,
    ) -> Result<OpenRequest, ApiError> {
        let key = match requester.kind {
            RequesterKind::Management | RequesterKind::Client => Key::Token(requester.accessor_id.clone()),
            RequesterKind::Identity => Key::Token(requester.name.clone()),
            // Otherwise each invented token would get an allowance of its own.
            RequesterKind::Unchecked | RequesterKind::Anonymous | RequesterKind::Unknown => Key::Address(ip),
        };
        let (rate, open_max) = (limits.http_max_requests_per_second, limits.http_max_open_requests);
        let taken = self.take(key, rate, Duration::from_secs(1), Instant::now());
        let (open, count) =
            taken.map_err(|wait| refusal(rate, "requests a second", "http_max_requests_per_second", wait))?;
        if open_max > 0 && count > open_max as usize {
            return Err(refusal(open_max, "open requests", "http_max_open_requests", Duration::ZERO));
        }
        Ok(open)
    }

    /// How many callers are remembered.
    pub fn caller_count(&self) -> usize {
        self.0.lock().usage.len()
    }

    /// Takes one of `limit` requests in `period`. Returns it and the number of open ones, or else the time to wait.
    pub fn take(
        &self,
        key: Key,
        limit: u32,
        period: Duration,
        now: Instant,
    ) -> Result<(OpenRequest, usize), Duration> {
        let mut callers = self.0.lock();
        if callers.usage.len() >= callers.sweep_at.max(SWEEP_MIN) {
            callers.usage.retain(|_, usage| usage.restored_at > now || Arc::strong_count(&usage.open) > 1);
            callers.sweep_at = 2 * callers.usage.len();
        }
        let usage =
            callers.usage.entry(key).or_insert_with(|| Usage { restored_at: now, open: Arc::default() });
        let restored_at = usage.restored_at.max(now) + period.checked_div(limit).unwrap_or_default();
        if restored_at > now + period {
            return Err(restored_at - (now + period));
        }
        usage.restored_at = restored_at;
        Ok((usage.open.clone(), Arc::strong_count(&usage.open) - 1))
    }
}

fn refusal(limit: u32, unit: &str, key: &str, wait: Duration) -> ApiError {
    let text = format!("more than {limit} {unit}; raise limits.{key} to allow more");
    ApiError::Throttled { text, retry_after_seconds: wait.as_secs() + 1 }
}
