//! Tasks, blocking work and random ids. In a simulation they belong to the simulated process.

use std::future::Future;
use std::pin::Pin;
use std::task::Poll;

use tokio::task::{JoinError, JoinHandle};

/// Starts a task. The future is boxed, so that the machinery of a task is not compiled again for each.
pub fn spawn<F>(future: F) -> JoinHandle<F::Output>
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    let future: Pin<Box<dyn Future<Output = F::Output> + Send>> = Box::pin(future);
    #[cfg(feature = "simulation")]
    if let Some(process) = crate::simulation::current() {
        return tokio::spawn(process.live(future));
    }
    tokio::spawn(future)
}

/// Whether a simulation runs the caller.
pub fn is_simulated() -> bool {
    #[cfg(feature = "simulation")]
    return crate::simulation::current().is_some();
    #[cfg(not(feature = "simulation"))]
    false
}

/// Runs `work` on a thread that may block.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, JoinError> {
    #[cfg(feature = "simulation")]
    if crate::simulation::current().is_some() {
        return Ok(work());
    }
    tokio::task::spawn_blocking(work).await
}

/// Yields to the tasks that are already awake. `yield_now` would wait until the runtime is idle.
pub async fn yield_once() {
    let mut waited = false;
    std::future::poll_fn(|context| {
        if std::mem::replace(&mut waited, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

/// A new random id.
pub fn mint() -> uuid::Uuid {
    #[cfg(feature = "simulation")]
    if let (Some(high), Some(low)) = (crate::simulation::draw(), crate::simulation::draw()) {
        return uuid::Builder::from_random_bytes((u128::from(high) << 64 | u128::from(low)).to_be_bytes())
            .into_uuid();
    }
    uuid::Uuid::new_v4()
}
