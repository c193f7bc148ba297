//! How every command waits for an agent that responds with 429. That status says that the request has had no effect.

use std::sync::Once;
use std::time::Duration;

use http::{Response, StatusCode};

use super::HttpError;
use crate::console::Console;

const PATIENCE: Duration = Duration::from_secs(15);
/// A command makes many requests, and says only once that it waits.
static TOLD: Once = Once::new();

/// Repeats an attempt while `pause_of` its result asks for that, and tells the user of the first pause.
pub(super) async fn retry<T, F: Future<Output = Result<T, HttpError>>>(
    mut attempt: impl FnMut() -> F,
    pause_of: fn(&T) -> Option<Duration>,
) -> Result<T, HttpError> {
    let mut waited = Duration::ZERO;
    loop {
        let result = attempt().await?;
        let Some(pause) = pause_of(&result).filter(|pause| waited.saturating_add(*pause) <= PATIENCE) else {
            return Ok(result);
        };
        TOLD.call_once(|| {
            Console::plain().error(format!("The agent is busy; trying again for up to {PATIENCE:?}"))
        });
        waited += pause;
        tokio::time::sleep(pause).await;
    }
}

/// `None` without the header `Retry-After`, because the health of an unhealthy cluster has that status too.
pub(super) fn asked_pause<B>(response: &Response<B>) -> Option<Duration> {
    let pause = transport::outbound::retry_after(response.headers())?;
    (response.status() == StatusCode::TOO_MANY_REQUESTS).then(|| pause.max(Duration::from_secs(1)))
}
