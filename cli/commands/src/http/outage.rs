//! How a command that watches something waits for servers that are away, as during a restart or an election.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::HttpError;
use crate::console::Console;

/// How long the servers may be away before the command gives up.
const PATIENCE: Duration = Duration::from_secs(300);
const PAUSE: Duration = Duration::from_millis(500);

/// The failures of one request in a row.
pub(crate) struct Outage {
    is_tolerated: bool,
    since: Option<Instant>,
}

impl Outage {
    pub(crate) fn tolerated(is_tolerated: bool) -> Outage {
        Outage { is_tolerated, since: None }
    }

    /// Pauses before the next attempt, and tells the user of the first.
    ///
    /// # Errors
    /// The given error, if no attempt is to follow.
    pub(crate) async fn wait(&mut self, error: HttpError) -> Result<(), HttpError> {
        if !self.is_tolerated
            || !error.may_pass()
            || self.since.is_some_and(|since| since.elapsed() >= PATIENCE)
        {
            return Err(error);
        }
        if self.since.is_none() {
            Console::plain().error(format!("The servers do not answer; trying again: {error}"));
            self.since = Some(Instant::now());
        }
        sleep(PAUSE).await;
        Ok(())
    }
}
