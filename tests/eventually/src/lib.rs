//! Waits for a condition with a deadline; the only way in which a suite waits.
//!
//! [`eventually`] awaits each attempt. [`in_memory`] and [`blocking`] have the same for attempts that are plain calls.

use std::fmt::Debug;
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
    use super::{Attempt, Duration, Instant, judge};

    /// Like [`super::eventually`], with longer pauses in which the thread sleeps.
    #[track_caller]
    pub fn eventually<A: Attempt>(what: &str, mut attempt: impl FnMut() -> A) -> A::Value {
        let start = Instant::now();
        loop {
            if let Some(value) = judge(what, start, attempt()) {
                return value;
            }
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

async fn repeat<A: Attempt, F: Future<Output = A>>(
    what: &str,
    pause: Duration,
    mut attempt: impl FnMut() -> F,
) -> A::Value {
    let start = Instant::now();
    loop {
        if let Some(value) = judge(what, start, attempt().await) {
            return value;
        }
        tokio::time::sleep(pause).await;
    }
}

/// `None` if there is time for another attempt.
#[track_caller]
fn judge<A: Attempt>(what: &str, start: Instant, attempt: A) -> Option<A::Value> {
    match attempt.outcome() {
        Err(last) if start.elapsed() >= TIMEOUT => panic!("{what} did not happen within {TIMEOUT:?}: {last}"),
        outcome => outcome.ok(),
    }
}
