//! Decides whether an agent is its node or a copy of it. See `docs/internals/node-identity.md`.

use std::time::Duration;

use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use model::node::holder::{Admission, Claim, ClaimVerdict, NEW_ID_ADVICE, NodeAgent, Pings, SERVER_PATIENCE};
use model::{Node, NodeId};
use proto::v1::{AgentPing, CopyRequest};
use state::{Command, Operation};
use tokio::time::{Instant, sleep, timeout};
use transport::Lane;
use uuid::Uuid;

use super::sessions::AgentRequest;
use crate::{CommandError, Nodes};

/// How long a holder has to answer. An agent waits three seconds for its welcome.
const ANSWER_LIMIT: Duration = Duration::from_secs(2);
const ASK_AGAIN: Duration = Duration::from_millis(400);

/// By node, the run of the agent that waits for a silent server, and since when.
pub(crate) type Doubts = parking_lot::Mutex<std::collections::BTreeMap<NodeId, (Uuid, Instant)>>;

#[derive(Debug, thiserror::Error)]
pub enum ClaimError {
    /// Holds the advice for an operator.
    #[error("{0}")]
    Copy(String),
    /// The agent should try again.
    #[error("{0}")]
    Undecided(String),
}

impl Nodes<'_> {
    /// The entry with which an agent that knows the node's secret registers.
    pub async fn judge_claim(
        self,
        id: NodeId,
        claim: &Claim,
        address: &str,
    ) -> Result<NodeAgent, ClaimError> {
        let stored = || self.app.state().node(id).cloned();
        let mut node = stored();
        // `apply` refuses an entry that follows another holder than the present one, so only a refusal needs the barrier.
        if claim.verdict(node.as_deref()) == ClaimVerdict::Copy {
            self.app.raft.read_barrier().await.map_err(|error| ClaimError::Undecided(error.to_string()))?;
            node = stored();
        }
        match claim.admission(node.as_deref(), self.ping_holder(claim, node.as_deref()).await) {
            Admission::Admitted => return Ok(claim.as_holder(node.as_deref(), address)),
            Admission::Undecided => {
                let why = "a server cannot be asked whether this node has another agent";
                return Err(ClaimError::Undecided(why.to_owned()));
            }
            Admission::Refused => {}
        }
        let Some(node) = node else {
            return Err(ClaimError::Copy(format!(
                "This agent was refused as a copy of a node that is gone. {NEW_ID_ADVICE}"
            )));
        };
        if let Some(copy) = claim.to_list(&node, address)
            && let Err(error) = self.note_copy(id, copy).await
        {
            tracing::debug!(node = %id, %error, "cannot list a copy; its next attempt does");
        }
        Err(ClaimError::Copy(node.copy_advice(address)))
    }

    async fn ping_holder(self, claim: &Claim, node: Option<&Node>) -> Pings {
        let Some(node) = node.filter(|_| claim.verdict(node) == ClaimVerdict::Successor) else {
            return Pings::Unanswered;
        };
        match self.holder_answers(node.id, claim.run, claim.waits_for_holder(node)).await {
            Some(true) => Pings::Answered,
            Some(false) => Pings::Unanswered,
            None => Pings::ServerSilent(self.doubted_since(node.id, claim.run).elapsed()),
        }
    }

    fn doubted_since(self, node: NodeId, run: Uuid) -> Instant {
        let mut doubts = self.app.doubts.lock();
        doubts.retain(|id, (other, since)| {
            since.elapsed() < SERVER_PATIENCE * 100 && (*id != node || *other == run)
        });
        doubts.entry(node).or_insert((run, Instant::now())).1
    }

    /// True if an agent other than the run `except` answers for the node at any server. Heartbeats would not prove that,
    /// because those of an agent that has just ended are still on their way. If this `waits`, a holder that is between two
    /// sessions has time to return. `None` if no agent has answered, and a server has not either.
    pub async fn holder_answers(self, node: NodeId, except: Uuid, waits: bool) -> Option<bool> {
        let until = Instant::now() + ANSWER_LIMIT - ASK_AGAIN;
        let ask_once = async |id: u64, address: &str| {
            if id == self.app.raft.server_id() {
                return Some(self.agent_answers_here(node, except).await);
            }
            let ping = AgentPing { node_id: node.text(), except_run: except.to_string() };
            Some(
                self.app
                    .peers
                    .client(address, Lane::Liveness)
                    .ok()?
                    .ping_agent(ping)
                    .await
                    .ok()?
                    .into_inner()
                    .answers,
            )
        };
        let mut asking = FuturesUnordered::new();
        for member in self.app.raft.members() {
            asking.push(
                async move {
                    loop {
                        let answer = ask_once(member.id, &member.rpc_addr).await;
                        if answer == Some(true) || !waits || Instant::now() > until {
                            return answer;
                        }
                        sleep(ASK_AGAIN).await;
                    }
                }
                .boxed(),
            );
        }
        let all = async {
            let mut verdict = Some(false);
            while let Some(answer) = asking.next().await {
                if answer == Some(true) {
                    return answer;
                }
                verdict = verdict.and(answer);
            }
            verdict
        };
        // A server needs the whole limit to find that its agent is silent.
        timeout(ANSWER_LIMIT + ASK_AGAIN, all).await.ok().flatten()
    }

    /// Like [`Nodes::holder_answers`] for this server's sessions.
    pub async fn agent_answers_here(self, node: NodeId, except: Uuid) -> bool {
        let request = AgentRequest {
            method: "GET",
            target: "/v1/client/ping",
            body: Default::default(),
            conversation: false,
        };
        let answer = async { self.app.sessions.ask(node, request).await?.frames.recv().await };
        self.app.sessions.run_of(node).is_some_and(|run| run != except)
            && matches!(timeout(ANSWER_LIMIT, answer).await, Ok(Some(_)))
    }

    async fn note_copy(self, node: NodeId, copy: NodeAgent) -> Result<u64, CommandError> {
        let Some(mut leader) = self.leader_client(Lane::Requests) else {
            return self.note_copy_here(node, copy).await;
        };
        let reply = leader
            .note_copy(CopyRequest { node_id: node.text(), copy: model::codec::encode(&copy).into() })
            .await;
        crate::requests::write_reply::from_reply(
            reply.map_err(|status| CommandError::Unknown(status.message().to_owned()))?.into_inner(),
        )
    }

    /// Lists a copy on this server, which must be the leader.
    pub async fn note_copy_here(self, node_id: NodeId, copy: NodeAgent) -> Result<u64, CommandError> {
        Ok(self
            .app
            .propose(Command::Operate { operation: Operation::NoteCopy { node_id, copy } })
            .await?
            .index)
    }
}
