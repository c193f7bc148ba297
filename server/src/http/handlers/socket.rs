//! The WebSocket end of an exec stream (`app/exec_stream.rs`).
//!
//! An error before the upgrade is an HTTP response. After the upgrade it is the reason in a close frame. As in Nomad,
//! a request that cannot be carried out gets the upgrade first, unless it only has to be repeated later.

use std::future::Future;
use std::time::Duration;

use axum::extract::ws::{CloseFrame, Message, WebSocket, WebSocketUpgrade, close_code};
use axum::extract::{FromRequestParts, Request as AxumRequest};
use axum::response::{IntoResponse, Response as AxumResponse};
use bytes::Bytes;
use http::header::UPGRADE;
use http::{HeaderMap, HeaderValue, Method, StatusCode};
use serde::Deserialize;

use super::client;
use super::ui::sockets;
use crate::http::pipeline::cross_site;
use crate::http::serve::outgoing;
use app::nodes::exec_stream::ExecStream;
use app::requests::error::ApiError;
use app::requests::message::Request;

/// Largest message, bytes.
const MESSAGE_BYTES: usize = 256 << 10;
/// The library's default is 128 KiB, which each open page of the web interface would hold.
const READ_BUFFER_BYTES: usize = 4 << 10;
/// How long the first message, which carries the token, may take.
const HANDSHAKE_LIMIT: Duration = Duration::from_secs(10);
/// The protocol's limit on the reason in a close frame, in bytes.
const REASON_BYTES: usize = 123;

/// True for a WebSocket upgrade on an exec or action path, or for a socket of the web interface.
pub(crate) fn wanted(request: &AxumRequest) -> bool {
    let upgrade = request.headers().get(UPGRADE).and_then(|value| value.to_str().ok());
    request.method() == Method::GET
        && upgrade.is_some_and(|value| value.eq_ignore_ascii_case("websocket"))
        && (client::is_exec_path(request.uri().path()) || request.uri().path().starts_with(sockets::PREFIX))
}

/// Upgrades the connection and relays messages to and from the stream that `begin` opens.
pub(crate) async fn answer<B, F>(request: AxumRequest, begin: B) -> AxumResponse
where
    B: FnOnce(Request) -> F + Send + 'static,
    F: Future<Output = Result<ExecStream, ApiError>> + Send + 'static,
{
    let (mut parts, _) = request.into_parts();
    if let Err(error) = cross_site::require_same_origin(&parts.headers) {
        return outgoing(error.into_response());
    }
    let target = parts.uri.path_and_query().map_or("/", |target| target.as_str()).to_owned();
    let asked = Request::new(Method::GET, &target, parts.headers.clone(), Bytes::new(), 0);
    let asked = match client::parse_exec_request(&asked) {
        _ if asked.path.starts_with(sockets::PREFIX) => asked,
        Ok(asked) => asked,
        Err(error) => return outgoing(error.into_response()),
    };
    let upgrade = match WebSocketUpgrade::from_request_parts(&mut parts, &()).await {
        Ok(upgrade) => upgrade.max_message_size(MESSAGE_BYTES).read_buffer_size(READ_BUFFER_BYTES),
        Err(refusal) => return refusal.into_response(),
    };
    // A browser cannot read the status of a refused upgrade, and sends its token only afterwards.
    if asked.path.starts_with(sockets::PREFIX) || asked.params.flag("ws_handshake") != Ok(false) {
        return upgrade.on_upgrade(async move |mut socket| {
            let mut asked = asked;
            match read_handshake(&mut socket, &mut asked).await {
                Ok(()) => relay(socket, begin(asked).await).await,
                Err(why) => close(socket, close_code::POLICY, &why).await,
            }
        });
    }
    match begin(asked).await {
        Err(busy @ ApiError::Throttled { .. }) => outgoing(busy.into_response()),
        Ok(mut stream) if stream.status == StatusCode::TOO_MANY_REQUESTS => {
            let reason = stream.output.recv().await.unwrap_or_default();
            outgoing(ApiError::try_later(String::from_utf8_lossy(&reason).into_owned()).into_response())
        }
        opened => upgrade.on_upgrade(move |socket| relay(socket, opened)),
    }
}

