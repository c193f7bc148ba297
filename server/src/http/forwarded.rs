//! The entry point for requests that arrive over RPC, forwarded by another server or by a client-only agent.
//!
//! This is the only part of `http` that `rpc` uses.

use std::net::IpAddr;
use std::sync::Arc;

use super::handlers::client;
use super::pipeline::entry::Entry;
use super::pipeline::{address, catch_panic, router};
use super::routes::{Access, Route};
use crate::http::HttpApp;
use app::nodes::exec_stream::ExecStream;
use app::requests::error::ApiError;
use app::requests::forward::VISITOR_HEADER;
use app::requests::message::{Origin, Request, Response};

/// True if only the leader can answer the request.
pub(crate) fn needs_leader(request: &Request) -> bool {
    Route::find(&request.method, &request.path).is_ok_and(|route| route.row.access == Access::Write)
}

/// Answers a forwarded request with the same router as a direct one.
pub(crate) async fn answer(app: &Arc<HttpApp>, request: Request, from: IpAddr) -> Result<Response, ApiError> {
    let mut request = Request { origin: Some(Origin::ClientAgent(from)), ..request };
    address::settle(&mut request)?;
    let (entry, target) = (admit(app, &request, from).await?, request.target());
    entry.finish(catch_panic::catch_panic(app.metrics, &target, router::dispatch(app, request)).await).await
}

/// Opens the exec stream that a forwarded request asks for.
pub(crate) async fn open_exec_stream(
    app: &Arc<HttpApp>,
    request: &Request,
    from: IpAddr,
) -> Result<ExecStream, ApiError> {
    let request = &Request { origin: Some(Origin::ClientAgent(from)), ..request.clone() };
    admit(app, request, from).await?.finish_exec(client::open_exec_stream(app, request).await).await
}

async fn admit(app: &HttpApp, request: &Request, from: IpAddr) -> Result<Entry, ApiError> {
    if let Some(visitor) = request.headers.get(VISITOR_HEADER).filter(|_| !app.acls_enabled()) {
        return Err(ApiError::Forbidden(format!(
            "The server that was to answer has no ACLs, so it serves only private addresses. To let {} in, add its range \
             to trusted_networks in the configuration of the agent that you have called.",
            transport::cut_for_log(&String::from_utf8_lossy(visitor.as_bytes()))
        )));
    }
    if request.hops > 0 {
        return Ok(Entry::default());
    }
    Entry::admit(app, request, Origin::ClientAgent(from)).await
}
