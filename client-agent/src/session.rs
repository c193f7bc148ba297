//! Keeps one gRPC stream open to any server, reconnecting as needed.
//!
//! It makes no decisions: desired sets go to `allocations.rs`, and status updates come from the outbox.

mod allocs;
mod answer;
mod hello;
mod http;
mod servers;
mod status;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use model::codec::encode;
use proto::desired::Reader;
use proto::v1;
use proto::v1::agent_message::Body as AgentBody;
use proto::v1::server_message::Body as ServerBody;
use runtime::{Backoff, Mint};
use tokio::sync::{mpsc, watch};
use tokio::time::{MissedTickBehavior, interval, timeout};
use tokio_util::sync::CancellationToken;

use crate::alloc::allocations;
use crate::alloc::outbox::Outbox;
use crate::api::http::responder::Responder;
use crate::clock::{self, now_ns};
use crate::node::access::Access;
use crate::node::live::LiveNode;
use crate::node::marks::Marks;
use crate::node::signing::Signing;
use crate::node::store::Store;
use crate::peers::consul::Consul;
use crate::peers::consul::servers::ServerDirectory;
use crate::task::template_data::TemplateData;
use hello::{Established, HelloError};
use servers::Servers;
use status::StatusSender;

/// The session ends if a server that is alive takes no message for this long.
const SEND_TIMEOUT: Duration = Duration::from_secs(30);
/// Pause after a rejection that every server would repeat.
const FATAL_PAUSE: Duration = Duration::from_secs(30);
/// Pause of a copy. It is shorter, because an operator who admits the copy waits for it.
const COPY_PAUSE: Duration = Duration::from_secs(5);

/// Messages on their way to the server.
type Outgoing = mpsc::Sender<v1::AgentMessage>;

type NodeWatch = watch::Receiver<Arc<model::Node>>;

pub(crate) struct SessionTiming {
    /// First pause before the servers are tried again, ms.
    pub(crate) reconnect_min_ms: u64,
    /// Longest pause before the servers are tried again, ms.
    pub(crate) reconnect_max_ms: u64,
    /// Status updates are gathered for this long, ms.
    pub(crate) status_gather_ms: u64,
}

pub(crate) struct Session {
    pub(crate) transport: transport::Transport,
    pub(crate) pace: SessionTiming,
    pub(crate) node: Arc<LiveNode>,
    pub(crate) access: Arc<Access>,
    pub(crate) consul: Arc<Consul>,
    pub(crate) store: Store,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) answers: Arc<TemplateData>,
    /// Requests for signed identities.
    pub(crate) signing: Arc<Signing>,
    /// Handles HTTP requests that servers forward.
    pub(crate) responder: Arc<Responder>,
    pub(crate) mint: Mint,
    /// When contact with the servers was lost, ns since 1970; `None` while connected.
    pub(crate) contact: watch::Sender<Option<i64>>,
    /// The server that holds the session.
    pub(crate) server: watch::Sender<Option<SocketAddr>>,
    /// The cluster's servers, as the last session has named them.
    pub(crate) told_servers: watch::Sender<v1::ServerList>,
    pub(crate) cancel: CancellationToken,
    pub(crate) secret: String,
    pub(crate) marks: Marks,
    /// The cluster that this node belongs to; empty before the first session.
    pub(crate) cluster_id: String,
    pub(crate) allocations: mpsc::Sender<allocations::Message>,
}

impl Session {
    /// Keeps a session up until the agent ends. `configured` holds the addresses of servers; while it is empty, the
    /// `directory` does.
    pub(crate) async fn run(
        mut self,
        configured: watch::Receiver<Vec<String>>,
        directory: Option<ServerDirectory>,
    ) {
        let (min, max) = (self.pace.reconnect_min_ms.max(1), self.pace.reconnect_max_ms.max(1));
        let mut backoff = Backoff::new(Duration::from_millis(min), Duration::from_millis(max));
        let mut servers = Servers::new(configured, directory, self.mint.clone());
        let cancel = self.cancel.clone();
        let (responder, signing, node) = (self.responder.clone(), self.signing.clone(), self.node.now());
        let renewing = async move { responder.node_tokens.keep_renewed(&signing, &node).await };
        let _renewing = runtime::task::spawn_owned("node-token", renewing);
        loop {
            let pause = tokio::select! {
                () = cancel.cancelled() => return,
                pause = self.round(&mut servers, &mut backoff) => pause,
            };
            tokio::select! {
                () = cancel.cancelled() => return,
                () = tokio::time::sleep(pause) => {}
            }
        }
    }

