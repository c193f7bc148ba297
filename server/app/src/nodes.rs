//! Node registration, from whichever server holds the node's session.

pub mod addresses;
pub(crate) mod allocs;
mod call_back;
pub mod copies;
pub mod exec_stream;
pub mod route_to_agent;
pub mod sessions;

use model::Node;
use model::condition::{ConditionKind, Subject};
use proto::v1::RegisterNodeRequest;
use state::{Command, Outcome, Refusal};
use transport::Lane;

use super::{CommandError, Nodes};
use crate::requests::write_reply::from_reply;

/// Maximum number of attempts while there is no leader.
const ATTEMPTS: usize = 50;
const RETRY: std::time::Duration = std::time::Duration::from_millis(100);

impl Nodes<'_> {
    /// Registers a node through the leader, unless that would change nothing. Agents that only reconnect make no
    /// writes, so they neither wait for a busy log nor add to it.
    pub async fn register_node(self, mut node: Node) -> Result<(), CommandError> {
        self.app.mesh().keep_following(&mut node);
        if self.app.state().has_registered(&node) {
            self.app.raft.read_barrier().await.map_err(|error| CommandError::Refused(error.to_string()))?;
            if self.app.state().has_registered(&node) {
                return Ok(());
            }
        }
        let message = RegisterNodeRequest { node: model::codec::encode(&node).into() };
        for _ in 0..ATTEMPTS {
            if self.app.leads() {
                match self.register_node_here(node.clone()).await {
                    Err(CommandError::NotLeader) => {}
                    decided => return decided.map(drop),
                }
            } else if let Some(mut leader) = self.leader_client(Lane::Requests) {
                match leader.register_node(message.clone()).await {
                    Ok(reply) => match from_reply(reply.into_inner()) {
                        Err(CommandError::NotLeader) => {}
                        decided => return decided.map(drop),
                    },
                    // Registration is idempotent, so an unknown outcome is retried.
                    Err(status) => {
                        tracing::debug!(node = %node.id, %status, "failed to forward node registration to the leader")
                    }
                }
            }
            tokio::time::sleep(RETRY).await;
        }
        Err(CommandError::Unknown("no cluster leader".to_owned()))
    }

    /// Registers a node on this server, which must be the leader.
    pub async fn register_node_here(self, node: Node) -> Result<u64, CommandError> {
        self.app.mesh().before_node_changes(&node).await?;
        let command = Command::RegisterNode { node: Box::new(node), seed: self.app.seed() };
        let committed = self.app.propose(command).await?;
        match committed.outcome {
            Outcome::Refused(Refusal::WrongNodeSecret) => Err(CommandError::WrongNodeSecret),
            Outcome::Refused(refusal) => Err(CommandError::Refused(refusal.to_string())),
            _ => Ok(committed.index),
        }
    }

    /// This server's clock, ns since 1970. 0 if the leader has found it to be off.
    pub fn time_for_agents(self) -> i64 {
        let (state, me) = (self.app.state(), self.app.raft.server_id());
        let is_me = |subject: &Subject| {
            self.app
                .raft
                .members()
                .into_iter()
                .any(|member| member.id == me && *subject == Subject::Server(member.name))
        };
        let is_off = state.server_conditions().any(|(subject, condition)| {
            condition.each().iter().any(|own| own.kind == ConditionKind::ClockOff && own.well_since_ns == 0)
                && is_me(subject)
        });
        if is_off { 0 } else { self.app.clock.now_ns() }
    }

    /// A gRPC client for the leader. `None` if no leader is known or this server leads.
    pub(crate) fn leader_client(
        self,
        lane: Lane,
    ) -> Option<proto::v1::server_client::ServerClient<tonic::transport::Channel>> {
        let leader = self.app.leadership.borrow().leader.clone()?;
        if leader.id == self.app.raft.server_id() {
            return None;
        }
        self.app.peers.client(&leader.rpc_addr, lane).ok()
    }
}
