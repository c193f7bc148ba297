//! A client agent's `consul_port`: passes reads and intentions on to a server's `/v1/consul/v1`, and refuses everything else.

use std::sync::Arc;

use axum::extract::Request as AxumRequest;
use axum::response::Response as AxumResponse;
use futures::FutureExt;
use futures::future::BoxFuture;
use http::{HeaderMap, Method, StatusCode, Uri};
use model::NodeId;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::upstream::Upstream;
use crate::HttpOptions;
use crate::http::pipeline::listener::accept;
use crate::http::pipeline::{budget, cross_site, read};
use crate::http::serve::outgoing;
use app::requests::answer_memory::AnswerMemory;
use app::requests::forward::VISITOR_HEADER;
use app::requests::message::{Request, Response};
use app::requests::peers::Peers;

/// Prometheus holds one connection for each service, far more than the API's default allows.
const CONNECTIONS_FACTOR: u8 = 100;
const READ_ONLY: &str = "Drover answers only reads of Consul's API, and intentions. Services come from jobs, and keys from variables (drover var put).";

struct Port {
    node: NodeId,
    upstream: Arc<Upstream>,
    limits: config::Limits,
}

/// Serves plain HTTP until `cancel`. `servers` gives the RPC addresses for each request.
pub fn serve_consul_port(
    node: NodeId,
    servers: Box<dyn Fn() -> Vec<String> + Send + Sync>,
    listener: TcpListener,
    mut options: HttpOptions,
    budget: Arc<AnswerMemory>,
    cancel: CancellationToken,
) -> BoxFuture<'static, ()> {
    let peers = Peers::new(std::mem::take(&mut options.transport));
    let connections = &mut options.limits.http_max_conns_per_client;
    *connections = connections.saturating_mul(CONNECTIONS_FACTOR.into());
    let upstream = Upstream::new(servers, peers, budget, cancel.clone());
    let port = Arc::new(Port { node, upstream, limits: options.limits.clone() });
    accept(Arc::new(move |_, request| answer(port.clone(), request).boxed()), listener, options, cancel)
        .boxed()
}

async fn answer(port: Arc<Port>, request: AxumRequest) -> AxumResponse {
    let (head, body) = request.into_parts();
    outgoing(match head.method {
        Method::GET if head.uri.path().starts_with("/v1/") => {
            let request = translate(port.node, &head.uri, &head.headers);
            let account = port.upstream.account_of(&request);
            budget::count(&account, None, port.upstream.read(request).await)
                .unwrap_or_else(app::requests::error::ApiError::into_response)
        }
        Method::GET => {
            Response::text(StatusCode::NOT_FOUND, "Drover answers the reads of Consul's API under /v1/.")
        }
        _ if head.uri.path().strip_prefix("/v1/").is_some_and(super::is_of_mesh) => {
            let write = async {
                cross_site::require_same_origin(&head.headers)?;
                let body = read::whole(&mut body.into_data_stream(), &port.limits).await?;
                port.upstream
                    .write(&Request {
                        method: head.method.clone(),
                        body,
                        ..translate(port.node, &head.uri, &head.headers)
                    })
                    .await
            };
            write.await.unwrap_or_else(app::requests::error::ApiError::into_response)
        }
        _ => Response::text(StatusCode::METHOD_NOT_ALLOWED, READ_ONLY).with_header("allow", "GET"),
    })
}

/// The token moves into Drover's header, so that no log shows it in a URL.
fn translate(node: NodeId, uri: &Uri, given: &HeaderMap) -> Request {
    let (tokens, query): (Vec<_>, Vec<_>) =
        uri.query().unwrap_or_default().split('&').partition(|pair| pair.starts_with("token="));
    let token =
        given.get("x-consul-token").cloned().or_else(|| tokens.first()?.strip_prefix("token=")?.parse().ok());
    let mut headers = HeaderMap::new();
    let kept = ["authorization", VISITOR_HEADER].map(|name| (name, given.get(name).cloned()));
    for (name, value) in [("x-nomad-token", token)].into_iter().chain(kept) {
        headers.extend(value.map(|value| (http::HeaderName::from_static(name), value)));
    }
    let target = format!("/v1/consul{}?node_id={node}&{}", uri.path(), query.join("&"));
    Request::new(Method::GET, &target, headers, Default::default(), 0)
}
