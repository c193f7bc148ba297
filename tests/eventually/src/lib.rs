//! Waits for a condition with a deadline; the only way in which a suite waits.
//!
//! [`eventually`] awaits each attempt. [`in_memory`] and [`blocking`] have the same for attempts that are plain calls.
//! The pauses grow, because an attempt often costs the cluster more than the work that the test waits for.

mod attempt;
mod wait;

use std::time::Duration;

pub use attempt::Attempt;
pub use wait::{TimedOut, Wait};

/// How long anything may take on a loaded machine.
pub const TIMEOUT: Duration = Duration::from_secs(120);

/// Repeats an attempt until it succeeds. Panics with the last failure after [`TIMEOUT`].
pub async fn eventually<A: Attempt, F: Future<Output = A>>(
    what: &str,
    attempt: impl FnMut() -> F,
) -> A::Value {
    within(TIMEOUT, what, attempt).await.unwrap_or_else(|late| panic!("{late}"))
}

/// Like [`eventually`], for a caller that has to report a failure itself.
///
/// # Errors
/// If no attempt has succeeded after `limit`. The error has the last failure.
pub async fn within<A: Attempt, F: Future<Output = A>>(
    limit: Duration,
    what: &str,
    attempt: impl FnMut() -> F,
) -> Result<A::Value, TimedOut> {
    repeat(Wait::begin(limit, what), attempt).await
}

/// For a benchmark that measures the wait: the pauses stay at 10 ms.
///
/// # Errors
/// If no attempt has succeeded after [`TIMEOUT`]. The error has the last failure.
pub async fn measured<A: Attempt, F: Future<Output = A>>(
    what: &str,
    attempt: impl FnMut() -> F,
) -> Result<A::Value, TimedOut> {
    repeat(Wait::begin(TIMEOUT, what).pausing_at_most(Duration::from_millis(10)), attempt).await
}

/// For asynchronous tests that look at their own process, which costs little.
pub mod in_memory {
    use super::{Attempt, Duration, TIMEOUT, Wait, repeat};

    /// Like [`super::eventually`], with pauses of at most 50 ms.
    pub async fn eventually<A: Attempt>(what: &str, mut attempt: impl FnMut() -> A) -> A::Value {
        let wait = Wait::begin(TIMEOUT, what).pausing_at_most(Duration::from_millis(50));
        repeat(wait, || std::future::ready(attempt())).await.unwrap_or_else(|late| panic!("{late}"))
    }
}

/// For tests without a runtime.
pub mod blocking {
    use super::{Attempt, TIMEOUT, Wait};

    /// Like [`super::eventually`], with pauses in which the thread sleeps.
    #[track_caller]
    pub fn eventually<A: Attempt>(what: &str, mut attempt: impl FnMut() -> A) -> A::Value {
        let wait = Wait::begin(TIMEOUT, what);
        loop {
            match wait.judge(attempt()) {
                Ok(Some(value)) => return value,
                Ok(None) => std::thread::sleep(wait.pause()),
                Err(late) => panic!("{late}"),
            }
        }
    }
}

async fn repeat<A: Attempt, F: Future<Output = A>>(
    wait: Wait<'_>,
    mut attempt: impl FnMut() -> F,
) -> Result<A::Value, TimedOut> {
    loop {
        if let Some(value) = wait.judge(attempt().await)? {
            return Ok(value);
        }
        tokio::time::sleep(wait.pause()).await;
    }
}
