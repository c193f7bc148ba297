//! Holds back the allocations of a data directory that was copied on a running machine. Their processes and containers
//! may be those of the first agent, so this agent does not look at them until the servers have admitted it.

use std::sync::Arc;

use tokio::sync::mpsc;
use tokio_util::task::TaskTracker;

use super::{Message, QUEUE_MAX, begin};
use crate::alloc::context::AllocContext;
use crate::node::store::rows::Restored;

/// Like [`begin`], from the first session on.
pub(crate) fn begin_when_admitted(
    context: &Arc<AllocContext>,
    tracker: &TaskTracker,
    mut restored: Restored,
) -> mpsc::Sender<Message> {
    restored
        .allocs
        .values_mut()
        .filter_map(|found| found.row.as_mut())
        .for_each(|row| row.confirmed_in.clear());
    let (messages, mut inbox) = mpsc::channel(QUEUE_MAX);
    let (context, runners) = (Arc::clone(context), tracker.clone());
    tracker.spawn(context.tasks.cancel.clone().run_until_cancelled_owned(async move {
        let mut message = loop {
            match inbox.recv().await? {
                Message::Refused => {}
                Message::Shutdown { done, .. } => return done.send(()).ok(),
                first => break first,
            }
        };
        let allocations = begin(&context, &runners, restored);
        loop {
            allocations.send(message).await.ok()?;
            message = inbox.recv().await?;
        }
    }));
    messages
}
