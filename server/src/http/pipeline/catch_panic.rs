//! Catches panics in handlers. A panic is counted, logged and answered with a 500, and the server keeps running.

use std::any::Any;
use std::panic::AssertUnwindSafe;

use futures::FutureExt;
use runtime::metrics::Metrics;

use app::requests::error::ApiError;

pub const COUNTER: &str = "nomad.http.panic";

/// Runs a handler for `target`, turning a panic into an internal error.
pub async fn catch_panic<T>(
    metrics: &Metrics,
    target: &str,
    work: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    // Shared state is behind locks, which record a panic by poisoning.
    match AssertUnwindSafe(work).catch_unwind().await {
        Ok(answered) => answered,
        Err(panic) => {
            metrics.counter(COUNTER, &[]).increment();
            tracing::error!(target, panic = text(&*panic), "a handler panicked");
            Err(ApiError::Internal("internal error: the request could not be answered".to_owned()))
        }
    }
}

fn text(panic: &(dyn Any + Send)) -> &str {
    let text = panic.downcast_ref::<&str>().copied();
    text.or_else(|| panic.downcast_ref::<String>().map(String::as_str)).unwrap_or("no message")
}