    /// Tries each server once and runs a session with the first that accepts. Returns the pause before the next round.
    async fn round(&mut self, servers: &mut Servers, backoff: &mut Backoff) -> Duration {
        for address in servers.addresses().await {
            // Subscribe before the handshake, so that no later change is missed.
            let node = self.node.subscribe();
            match self.enter(address).await {
                Ok(established) => {
                    backoff.reset();
                    clock::set(established.welcome.time_ns);
                    self.store.put_clock_correction(clock::correction_ns());
                    // Only an operator can have let a refused copy in.
                    if self.marks.is_refused() {
                        self.responder.firmware.admit_or_warn();
                        self.responder.damaged_files.report().await;
                    }
                    self.marks.admitted();
                    self.access.learn(established.welcome.access.clone());
                    self.responder.mount_guard.report();
                    self.answers.ask_per_task(established.welcome.access.is_some());
                    self.told_servers.send_replace(v1::ServerList {
                        addresses: established.welcome.servers.clone(),
                        ..Default::default()
                    });
                    self.signing.learn_keys(established.welcome.root_keys.clone());
                    self.responder.node_tokens.renew_if_key_is_lost(&self.signing);
                    self.consul.decide(&established.welcome);
                    tracing::info!(server = %address, "session established");
                    self.server.send_replace(Some(address));
                    self.contact.send_replace(None);
                    // The receiver closes only when the agent shuts down.
                    let _ = self
                        .allocations
                        .send(allocations::Message::Epoch(established.welcome.epoch.clone()))
                        .await;
                    let why = self.serve_connection(address, established, node).await;
                    servers.learn(&self.told_servers.borrow().addresses);
                    servers.left = self.server.send_replace(None);
                    self.contact.send_replace(Some(now_ns()));
                    tracing::warn!(server = %address, why, "session ended");
                    // The first pause is short. It only keeps the agents of a lost server from arriving together.
                    return backoff.next_delay();
                }
                Err(HelloError::Copy(advice)) => {
                    self.marks.refused();
                    // The receiver closes only when the agent shuts down.
                    let _ = self.allocations.send(allocations::Message::Refused).await;
                    tracing::error!(server = %address, advice, "another agent is this node; operator action is required");
                    return COPY_PAUSE;
                }
                Err(error) if error.fatal() => {
                    tracing::error!(server = %address, %error, "node registration rejected; operator action is required");
                    return FATAL_PAUSE;
                }
                Err(error) => {
                    if let HelloError::Refused { servers: of_own_region, .. } = &error {
                        servers.learn(of_own_region);
                    }
                    tracing::warn!(server = %address, %error, "cannot establish a session");
                }
            }
        }
        backoff.next_delay()
    }

    async fn enter(&mut self, address: SocketAddr) -> Result<Established, HelloError> {
        let tokens = self.responder.node_tokens.for_hello();
        let established = hello::greet(
            (&self.transport, address),
            &self.node.now(),
            self.node.region(),
            (&self.secret, self.marks.claim()),
            &self.cluster_id,
            tokens,
        )
        .await?;
        if self.cluster_id.is_empty() {
            let id = &established.welcome.cluster_id;
            self.store.put_cluster_id(id);
            self.store.flush().await.map_err(|error| HelloError::Store(error.to_string()))?;
            self.cluster_id = id.clone();
        }
        Ok(established)
    }

