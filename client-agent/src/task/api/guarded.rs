//! A task's socket passes on only requests with a valid token, also for routes that need none. That is the identity of a
//! workload or, with ACLs on, an ACL token.

use std::sync::Arc;

use http::{HeaderMap, Request, Response, StatusCode};
use http_body_util::Either;
use hyper::body::Incoming;
use hyper::{client, server, upgrade};
use hyper_util::rt::TokioIo;
use tokio::net::{TcpStream, UnixStream};
use tokio_util::either::Either as Stream;

use super::identity::Tokens;
use crate::clock::now_ns;
use crate::peers::api_client::ApiAddress;

type Error = Box<dyn std::error::Error + Send + Sync>;

pub(super) async fn serve(
    task: Stream<UnixStream, TcpStream>,
    address: ApiAddress,
    tokens: Arc<Tokens>,
    acls_enabled: impl Fn() -> bool,
) {
    let service = hyper::service::service_fn(move |request| {
        pass_on(request, address.clone(), Arc::clone(&tokens), acls_enabled())
    });
    // Either side may go away at any time.
    let _ = server::conn::http1::Builder::new()
        .serve_connection(TokioIo::new(task), service)
        .with_upgrades()
        .await;
}

async fn pass_on(
    mut request: Request<Incoming>,
    address: ApiAddress,
    tokens: Arc<Tokens>,
    acls_enabled: bool,
) -> Result<Response<Either<String, Incoming>>, Error> {
    let token = token(request.headers()).to_owned();
    let admitted = tokens.admit(&token, acls_enabled, now_ns()).await;
    let refusal = |status, text| Ok(Response::builder().status(status).body(Either::Left(text))?);
    match admitted {
        Ok(true) => {}
        Ok(false) if acls_enabled && !token.is_empty() => {
            return refusal(StatusCode::FORBIDDEN, "Permission denied".to_owned());
        }
        Ok(false) => return refusal(StatusCode::UNAUTHORIZED, "Unauthorized".to_owned()),
        Err(why) => {
            return refusal(StatusCode::INTERNAL_SERVER_ERROR, format!("cannot check the token: {why}"));
        }
    }
    // A client of a Unix socket makes a host name up, which the agent would take for a foreign one.
    request.headers_mut().insert(http::header::HOST, http::HeaderValue::from_static("localhost"));
    let (mut sender, connection) =
        client::conn::http1::handshake(TokioIo::new(address.connect().await?)).await?;
    runtime::task::spawn(connection.with_upgrades());
    let task = upgrade::on(&mut request);
    let mut response = sender.send_request(request).await?;
    if response.status() == StatusCode::SWITCHING_PROTOCOLS {
        let mut agent = TokioIo::new(upgrade::on(&mut response).await?);
        runtime::task::spawn(async move {
            tokio::io::copy_bidirectional(&mut TokioIo::new(task.await.ok()?), &mut agent).await.ok()
        });
    }
    Ok(response.map(Either::Right))
}

/// Empty if the request has none.
fn token(headers: &HeaderMap) -> &str {
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default().trim();
    match (text("x-nomad-token"), text("authorization").split_once(' ')) {
        ("", Some((scheme, token))) if scheme.eq_ignore_ascii_case("bearer") => token.trim(),
        (token, _) => token,
    }
}
