//! A client agent's session: authenticates the agent, pushes its allocations and receives its updates.

pub mod admit;
mod answer;
mod bodies;
mod desired;
pub mod encoded_jobs;
mod inventory;
mod messages;
pub mod refusals;

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use futures::{Stream, StreamExt, TryFutureExt};
use proto::v1::agent_message::Body as FromAgent;
use proto::v1::node_agent_server::NodeAgent;
use proto::v1::server_message::Body as ToAgent;
use proto::v1::{AgentMessage, AnswerEnd, AnswerPart, ServerMessage, Welcome};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming};

use self::admit::{Agent, admit};
use self::desired::push_desired;
use self::refusals::RefusalLog;
use super::template_data::Subscriptions;
use app::App;
use app::access::signed::SessionSigner;
use app::metrics::timers;
use app::nodes::sessions::{AgentQueue, SessionGuard, Sessions};

/// Maximum number of messages queued for an agent.
const QUEUE: usize = 64;
/// Timeout for the first message of a session.
const HELLO_LIMIT: Duration = Duration::from_secs(10);

pub(super) struct AgentService {
    app: Arc<App>,
    cancel: CancellationToken,
    refusals: Arc<RefusalLog>,
}

impl AgentService {
    pub(super) fn new(app: Arc<App>, cancel: CancellationToken) -> Self {
        AgentService { app, cancel, refusals: Arc::default() }
    }
}

type ToAgentStream = Pin<Box<dyn Stream<Item = Result<ServerMessage, Status>> + Send>>;

impl NodeAgent for AgentService {
    type SessionStream = ToAgentStream;
    type AnswerStream = ReceiverStream<Result<AnswerEnd, Status>>;

    proto::serve! { AgentService:
        session(Streaming<AgentMessage>) -> ToAgentStream;
        answer(Streaming<AnswerPart>) -> ReceiverStream<Result<AnswerEnd, Status>>;
    }
}

impl AgentService {
    async fn session(
        &self,
        request: Request<Streaming<AgentMessage>>,
    ) -> Result<Response<ToAgentStream>, Status> {
        timers::SESSIONS.add(1);
        let (sender, receiver) = mpsc::channel(QUEUE);
        let (app, cancel, refusals) = (self.app.clone(), self.cancel.clone(), self.refusals.clone());
        let peer = super::peer::peer_of(&request)?;
        let messages = request.into_inner();
        runtime::task::spawn(async move {
            let ended = tokio::select! {
                () = cancel.cancelled() => Ok(()),
                ended = run_session(app, &refusals, &peer, messages, sender) => ended,
            };
            if let Err(status) = ended {
                tracing::debug!(%status, "agent session failed");
            }
        });
        Ok(Response::new(ReceiverStream::new(receiver).map(|message| Ok(*message)).boxed()))
    }

    async fn answer(
        &self,
        request: Request<Streaming<AnswerPart>>,
    ) -> Result<Response<ReceiverStream<Result<AnswerEnd, Status>>>, Status> {
        answer::receive(self.app.clone(), request.into_inner(), self.cancel.clone()).await.map(Response::new)
    }
}

/// Only a new session tells the agent of it.
const CONSUL_TAKEN: &str = "the cluster has taken a Consul";

/// Runs one session until it ends.
async fn run_session(
    app: Arc<App>,
    refusals: &RefusalLog,
    peer: &transport::Peer,
    mut messages: Streaming<AgentMessage>,
    to_agent: AgentQueue,
) -> Result<(), Status> {
    let found_consul = app.services().uses_found_consul();
    // Boxed, so that thousands of open sessions keep no room for their openings.
    let opened = Box::pin(open(&app, refusals, peer, &mut messages, &to_agent)).await?;
    let Some((agent, signer, session_guard)) = opened else { return Ok(()) };
    let pushing = push_desired(&app, &agent, &session_guard, &to_agent, found_consul);
    let subscriptions = Subscriptions::default();
    let answering = subscriptions.answer(&app, agent.node_id, &to_agent);
    let reading = messages::serve(&app, &agent, &mut messages, &to_agent, &subscriptions);
    let ended = tokio::select! {
        ended = pushing => ended,
        ended = answering => ended,
        ended = reading => ended,
        () = app.access().signer_removed(signer.as_deref()) => Err(Status::unavailable("the session's key was removed")),
        () = app.services().found_consul_changes(found_consul) => Err(Status::unavailable(CONSUL_TAKEN)),
        () = session_guard.ended.cancelled() => Err(Status::unavailable("the agent must reconnect")),
    };
    tracing::info!(node = %agent.node_id, "agent session closed");
    ended
}

