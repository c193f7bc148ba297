//! The RPC listener for raft peers, other servers and client agents.

mod agent;
mod peer;
mod template_data;

use std::sync::Arc;

use proto::MESSAGE_MAX;
use proto::peer_connection::{self, Acceptor, Topic};
use proto::v1::node_agent_server::NodeAgentServer;
use proto::v1::server_server::ServerServer;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use crate::app::App;

/// Serves gRPC and peer connections on one listener until the server stops.
pub(crate) async fn serve(app: Arc<App>, listener: TcpListener, cancel: CancellationToken) {
    let peers = peer::PeerService::new(app.clone(), cancel.clone());
    let incoming = peer_connection::incoming(listener, acceptor(Arc::clone(&app), peers.clone()));
    let peers = ServerServer::new(peers);
    let agents = NodeAgentServer::new(agent::AgentService::new(app.clone(), cancel.clone()));
    let served = raft::tune(tonic::transport::Server::builder())
        .add_service(app.raft.service())
        .add_service(peers.max_decoding_message_size(MESSAGE_MAX).max_encoding_message_size(MESSAGE_MAX))
        .add_service(agents.max_decoding_message_size(MESSAGE_MAX).max_encoding_message_size(MESSAGE_MAX))
        .serve_with_incoming_shutdown(incoming, cancel.cancelled_owned())
        .await;
    if let Err(error) = served {
        tracing::error!(%error, "gRPC server failed");
    }
}

/// Dispatches peer connections by topic.
fn acceptor(app: Arc<App>, peers: peer::PeerService) -> Acceptor {
    Arc::new(move |topic, stream| match topic {
        Topic::Raft => {
            app.raft.serve_connection(stream);
            Box::pin(std::future::ready(()))
        }
        Topic::Relay => Box::pin(peers.clone().serve_connection(stream)),
    })
}
