//! Forwards desired sets and allocation bodies to `alloc/allocations.rs`, in order, and sends its inventory.

use model::codec::encode;
use proto::desired::Reader;
use proto::v1;
use tokio::sync::{mpsc, oneshot};

use super::{AgentBody, Outgoing, message, send};
use crate::alloc::allocations::Message;

/// The error says why the session has to end.
pub(super) async fn desired(
    allocations: &mpsc::Sender<Message>,
    reader: &mut Reader,
    part: &v1::DesiredSet,
    outgoing: &Outgoing,
) -> Result<(), &'static str> {
    let read =
        reader.read(part).inspect_err(|error| tracing::error!(%error, "cannot read the server's message"));
    let Some(set) = read.map_err(|_| "the server sent an invalid message")? else { return Ok(()) };
    allocations.send(Message::Desired(set.clone(), outgoing.clone())).await.map_err(|_| "the agent ends")
}

/// Returns false if the agent is shutting down.
pub(super) async fn bodies(
    allocations: &mpsc::Sender<Message>,
    bodies: v1::Bodies,
    outgoing: &Outgoing,
) -> bool {
    allocations.send(Message::Bodies(bodies, outgoing.clone())).await.is_ok()
}

/// Returns false if the session or the agent has ended.
pub(super) async fn send_inventory(allocations: &mpsc::Sender<Message>, outgoing: &Outgoing) -> bool {
    let (reply, parts) = oneshot::channel();
    // A failure drops `reply`.
    let _ = allocations.send(Message::Inventory(reply)).await;
    let Ok(parts) = parts.await else { return false };
    tracing::info!("a backup was restored; telling the servers what this node runs");
    for part in parts {
        if !send(outgoing, message(AgentBody::Inventory(encode(&part).into()))).await {
            return false;
        }
    }
    true
}
