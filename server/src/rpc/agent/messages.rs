//! Reads an agent's messages. Reading never waits for their handling, so heartbeats pass a slow commit.

use std::sync::Arc;
use std::time::Duration;

use futures::channel::mpsc::{Receiver, Sender, channel};
use futures::{SinkExt, StreamExt};
use model::Node;
use model::codec::decode;
use proto::v1::agent_message::Body as FromAgent;
use proto::v1::server_message::Body as ToAgent;
use proto::v1::{AgentMessage, ServerList, ServerMessage, StatusAck, StatusBatch};
use tonic::{Status, Streaming};
use tracing::Instrument;

use super::admit::Agent;
use super::bodies::SentJobs;
use super::send;
use crate::rpc::peer::malformed;
use crate::rpc::template_data::Subscriptions;
use app::App;
use app::attention::ClockSkew;
use app::metrics::timers;
use app::nodes::sessions::AgentQueue;

/// A session is closed after this many heartbeat TTLs without a message.
const SILENCE_TTLS: u32 = 10;
/// An agent is told the time again after this many heartbeats.
const TIME_EVERY: u64 = 120;
/// Messages that may wait in each of a session's two queues.
const WAITING: usize = 4;

/// Handles the agent's messages until its stream ends. Those that need a commit have a queue of their own.
pub(super) async fn serve(
    app: &Arc<App>,
    agent: &Agent,
    messages: &mut Streaming<AgentMessage>,
    to_agent: &AgentQueue,
    subscriptions: &Subscriptions,
) -> Result<(), Status> {
    let ((writes, queued_writes), (others, queued_others)) = (channel(WAITING), channel(WAITING));
    let handler = Handler { app, agent, to_agent, subscriptions };
    tokio::try_join!(
        handler.read(messages, writes, others),
        handler.run(queued_writes),
        handler.run(queued_others)
    )
    .map(drop)
}

/// The agent's next message, which is also a sign of life.
async fn next(
    app: &App,
    agent: &Agent,
    messages: &mut Streaming<AgentMessage>,
) -> Result<Option<AgentMessage>, Status> {
    let limit = Duration::from_millis(app.options.heartbeats.ttl_ms) * SILENCE_TTLS;
    let silent = |_| Status::deadline_exceeded("timed out waiting for a message from the agent");
    let message = tokio::time::timeout(limit, messages.message()).await.map_err(silent)??;
    Ok(message.inspect(|_| app.sessions.heard(agent.node_id)))
}

/// Waits for `work`. The time in which this server does not read is not the node's silence.
async fn without_reading<T>(app: &App, agent: &Agent, mut work: impl Future<Output = T> + Unpin) -> T {
    loop {
        match tokio::time::timeout(Duration::from_millis(app.options.heartbeats.ttl_ms) / 3, &mut work).await
        {
            Ok(result) => return result,
            Err(_) => app.sessions.heard(agent.node_id),
        }
    }
}

struct Handler<'a> {
    app: &'a Arc<App>,
    agent: &'a Agent,
    to_agent: &'a AgentQueue,
    subscriptions: &'a Subscriptions,
}

