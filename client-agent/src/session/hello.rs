//! The session handshake: the node's hello and the server's welcome or rejection.

use std::net::SocketAddr;
use std::time::Duration;

use model::Node;
use model::codec::encode;
use model::feature_level::TooOld;
use proto::v1::agent_message::Body as AgentBody;
use proto::v1::node_agent_client::NodeAgentClient;
use proto::v1::server_message::Body as ServerBody;
use proto::{MESSAGE_MAX, v1};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;
use transport::{Lane, Transport};

/// Short enough that a frozen server does not make the node miss its heartbeat deadline.
const HELLO_TIMEOUT: Duration = Duration::from_secs(3);
/// The limit grows by this many times what connecting took.
const HELLO_ROUND_TRIPS: u32 = 8;
/// Messages that wait for the stream.
const OUTGOING_MAX: usize = 64;

/// Why there is no session.
#[derive(Debug, thiserror::Error)]
pub(super) enum HelloError {
    #[error("cannot connect: {}", runtime::cause::innermost(.0))]
    Connect(tonic::transport::Error),
    #[error("the server does not answer: {0}")]
    Call(#[from] Box<tonic::Status>),
    #[error("the server does not answer in time")]
    Silent,
    #[error("unexpected handshake response from the server")]
    Confused,
    #[error("refused: {reason}")]
    Refused { reason: String, fatal: bool, servers: Vec<String> },
    /// Holds the advice for an operator.
    #[error("{0}")]
    Copy(String),
    #[error("the server belongs to cluster {theirs:?}, this node to {ours:?}")]
    OtherCluster { ours: String, theirs: String },
    #[error("the server {0}")]
    OldServer(TooOld),
    #[error("{0}")]
    Store(String),
}

impl HelloError {
    /// True when another server cannot help.
    pub(super) fn fatal(&self) -> bool {
        matches!(self, HelloError::Refused { fatal: true, .. } | HelloError::OtherCluster { .. })
    }
}

/// A session that both sides agree on.
pub(super) struct Established {
    pub(super) welcome: v1::Welcome,
    pub(super) outgoing: mpsc::Sender<v1::AgentMessage>,
    pub(super) incoming: Streaming<v1::ServerMessage>,
}

/// Connects to a server and introduces the node.
pub(super) async fn greet(
    (transport, address): (&Transport, SocketAddr),
    node: &Node,
    region: &str,
    (secret, claim): (&str, model::node::holder::Claim),
    cluster_id: &str,
    tokens: Vec<String>,
) -> Result<Established, HelloError> {
    let began = Instant::now();
    let channel =
        transport.open_channel(&address.to_string(), Lane::Session).await.map_err(HelloError::Connect)?;
    let limit = HELLO_TIMEOUT + began.elapsed() * HELLO_ROUND_TRIPS;
    let (outgoing, messages) = mpsc::channel(OUTGOING_MAX);
    let hello = v1::Hello {
        node_id: node.id.to_string(),
        secret: secret.to_owned(),
        node: encode(node).into(),
        cluster_id: cluster_id.to_owned(),
        tokens,
        region: region.to_owned(),
        has_inventory: true,
        takes_changes: true,
        claim: encode(&claim).into(),
    };
    let first = super::message(AgentBody::Hello(hello));
    outgoing.try_send(first).map_err(|_| HelloError::Confused)?;
    let mut client = NodeAgentClient::new(channel)
        .max_decoding_message_size(MESSAGE_MAX)
        .max_encoding_message_size(MESSAGE_MAX);
    let answered = timeout(limit, async {
        let response = client.session(ReceiverStream::new(messages)).await.map_err(Box::new)?;
        let mut incoming = response.into_inner();
        let answer = incoming.message().await.map_err(Box::new)?;
        Ok::<_, HelloError>((incoming, answer))
    });
    let (incoming, answer) = answered.await.map_err(|_| HelloError::Silent)??;
    match answer.and_then(|answer| answer.body) {
        Some(ServerBody::Welcome(welcome)) => {
            if !welcome.knows_networks {
                return Err(HelloError::OldServer(TooOld));
            }
            let ours = cluster_id.to_owned();
            if !ours.is_empty() && ours != welcome.cluster_id {
                return Err(HelloError::OtherCluster { ours, theirs: welcome.cluster_id });
            }
            Ok(Established { welcome, outgoing, incoming })
        }
        Some(ServerBody::Refused(refused)) if refused.is_copy => Err(HelloError::Copy(refused.reason)),
        Some(ServerBody::Refused(refused)) => Err(HelloError::Refused {
            reason: refused.reason,
            fatal: refused.fatal,
            servers: refused.servers,
        }),
        _ => Err(HelloError::Confused),
    }
}
