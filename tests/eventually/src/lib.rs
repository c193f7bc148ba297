//! Waits for a condition with a deadline; the only way in which a suite waits.
//!
//! [`eventually`] awaits each attempt. [`in_memory`] and [`blocking`] have the same for attempts that are plain calls.

use std::fmt::{Debug, Display, Formatter};
use std::time::{Duration, Instant};

/// How long anything may take on a loaded machine.
pub const TIMEOUT: Duration = Duration::from_secs(120);
const PAUSE: Duration = Duration::from_millis(20);

/// What one attempt gives: `true`, `Some` or `Ok` ends the wait.
pub trait Attempt {
    type Value;

    /// The value, or what the attempt found instead.
    fn outcome(self) -> Result<Self::Value, String>;
}

impl Attempt for bool {
    type Value = ();

    fn outcome(self) -> Result<(), String> {
        self.then_some(()).ok_or_else(|| "false".to_owned())
    }
}

impl<T> Attempt for Option<T> {
    type Value = T;

    fn outcome(self) -> Result<T, String> {
        self.ok_or_else(|| "None".to_owned())
    }
}

impl<T, E: Debug> Attempt for Result<T, E> {
    type Value = T;

    fn outcome(self) -> Result<T, String> {
        self.map_err(|error| format!("{error:?}"))
    }
}

/// Repeats an attempt until it succeeds. Panics with the last failure after [`TIMEOUT`].
pub async fn eventually<A: Attempt, F: Future<Output = A>>(
    what: &str,
    attempt: impl FnMut() -> F,
) -> A::Value {
    repeat(what, PAUSE, attempt).await
}

/// A wait has run out of time.
#[derive(Debug)]
pub struct TimedOut(String);

impl Display for TimedOut {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for TimedOut {}

/// Like [`eventually`], for a caller that has to report a failure itself. The pauses are short enough for benchmarks.
///
/// # Errors
/// If no attempt has succeeded after `limit`. The error has the last failure.
pub async fn within<A: Attempt, F: Future<Output = A>>(
    limit: Duration,
    what: &str,
    attempt: impl FnMut() -> F,
) -> Result<A::Value, TimedOut> {
    repeat_within(limit, what, Duration::from_millis(10), attempt).await
}

/// For asynchronous tests that look at their own process, which costs little.
pub mod in_memory {
    use super::{Attempt, Duration, repeat};

    /// Like [`super::eventually`], with shorter pauses.
    pub async fn eventually<A: Attempt>(what: &str, mut attempt: impl FnMut() -> A) -> A::Value {
        repeat(what, Duration::from_millis(5), || std::future::ready(attempt())).await
    }
}

/// For tests without a runtime. Their attempts often start a process.
pub mod blocking {
    use super::{Attempt, Duration, Instant, TIMEOUT, judge};

    /// Like [`super::eventually`], with longer pauses in which the thread sleeps.
    #[track_caller]
    pub fn eventually<A: Attempt>(what: &str, mut attempt: impl FnMut() -> A) -> A::Value {
        let start = Instant::now();
        loop {
            match judge(TIMEOUT, what, start, attempt()) {
                Ok(Some(value)) => return value,
                Ok(None) => std::thread::sleep(Duration::from_millis(50)),
                Err(late) => panic!("{late}"),
            }
        }
    }
}

async fn repeat<A: Attempt, F: Future<Output = A>>(
    what: &str,
    pause: Duration,
    attempt: impl FnMut() -> F,
) -> A::Value {
    repeat_within(TIMEOUT, what, pause, attempt).await.unwrap_or_else(|late| panic!("{late}"))
}

async fn repeat_within<A: Attempt, F: Future<Output = A>>(
    limit: Duration,
    what: &str,
    pause: Duration,
    mut attempt: impl FnMut() -> F,
) -> Result<A::Value, TimedOut> {
    let start = Instant::now();
    loop {
        if let Some(value) = judge(limit, what, start, attempt().await)? {
            return Ok(value);
        }
        tokio::time::sleep(pause).await;
    }
}

/// `None` if there is time for another attempt.
fn judge<A: Attempt>(
    limit: Duration,
    what: &str,
    start: Instant,
    attempt: A,
) -> Result<Option<A::Value>, TimedOut> {
    match attempt.outcome() {
        Err(last) if start.elapsed() >= limit => {
            Err(TimedOut(format!("{what} did not happen within {limit:?}: {last}")))
        }
        outcome => Ok(outcome.ok()),
    }
}
