//! The beginning of a session after a restore, in which the agent says what its node has.

use model::codec::decode;
use model::takeover::Inventory;
use proto::v1::agent_message::Body as FromAgent;
use proto::v1::{AgentMessage, Hello};
use tonic::{Status, Streaming};

use super::admit::Agent;
use super::messages::{next, without_reading};
use crate::rpc::peer::malformed;
use app::App;

/// The index of the restore, if the agent has to send an inventory for it.
pub(super) async fn owed(app: &App, agent: &Agent, hello: &Hello) -> Result<Option<u64>, Status> {
    if app.state().takeover().is_none() {
        return Ok(None);
    }
    app.raft.read_barrier().await.map_err(unavailable)?;
    let restored_index = app.state().restored_index();
    let owes = app.state().node(agent.node_id).is_some_and(|node| node.owes_inventory);
    if owes && !hello.has_inventory {
        tracing::warn!(
            node = agent.name,
            "this agent is too old to say what it runs, and stops what the backup lacks"
        );
        take(app, agent, restored_index, Inventory::of_old_agent()).await?;
    }
    Ok((owes && hello.has_inventory).then_some(restored_index))
}

/// Returns when this server's state has all parts. After a failure, the agent's next session begins again.
pub(super) async fn receive(
    app: &App,
    agent: &Agent,
    restored_index: u64,
    messages: &mut Streaming<AgentMessage>,
) -> Result<(), Status> {
    while let Some(message) = next(app, agent, messages).await? {
        let Some(FromAgent::Inventory(part)) = message.body else { continue };
        let part: Inventory = decode(&part).map_err(malformed("inventory"))?;
        let is_last = part.is_last;
        without_reading(app, agent, Box::pin(take(app, agent, restored_index, part))).await?;
        if is_last {
            return Ok(());
        }
    }
    Err(Status::cancelled("the agent disconnected"))
}

async fn take(app: &App, agent: &Agent, restored_index: u64, part: Inventory) -> Result<(), Status> {
    app.take_inventory(agent.node_id, restored_index, part).await.map_err(unavailable)?;
    app.raft.read_barrier().await.map(drop).map_err(unavailable)
}

fn unavailable(error: impl ToString) -> Status {
    Status::unavailable(error.to_string())
}