/// Admits the agent and takes its inventory, if it owes one. `None` if it was refused.
async fn open(
    app: &Arc<App>,
    refusals: &RefusalLog,
    peer: &transport::Peer,
    messages: &mut Streaming<AgentMessage>,
    to_agent: &AgentQueue,
) -> Result<Option<(Agent, Option<Arc<SessionSigner>>, SessionGuard)>, Status> {
    let first = tokio::time::timeout(HELLO_LIMIT, messages.message()).await;
    let hello = match first.map_err(|_| Status::deadline_exceeded("no hello"))?? {
        Some(AgentMessage { body: Some(FromAgent::Hello(hello)), .. }) => hello,
        _ => return Err(Status::invalid_argument("the first message of a session must be Hello")),
    };
    let (epoch, first_level) = (app.raft.epoch(), app.state().feature_level());
    // After a backup is restored into a new cluster, agents keep their old cluster id.
    let known_cluster = Some(hello.cluster_id.clone()).filter(|id| !id.is_empty());
    let agent = match admit(app, hello.clone(), peer).await {
        Ok(agent) => agent,
        Err(refused) => {
            refusals.write(&hello, &refused.reason, app.clock.ticks());
            return send(to_agent, ToAgent::Refused(refused)).await.map(|()| None);
        }
    };
    let signer = app
        .access()
        .session_signer(agent.node_id)
        .await
        .map_err(|error| Status::unavailable(format!("{error:?}")))?;
    let owed = inventory::owed(app, &agent).await?;
    let level = app.state().feature_level();
    let consul_is_found = app.services().uses_found_consul();
    let welcome = Welcome {
        consul_url: if consul_is_found {
            config::USUAL_CONSUL_URL.to_owned()
        } else {
            app.options.consul.url()
        },
        consul_is_found,
        services_log_in: app.options.consul.service_identity.is_some(),
        tasks_log_in: app.options.consul.task_identity.is_some(),
        access: signer.as_ref().map(|signer| signer.access.clone()),
        cluster_id: known_cluster.or_else(|| app.raft.cluster_id()).unwrap_or_default(),
        // In a new epoch an agent repeats its reports, of which a lower level may have dropped a part.
        epoch: format!("{epoch}/{level}"),
        heartbeat_ttl_ms: app.options.heartbeats.ttl_ms,
        index: app.state().index(),
        servers: app.machines().server_addresses(),
        answers: true,
        signs: true,
        knows_networks: true,
        feature_level: app.options.raft.feature_level.0,
        root_keys: app.backups().root_keys_after_restore(),
        wants_inventory: owed.is_some(),
        time_ns: app.nodes().time_for_agents(),
    };
    send(to_agent, ToAgent::Welcome(welcome)).await?;
    let run = agent.entry.as_ref().map(|entry| entry.run).unwrap_or_default();
    let session_guard = Sessions::enter(app, agent.node_id, run, signer.clone(), to_agent.clone());
    if app.raft.epoch() != epoch {
        return Err(Status::unavailable("a snapshot was restored meanwhile"));
    }
    if first_level >= model::FeatureLevel::OLDEST_SERVED && first_level != app.state().feature_level() {
        return Err(Status::unavailable("the feature level has risen meanwhile"));
    }
    tracing::info!(node = %agent.node_id, "agent session opened");
    if let Some(restored_index) = owed {
        inventory::receive(app, &agent, restored_index, messages, to_agent).await?;
    }
    Ok(Some((agent, signer, session_guard)))
}

pub(super) fn send(to_agent: &AgentQueue, body: ToAgent) -> impl Future<Output = Result<(), Status>> {
    to_agent
        .send(app::nodes::sessions::message(body))
        .map_err(|_| Status::cancelled("the agent disconnected"))
}