async fn relay(mut socket: WebSocket, opened: Result<ExecStream, ApiError>) {
    let stream = match opened {
        Ok(stream) => stream,
        Err(error) => {
            let error = error.without_headers();
            let reason = error.text();
            return close(socket, code(error.into_response().status.as_u16()), &reason).await;
        }
    };
    let ExecStream { status, input, mut output } = stream;
    if status != 200 {
        let reason = output.recv().await.unwrap_or_default();
        return close(socket, code(status), &String::from_utf8_lossy(&reason)).await;
    }
    let mut exited = false;
    loop {
        tokio::select! {
            incoming = socket.recv() => {
                let bytes = match incoming {
                    Some(Ok(Message::Text(text))) => Bytes::from(text),
                    Some(Ok(Message::Binary(bytes))) => bytes,
                    Some(Ok(Message::Ping(_) | Message::Pong(_))) => continue,
                    Some(Ok(Message::Close(_)) | Err(_)) | None => return,
                };
                if input.send(bytes).await.is_err() {
                    // The agent has closed the stream. Deliver its remaining output.
                    while let Some(message) = output.recv().await {
                        exited |= proto::exec_exit::is_message(&message);
                        if !send_text(&mut socket, message).await {
                            return;
                        }
                    }
                    let code = if exited { close_code::NORMAL } else { close_code::ERROR };
                    return close(socket, code, "").await;
                }
            }
            answered = output.recv() => match answered {
                Some(message) => {
                    exited |= proto::exec_exit::is_message(&message);
                    if !send_text(&mut socket, message).await {
                        return;
                    }
                }
                None if exited => return close(socket, close_code::NORMAL, "").await,
                None => return close(socket, close_code::ERROR, "the agent's session ended").await,
            }
        }
    }
}

async fn send_text(socket: &mut WebSocket, message: Bytes) -> bool {
    let text = String::from_utf8_lossy(&message).into_owned();
    socket.send(Message::Text(text.into())).await.is_ok()
}

/// Maps an HTTP status to a close code, as Nomad does.
fn code(status: u16) -> u16 {
    if status == 500 { close_code::ERROR } else { close_code::POLICY }
}

async fn close(mut socket: WebSocket, code: u16, reason: &str) {
    let end = (0..=REASON_BYTES.min(reason.len())).rev().find(|at| reason.is_char_boundary(*at));
    let reason = reason.get(..end.unwrap_or(0)).unwrap_or_default();
    // The client may already have disconnected.
    let _ = socket.send(Message::Close(Some(CloseFrame { code, reason: reason.into() }))).await;
}

#[derive(Deserialize, Default)]
#[serde(default)]
struct Handshake {
    version: i64,
    auth_token: String,
}

/// Reads the token from the first message if `ws_handshake` is set, because browsers cannot set headers.
async fn read_handshake(socket: &mut WebSocket, request: &mut Request) -> Result<(), String> {
    match request.params.flag("ws_handshake") {
        Ok(true) => {}
        Ok(false) => return Ok(()),
        Err(invalid) => return Err(format!("ws_handshake value is not a boolean: {}", invalid.why)),
    }
    let first = tokio::time::timeout(HANDSHAKE_LIMIT, socket.recv()).await;
    let text = match first {
        Ok(Some(Ok(Message::Text(text)))) => text.to_string(),
        Ok(Some(Ok(Message::Binary(bytes)))) => String::from_utf8_lossy(&bytes).into_owned(),
        _ => return Err("no handshake message received".to_owned()),
    };
    let handshake: Handshake = serde_json::from_str(&text).map_err(|error| error.to_string())?;
    if handshake.version != 1 {
        return Err(format!("unexpected handshake value: {}", handshake.version));
    }
    if let Ok(token) = HeaderValue::from_str(&handshake.auth_token)
        && !token.is_empty()
    {
        let headers: &mut HeaderMap = &mut request.headers;
        headers.insert("x-nomad-token", token);
    }
    Ok(())
}
