//! Wall time of the agent, read in one place. It is the servers' time, so that a wrong clock moves no deadline.

use std::time::Duration;

use model::condition::CLOCK_OFF_SECONDS;
use parking_lot::Mutex;

const SECOND_NS: u64 = 1_000_000_000;
/// Clocks that drift apart differ by less than this between two messages of a server.
const DRIFT_MAX_NS: u64 = 60 * SECOND_NS;

/// When this machine has booted by the servers' clock, ns since 1970. Setting its own clock does not change that.
static BOOT_NS: Mutex<Option<i64>> = Mutex::new(None);
/// No server has confirmed the correction that an earlier agent has stored.
static IS_ASSUMED: Mutex<bool> = Mutex::new(false);

/// Now, ns since 1970.
pub(crate) fn now_ns() -> i64 {
    #[cfg(test)]
    if let Some(now_ns) = simulated::now_ns() {
        return now_ns;
    }
    let own_ns = machine_ns();
    own_ns.saturating_add(correction_at(own_ns))
}

/// Now by this machine's own clock, ns since 1970.
pub(crate) fn machine_ns() -> i64 {
    runtime::Clock::system().now_ns()
}

/// What has to be added to a time of this machine, ns. 0 unless its clock is off.
pub(crate) fn correction_ns() -> i64 {
    correction_at(machine_ns())
}

fn correction_at(own_ns: i64) -> i64 {
    let difference = BOOT_NS.lock().map(|boot_ns| boot_ns.saturating_add(uptime_ns()).saturating_sub(own_ns));
    difference.filter(|ns| ns.unsigned_abs() >= CLOCK_OFF_SECONDS.unsigned_abs() * SECOND_NS).unwrap_or(0)
}

/// Takes the servers' time, ns since 1970. A server that has none to give sends 0.
pub(crate) fn set(servers_ns: i64) {
    if servers_ns != 0 {
        *BOOT_NS.lock() = Some(servers_ns.saturating_sub(uptime_ns()));
        *IS_ASSUMED.lock() = false;
    }
}

/// Takes an earlier agent's correction, until a server gives its time.
pub(crate) fn assume(correction_ns: i64) {
    set(machine_ns().saturating_add(correction_ns));
    *IS_ASSUMED.lock() = correction_ns != 0;
}

/// A time that has passed even if the machine's clock was set right while no agent ran, for a deadline that ends work.
pub(crate) fn surely_passed_ns() -> i64 {
    if *IS_ASSUMED.lock() { now_ns().min(machine_ns()) } else { now_ns() }
}

/// Like [`set`] during a session. A time that neither this machine nor the last one bears out is the server's own fault.
pub(crate) fn follow(servers_ns: i64) {
    if [machine_ns(), now_ns()].iter().any(|known_ns| known_ns.abs_diff(servers_ns) < DRIFT_MAX_NS) {
        set(servers_ns);
    }
}

/// Unlike an `Instant`, this counts the time in which the machine was suspended.
fn uptime_ns() -> i64 {
    let uptime = nix::time::ClockId::CLOCK_BOOTTIME.now().map(Duration::from).unwrap_or_default();
    i64::try_from(uptime.as_nanos()).unwrap_or(0)
}

/// RFC 3339 with nanoseconds, UTC.
pub(crate) fn rfc3339(ns: i64) -> String {
    let time = jiff::Timestamp::from_nanosecond(i128::from(ns));
    time.map_or_else(|_| String::new(), |time| time.to_string())
}

/// The time of a story. It follows the paused clock of the runtime on this thread, and no two readings are equal.
#[cfg(test)]
pub(crate) mod simulated {
    use std::cell::Cell;

    use tokio::time::Instant;

    thread_local! {
        /// An instant of the runtime, the time at that instant, and the last reading.
        static CLOCK: Cell<Option<(Instant, i64, i64)>> = const { Cell::new(None) };
    }

    /// Call this inside each new runtime.
    pub(crate) fn set(now_ns: i64) {
        CLOCK.set(Some((Instant::now(), now_ns, now_ns)));
    }

    pub(super) fn now_ns() -> Option<i64> {
        let (origin, origin_ns, last_ns) = CLOCK.get()?;
        let now_ns = (origin_ns + origin.elapsed().as_nanos() as i64).max(last_ns + 1);
        CLOCK.set(Some((origin, origin_ns, now_ns)));
        Some(now_ns)
    }
}