    /// Runs the session until the stream ends and returns the reason.
    async fn serve_connection(
        &self,
        address: SocketAddr,
        established: Established,
        mut node: NodeWatch,
    ) -> &'static str {
        let Established { welcome, outgoing, mut incoming } = established;
        let _heartbeat =
            runtime::task::spawn_owned("heartbeat", heartbeat(outgoing.clone(), welcome.heartbeat_ttl_ms));
        if welcome.wants_inventory && !allocs::send_inventory(&self.allocations, &outgoing).await {
            return "cannot send to the server";
        }
        let (mut status, mut sets) = (StatusSender::new(self.pace.status_gather_ms), Reader::default());
        let requests =
            http::Requests::new(&self.responder, answer::Ways::new(&self.transport, address, &outgoing));
        let (mut questions, mut known) = (self.answers.questions(), BTreeSet::new());
        let (mut unsigned, mut sent) = (self.signing.requests(), BTreeSet::new());
        loop {
            tokio::select! {
                message = incoming.message() => {
                    let message = match message {
                        Ok(Some(message)) => message,
                        Ok(None) => return "the server closed it",
                        Err(status) => {
                            tracing::debug!(%status, "session stream failed");
                            return "the connection failed";
                        }
                    };
                    match message.body {
                        Some(ServerBody::StatusAck(ack)) => status.acknowledged(&self.store, &self.outbox, &ack),
                        Some(ServerBody::Http(frame)) => requests.take(frame),
                        Some(ServerBody::Input(frame)) => requests.input(frame),
                        Some(ServerBody::Told(told)) => self.answers.take(told),
                        Some(ServerBody::ClockSkewSeconds(seconds)) => self.node.set_clock_skew(seconds),
                        Some(ServerBody::TimeNs(servers_ns)) => {
                            clock::follow(servers_ns);
                            self.store.put_clock_correction(clock::correction_ns());
                            // The store keeps what it could not write, and the node reports the trouble.
                            let store = self.store.clone();
                            runtime::task::spawn(async move { store.flush().await });
                        }
                        Some(ServerBody::Servers(list)) => drop(self.told_servers.send_replace(list)),
                        Some(ServerBody::Signed(signed)) => self.signing.take(signed),
                        Some(ServerBody::Refused(refused)) => {
                            tracing::error!(reason = refused.reason, "the server ended the session");
                            return "the server refused the node";
                        }
                        Some(ServerBody::Welcome(_)) | None => {}
                        Some(ServerBody::Desired(set)) => {
                            if let Err(why) = allocs::desired(&self.allocations, &mut sets, &set, &outgoing).await {
                                return why;
                            }
                        }
                        Some(ServerBody::Bodies(bodies)) => {
                            if !allocs::bodies(&self.allocations, bodies, &outgoing).await {
                                return "the agent ends";
                            }
                        }
                    }
                }
                Ok(()) = node.changed() => {
                    let update = v1::NodeUpdate { node: encode(&*node.borrow_and_update()).into() };
                    if !send(&outgoing, message(AgentBody::Node(update))).await {
                        return "cannot send to the server";
                    }
                }
                Ok(()) = questions.changed() => {
                    if !self.ask(&mut known, &outgoing).await {
                        return "cannot send to the server";
                    }
                }
                Ok(()) = unsigned.changed() => {
                    for request in self.signing.due(&mut sent) {
                        if !send(&outgoing, message(AgentBody::Sign(request))).await {
                            return "cannot send to the server";
                        }
                    }
                }
                () = status.ready(&self.outbox) => {
                    if let Some(message) = status.next(&self.outbox)
                        && !send(&outgoing, message).await
                    {
                        return "cannot send to the server";
                    }
                }
            }
        }
    }

    /// Sends the template queries that this server does not have yet. Returns false if sending fails.
    async fn ask(&self, known: &mut BTreeSet<u64>, outgoing: &Outgoing) -> bool {
        while let Some(ask) = self.answers.ask(known) {
            if !send(outgoing, message(AgentBody::Ask(ask))).await {
                return false;
            }
        }
        true
    }
}

/// Sends one message; false when the stream is gone or stuck.
async fn send(outgoing: &Outgoing, message: v1::AgentMessage) -> bool {
    matches!(timeout(SEND_TIMEOUT, outgoing.send(message)).await, Ok(Ok(())))
}

fn message(body: AgentBody) -> v1::AgentMessage {
    v1::AgentMessage { traceparent: String::new(), body: Some(body) }
}

/// Runs as a separate task, so that a busy session cannot delay heartbeats.
async fn heartbeat(outgoing: Outgoing, ttl_ms: u64) {
    let mut ticks = interval(Duration::from_millis((ttl_ms / 3).clamp(20, 20_000)));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut sequence = 0;
    loop {
        ticks.tick().await;
        sequence += 1;
        if outgoing
            .send(message(AgentBody::Heartbeat(v1::Heartbeat { sequence, time_ns: clock::machine_ns() })))
            .await
            .is_err()
        {
            return;
        }
    }
}
