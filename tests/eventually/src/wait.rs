//! The deadline and the pauses of one wait.

use std::fmt::{Display, Formatter};
use std::time::{Duration, Instant};

use crate::Attempt;

const PAUSE_MIN: Duration = Duration::from_millis(10);
const PAUSE_MAX: Duration = Duration::from_millis(500);

/// A wait that has begun. A rig uses it directly if it has a way to learn of a change.
#[derive(Debug)]
pub struct Wait<'a> {
    what: &'a str,
    began: Instant,
    limit: Duration,
    pause_max: Duration,
}

impl<'a> Wait<'a> {
    /// Begins to wait for `what`, for at most `limit`.
    pub fn begin(limit: Duration, what: &'a str) -> Self {
        Wait { what, began: Instant::now(), limit, pause_max: PAUSE_MAX }
    }

    pub(crate) fn pausing_at_most(self, pause_max: Duration) -> Self {
        Wait { pause_max, ..self }
    }

    /// The pause before the next attempt: half of the time so far, from 10 ms up to half a second.
    pub fn pause(&self) -> Duration {
        (self.began.elapsed() / 2).clamp(PAUSE_MIN, self.pause_max)
    }

    /// The attempt's value, or `None` if it has failed and there is time for another.
    ///
    /// # Errors
    /// If it has failed and the time is over. The error has what the attempt found.
    pub fn judge<A: Attempt>(&self, attempt: A) -> Result<Option<A::Value>, TimedOut> {
        match attempt.outcome() {
            Err(last) if self.began.elapsed() >= self.limit => {
                Err(TimedOut(format!("{} did not happen within {:?}: {last:?}", self.what, self.limit)))
            }
            outcome => Ok(outcome.ok()),
        }
    }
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
