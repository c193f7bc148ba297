//! The beginning of a session after a restore, in which the agent says what its node has.

use std::time::Duration;

use model::codec::decode;
use model::takeover::Inventory;
use proto::v1::AgentMessage;
use proto::v1::agent_message::Body as FromAgent;
use tonic::{Status, Streaming};
use transport::Lane;

use super::admit::Agent;
use crate::rpc::peer::malformed;
use app::App;
use app::nodes::sessions::AgentQueue;

/// The index of the restore, if the agent has to send an inventory for it.
pub(super) async fn owed(app: &App, agent: &Agent) -> Result<Option<u64>, Status> {
    if app.state().takeover().is_none() {
        return Ok(None);
    }
    app.raft.read_barrier().await.map_err(unavailable)?;
    let restored_index = app.state().restored_index();
    let owes = app.state().node(agent.node_id).is_some_and(|node| node.owes_inventory);
    Ok(owes.then_some(restored_index))
}

/// Returns when this server's state has all parts. After a failure, the agent's next session begins again.
///
/// The agent's heartbeats and pings wait behind a large part. So meanwhile the node counts as heard while its connection
/// lives, and gets empty messages to show that this server does.
pub(super) async fn receive(
    app: &App,
    agent: &Agent,
    restored_index: u64,
    messages: &mut Streaming<AgentMessage>,
    to_agent: &AgentQueue,
) -> Result<(), Status> {
    let mut parts = Box::pin(take_parts(app, agent, restored_index, messages));
    let pause = Lane::Session.interval().min(Duration::from_millis(app.options.heartbeats.ttl_ms) / 3);
    loop {
        app.sessions.heard(agent.node_id);
        match tokio::time::timeout(pause, &mut parts).await {
            Ok(result) => return result,
            // A full queue has enough to send.
            Err(_) => drop(to_agent.try_send(Box::default())),
        }
    }
}

async fn take_parts(
    app: &App,
    agent: &Agent,
    restored_index: u64,
    messages: &mut Streaming<AgentMessage>,
) -> Result<(), Status> {
    while let Some(message) = messages.message().await? {
        let Some(FromAgent::Inventory(part)) = message.body else { continue };
        let part: Inventory = decode(&part).map_err(malformed("inventory"))?;
        let is_last = part.is_last;
        take(app, agent, restored_index, part).await?;
        if is_last {
            return Ok(());
        }
    }
    Err(Status::cancelled("the agent disconnected"))
}

async fn take(app: &App, agent: &Agent, restored_index: u64, part: Inventory) -> Result<(), Status> {
    app.backups().take_inventory(agent.node_id, restored_index, part).await.map_err(unavailable)?;
    app.raft.read_barrier().await.map(drop).map_err(unavailable)
}

fn unavailable(error: impl ToString) -> Status {
    Status::unavailable(error.to_string())
}