impl Handler<'_> {
    async fn read(
        &self,
        messages: &mut Streaming<AgentMessage>,
        mut writes: Sender<AgentMessage>,
        mut others: Sender<AgentMessage>,
    ) -> Result<(), Status> {
        let (mut skew, mut told) = (ClockSkew::default(), None);
        let mut told_servers = ServerList::default();
        while let Some(message) = next(self.app, self.agent, messages).await? {
            let queue = match message.body {
                Some(FromAgent::Heartbeat(heartbeat)) => {
                    self.tell_of_servers(&mut told_servers);
                    skew.note(heartbeat.time_ns, self.app.now());
                    if self.agent.entry.is_some()
                        && (skew.seconds != told || heartbeat.sequence % TIME_EVERY == 0)
                    {
                        let _ = self.to_agent.try_send(app::nodes::sessions::message(ToAgent::TimeNs(
                            self.app.nodes().time_for_agents(),
                        )));
                    }
                    // Reading must not wait, so the next heartbeat tries again if the queue is full.
                    if skew.seconds != told
                        && let Ok(room) = self.to_agent.try_reserve()
                    {
                        told = skew.seconds;
                        room.send(Box::new(ServerMessage {
                            body: told.map(ToAgent::ClockSkewSeconds),
                            ..Default::default()
                        }));
                    }
                    continue;
                }
                Some(FromAgent::Hello(_)) | None => continue,
                Some(FromAgent::Status(_) | FromAgent::Node(_)) => &mut writes,
                Some(_) => &mut others,
            };
            // The queue closes only with the session.
            let _ = without_reading(self.app, self.agent, queue.feed(message)).await;
        }
        Ok(())
    }

    /// A machine that has joined knows only the servers of that time, and no configuration names the later ones.
    fn tell_of_servers(&self, told: &mut ServerList) {
        let machines = self.app.machines();
        if !machines.are_managed() {
            return;
        }
        let list = ServerList { addresses: machines.server_addresses(), ca_pin: machines.own_ca_pin() };
        if list != *told
            && let Ok(room) = self.to_agent.try_reserve()
        {
            told.clone_from(&list);
            room.send(app::nodes::sessions::message(ToAgent::Servers(list)));
        }
    }

    async fn run(&self, mut queue: Receiver<AgentMessage>) -> Result<(), Status> {
        let (mut signing, mut jobs) = (None, SentJobs::default());
        while let Some(message) = queue.next().await {
            match message.body {
                // A new cluster has no key yet, and the node's allocations must not wait for one.
                Some(FromAgent::Sign(asked)) if asked.alloc_id.is_empty() => {
                    let (app, node, to_agent) = (self.app.clone(), self.agent.node_id, self.to_agent.clone());
                    let answer = async move {
                        send(&to_agent, ToAgent::Signed(app.identities().sign_identities(node, &asked).await))
                            .await
                    };
                    signing.replace(tokio_util::task::AbortOnDropHandle::new(runtime::task::spawn(answer)));
                }
                // Boxed, because thousands of idle sessions would each keep room for it twice.
                Some(body) => Box::pin(self.handle(body, &message.traceparent, &mut jobs)).await?,
                None => {}
            }
        }
        Ok(())
    }

    async fn handle(&self, body: FromAgent, traceparent: &str, jobs: &mut SentJobs) -> Result<(), Status> {
        let Handler { app, agent, to_agent, subscriptions } = *self;
        match body {
            FromAgent::Want(want) => {
                let _timing = timers::SEND_ALLOCS.start();
                let parts = jobs.answer(&app.state(), agent.node_id, &want);
                for part in parts {
                    send(to_agent, ToAgent::Bodies(part)).await?;
                }
            }
            FromAgent::Status(batch) => {
                let span = tracing::info_span!("rpc.alloc_status", otel.kind = "server", node = %agent.node_id.short());
                runtime::trace::set_parent(&span, traceparent);
                let ack = take_status(app, agent, batch).instrument(span).await;
                send(to_agent, ToAgent::StatusAck(ack)).await?;
            }
            FromAgent::InputAck(ack) => app.sessions.acknowledged(agent.node_id, &ack),
            FromAgent::Node(update) => re_register(app, agent, &update.node).await?,
            FromAgent::Ask(ask) => subscriptions.take(ask)?,
            FromAgent::Sign(asked) => {
                send(
                    to_agent,
                    ToAgent::Signed(app.identities().sign_identities(agent.node_id, &asked).await),
                )
                .await?;
            }
            FromAgent::Http(frame) => {
                // A reader that is gone has cancelled the request.
                app.sessions.frame(agent.node_id, frame).await;
            }
            FromAgent::Heartbeat(_) | FromAgent::Hello(_) | FromAgent::Inventory(_) => {}
        }
        Ok(())
    }
}

/// Registers a node again after it changed during its session.
async fn re_register(app: &Arc<App>, agent: &Agent, node: &[u8]) -> Result<(), Status> {
    let node: Node = decode(node).map_err(malformed("node"))?;
    let (name, node_pool) = (agent.name.clone(), agent.node_pool.clone());
    let node = Node {
        id: agent.node_id,
        secret_hash: agent.secret_hash.clone(),
        name,
        node_pool,
        holder: agent.entry.clone(),
        ..node
    };
    app.nodes().register_node(node).await.map_err(|error| Status::unavailable(error.to_string()))
}

async fn take_status(app: &Arc<App>, agent: &Agent, batch: StatusBatch) -> StatusAck {
    let _timing = timers::UPDATE_ALLOCS.start();
    let mut ack = StatusAck { batch: batch.batch, ..StatusAck::default() };
    // An agent keeps its batches small, but no command may be too large whatever it sends.
    for part in proto::parts::parts(batch.updates.into_iter(), |update| update.len()) {
        match app.nodes().update_allocs(agent.node_id, &agent.secret_hash, part).await {
            Ok(index) => ack.index = index,
            Err(error) => ack.error = error.to_string(),
        }
    }
    ack
}
