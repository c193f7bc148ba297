//! A stream of state changes for the leader's controllers and for watchers.

use std::sync::Arc;
use std::time::Duration;

use state::{Event, State};
use tokio::sync::mpsc;
use tokio::time::Instant;

/// Everything one committed range changed.
#[derive(Debug, Clone)]
pub struct Batch {
    /// The state after it.
    pub state: Arc<State>,
    /// The clients' index and event, in order.
    pub events: Vec<(u64, Event)>,
}

/// Why a subscription gives no more batches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SubscriptionError {
    /// The reader was slower than its capacity, a snapshot was installed, or the server stops: what
    /// follows would have a gap. Subscribe again and start from its state.
    #[error("subscription has a gap")]
    Lagged,
}

/// Batches without gaps, beginning after [`Subscription::start`].
#[derive(Debug)]
pub struct Subscription {
    start: Arc<State>,
    batches: mpsc::Receiver<Arc<Batch>>,
    /// Received, but not handed out yet.
    next: Option<Arc<Batch>>,
    /// The end of the current pause.
    calm: Option<Instant>,
}

impl Subscription {
    pub(crate) fn new(start: Arc<State>, batches: mpsc::Receiver<Arc<Batch>>) -> Subscription {
        Subscription { start, batches, next: None, calm: None }
    }

    /// The state that the next batch follows. Keeping the first one would keep all its objects in memory.
    pub fn start(&self) -> &Arc<State> {
        &self.start
    }

    /// Delays new batches for `time`. Batches that are already queued are still delivered.
    pub fn pause(&mut self, time: Duration) {
        self.calm = Some(Instant::now() + time);
    }

    /// The next batch. Batches that were sent before a gap still come first.
    ///
    /// # Errors
    /// [`SubscriptionError::Lagged`] once there is a gap; from then on always.
    pub async fn next(&mut self) -> Result<Arc<Batch>, SubscriptionError> {
        let batch = self.receive().await?;
        self.start = Arc::clone(&batch.state);
        Ok(batch)
    }

    async fn receive(&mut self) -> Result<Arc<Batch>, SubscriptionError> {
        if self.next.is_none() {
            if let Ok(batch) = self.batches.try_recv() {
                return Ok(batch);
            }
            if let Some(calm) = self.calm {
                tokio::time::sleep_until(calm).await;
                self.calm = None;
            }
            self.next = Some(self.batches.recv().await.ok_or(SubscriptionError::Lagged)?);
            // Let the command's caller get its answer first.
            tokio::task::yield_now().await;
        }
        self.next.take().ok_or(SubscriptionError::Lagged)
    }
}
