//! Status updates in batches: one batch under way at a time, sent again until it is acknowledged.

use std::time::Duration;

use model::AllocUpdate;
use model::codec::encode;
use proto::v1;
use proto::v1::agent_message::Body as AgentBody;
use runtime::Backoff;
use tokio::time::{Instant, sleep_until};

use crate::alloc::outbox::{BATCH_MAX, Outbox};
use crate::node::store::Store;

/// An unacknowledged batch is resent after this time. A server answers within half of it, so a slow commit does not
/// cause a second one.
const ACK_TIMEOUT: Duration = Duration::from_secs(30);
/// A rejected batch is resent after a random pause, whose limit doubles from the first of these to the second.
const RETRY_PAUSE: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(8));

/// Sends what the outbox holds over one session.
pub(super) struct StatusSender {
    gather: Duration,
    gather_until: Option<Instant>,
    under_way: Option<UnderWay>,
    batches: u64,
    backoff: Backoff,
}

struct UnderWay {
    batch: u64,
    updates: Vec<AllocUpdate>,
    again_at: Instant,
}

impl StatusSender {
    pub(super) fn new(gather_ms: u64) -> Self {
        StatusSender {
            gather: Duration::from_millis(gather_ms),
            gather_until: None,
            under_way: None,
            batches: 0,
            backoff: Backoff::new(RETRY_PAUSE.0, RETRY_PAUSE.1),
        }
    }

    /// Waits until a batch is due. Cancel-safe.
    pub(super) async fn ready(&mut self, outbox: &Outbox) {
        if let Some(under_way) = &self.under_way {
            return sleep_until(under_way.again_at).await;
        }
        outbox.filled().await;
        let until = *self.gather_until.get_or_insert_with(|| Instant::now() + self.gather);
        if outbox.len() < BATCH_MAX {
            sleep_until(until).await;
        }
    }

    /// The batch to send; `None` if the outbox has been emptied meanwhile.
    pub(super) fn next(&mut self, outbox: &Outbox) -> Option<v1::AgentMessage> {
        self.gather_until = None;
        self.under_way = None;
        let (updates, traces): (Vec<AllocUpdate>, Vec<String>) = outbox.batch().into_iter().unzip();
        if updates.is_empty() {
            return None;
        }
        self.batches += 1;
        let body = v1::StatusBatch {
            batch: self.batches,
            updates: updates.iter().map(|update| encode(update).into()).collect(),
        };
        let again_at = Instant::now() + ACK_TIMEOUT;
        self.under_way = Some(UnderWay { batch: self.batches, updates, again_at });
        // A batch uses the trace of its first traced update.
        let traceparent = traces.into_iter().find(|trace| !trace.is_empty()).unwrap_or_default();
        Some(v1::AgentMessage { traceparent, body: Some(AgentBody::Status(body)) })
    }

    /// Handles the server's acknowledgement or rejection.
    pub(super) fn acknowledged(&mut self, store: &Store, outbox: &Outbox, ack: &v1::StatusAck) {
        let Some(under_way) = self.under_way.take_if(|under_way| under_way.batch == ack.batch) else {
            return;
        };
        if !ack.error.is_empty() {
            tracing::warn!(
                error = ack.error,
                updates = under_way.updates.len(),
                "the server rejected status updates; retrying"
            );
            let again_at = Instant::now() + self.backoff.next_delay();
            self.under_way = Some(UnderWay { again_at, ..under_way });
            return;
        }
        self.backoff.reset();
        // This only avoids a duplicate update after an agent restart, so it need not be flushed.
        under_way.updates.iter().for_each(|update| store.put_acknowledged(update));
        outbox.acknowledge(&under_way.updates);
    }
}
