//! Calls the cluster's API through the agent's own HTTP server, which forwards to servers and other nodes.

use std::net::Ipv4Addr;

use http::{HeaderMap, Method, Request, StatusCode};
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use tokio_util::task::AbortOnDropHandle;
use transport::{Port, Stream, Transport};

/// Size limit for a buffered response.
const ANSWER_BYTES: usize = 32 << 20;

/// The agent's own HTTP server.
#[derive(Clone)]
pub(crate) struct ApiAddress {
    pub(crate) host_port: String,
    pub(crate) transport: Transport,
    /// The loopback address to connect from.
    pub(crate) source: Option<Ipv4Addr>,
}

impl ApiAddress {
    /// Connects, with the agent's certificate if the server uses HTTPS.
    pub(crate) async fn connect(&self) -> std::io::Result<Stream> {
        self.transport.connect_from(self.source, Port::Http, &self.host_port).await
    }
}

/// A response whose body has not been read yet.
pub(crate) struct ApiResponse {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    /// Ends early when this answer is dropped.
    pub(crate) body: Incoming,
    connection: AbortOnDropHandle<()>,
}

/// Sends a GET for a path and query. `token` is empty with ACLs off.
pub(crate) async fn get(api: &ApiAddress, token: &str, target: &str) -> Result<ApiResponse, String> {
    call(api, token, Method::GET, target, String::new()).await
}

/// Like [`get`], with any method and a body.
pub(crate) async fn call(
    api: &ApiAddress,
    token: &str,
    method: Method,
    target: &str,
    body: String,
) -> Result<ApiResponse, String> {
    let address = &api.host_port;
    let failed = |error: &dyn std::fmt::Display| format!("{address}{target}: {error}");
    let stream = api.connect().await.map_err(|error| failed(&error))?;
    let (mut sender, connection) =
        http1::handshake(TokioIo::new(stream)).await.map_err(|error| failed(&error))?;
    let connection = AbortOnDropHandle::new(runtime::task::spawn(async move {
        // Connection errors surface in the request.
        let _ = connection.await;
    }));
    let request = Request::builder()
        .method(method)
        .uri(target)
        .header(http::header::HOST, address)
        .header("x-nomad-token", token)
        .body(body);
    let request = request.map_err(|error| failed(&error))?;
    let (head, body) = sender.send_request(request).await.map_err(|error| failed(&error))?.into_parts();
    Ok(ApiResponse { status: head.status, headers: head.headers, body, connection })
}

impl ApiResponse {
    /// Reads the rest of the body.
    pub(crate) async fn whole(self) -> Result<Vec<u8>, String> {
        let ApiResponse { body, connection: _connection, .. } = self;
        let read = Limited::new(body, ANSWER_BYTES).collect().await;
        read.map(|body| body.to_bytes().into()).map_err(|error| error.to_string())
    }
}
