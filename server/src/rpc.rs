//! The RPC listener for raft peers, other servers, other regions and client agents.

pub mod agent;
mod enroll;
mod federation;
mod peer;
pub mod plain;
mod template_data;

use std::sync::Arc;

use axum::Extension;
use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use axum::response::Response;
use proto::MESSAGE_MAX;
use proto::peer_connection::{self, Handler, Topic};
use proto::v1::federation_server::FederationServer;
use proto::v1::node_agent_server::NodeAgentServer;
use proto::v1::server_server::ServerServer;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tonic::service::Routes;
use transport::{Acceptor, Peer, Port};

use crate::http::HttpApp;

/// Serves gRPC and peer connections on one listener until the server stops.
pub(crate) async fn serve(app: Arc<HttpApp>, listener: TcpListener, cancel: CancellationToken) {
    let peers = peer::PeerService::new(app.clone(), cancel.clone());
    let acceptor = Acceptor::new(app.options.raft.transport.clone(), Port::Rpc, app.options.rpc_connections)
        .guarding_plain_rpc(plain::guard(app.http_options.callers.clone(), app.options.acl.open_rpc_port()));
    let incoming = peer_connection::incoming(listener, acceptor, handler(Arc::clone(&app), peers.clone()));
    let peers = ServerServer::new(peers);
    let agents = NodeAgentServer::new(agent::AgentService::new(app.shared(), cancel.clone()));
    let regions = FederationServer::new(federation::FederationService::new(app.shared(), cancel.clone()));
    let routes = Routes::new(app.raft.service())
        .add_service(regions)
        .add_service(peers.max_decoding_message_size(MESSAGE_MAX).max_encoding_message_size(MESSAGE_MAX))
        .add_service(agents.max_decoding_message_size(MESSAGE_MAX).max_encoding_message_size(MESSAGE_MAX))
        .into_axum_router()
        .layer(from_fn(require_role));
    let served = transport::grpc_server()
        .add_routes(routes.into())
        .serve_with_incoming_shutdown(incoming, cancel.cancelled_owned())
        .await;
    if let Err(error) = served {
        tracing::error!(%error, "gRPC server failed");
    }
}

/// Refuses a call before its body is read, unless the peer's role allows the method.
async fn require_role(Extension(peer): Extension<Peer>, request: Request, next: Next) -> Response {
    match proto::roles::admit_call(&peer, request.uri().path()) {
        Ok(()) => next.run(request).await,
        Err(status) => status.into_http(),
    }
}

/// Dispatches peer connections by topic.
fn handler(app: Arc<HttpApp>, peers: peer::PeerService) -> Handler {
    Arc::new(move |topic, stream| match topic {
        Topic::Raft => {
            app.raft.serve_connection(stream);
            Box::pin(std::future::ready(()))
        }
        Topic::Relay => Box::pin(peers.clone().serve_connection(stream)),
        Topic::Enrollment => Box::pin(enroll::serve(Arc::clone(&app), stream)),
    })
}
