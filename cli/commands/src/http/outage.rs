//! How a command that watches something waits for servers that are away, as during a restart or an election.
//! Any command also waits a little for an agent that is busy.

use std::time::Duration;

use http::{Method, Response, StatusCode};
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

/// How long one request has waited for an agent that responds with 429.
#[derive(Default)]
pub(super) struct BusyAgent {
    waited: Duration,
}

impl BusyAgent {
    const LIMIT: Duration = Duration::from_secs(15);

    /// `None` unless the response asks for another attempt of a read. It tells the user of the first pause.
    pub(super) fn pause_after<B>(&mut self, method: &Method, response: &Response<B>) -> Option<Duration> {
        if method != Method::GET || response.status() != StatusCode::TOO_MANY_REQUESTS {
            return None;
        }
        let pause = transport::outbound::retry_after(response.headers())?.max(Duration::from_secs(1));
        if self.waited.saturating_add(pause) > BusyAgent::LIMIT {
            return None;
        }
        if self.waited.is_zero() {
            Console::plain()
                .error(format!("The agent is busy; trying again for up to {:?}", BusyAgent::LIMIT));
        }
        self.waited += pause;
        Some(pause)
    }
}
