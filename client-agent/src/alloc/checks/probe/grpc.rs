//! The gRPC health protocol, `grpc.health.v1.Health/Check`. Request and response have one field each.

use bytes::{BufMut, Bytes, BytesMut};
use http::{HeaderMap, Request};
use http_body_util::{BodyExt, Full, Limited};
use hyper::client::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo};
use prost::Message;
use tokio_util::task::AbortOnDropHandle;
use transport::Io;

use super::{OUTPUT_BYTES, ProbeResult, connect, tls};
use crate::peers::services::CheckSpec;

/// First byte of a message that is not compressed; its length follows in four bytes.
const PLAIN: u8 = 0;
const PREFIX_BYTES: usize = 5;
/// Status names by enum value.
const STATUSES: [&str; 4] = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"];
const SERVING: usize = 1;

/// Checks the named service, or the whole server if the name is empty.
pub(super) async fn ask(spec: &CheckSpec) -> Result<ProbeResult, String> {
    let (authority, service) = (spec.authority(), &spec.check.grpc_service);
    let encrypted = spec.check.grpc_use_tls;
    let plain = connect(spec).await?;
    let stream: Box<dyn Io> = match encrypted {
        true => Box::new(tls::wrap(plain, spec, b"h2").await?),
        false => Box::new(plain),
    };
    let failed = |error: hyper::Error| format!("gRPC {authority}: {error}");
    let (mut sender, connection) =
        http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await.map_err(failed)?;
    let _connection = AbortOnDropHandle::new(runtime::task::spawn(async move {
        // Connection errors surface in the request.
        let _ = connection.await;
    }));
    let scheme = if encrypted { "https" } else { "http" };
    let request = Request::post(format!("{scheme}://{authority}/grpc.health.v1.Health/Check"))
        .header("content-type", "application/grpc")
        .header("te", "trailers")
        .body(Full::new(question(service)))
        .map_err(|error| error.to_string())?;
    let response = sender.send_request(request).await.map_err(failed)?;
    refusal(response.headers())?;
    let answer = Limited::new(response.into_body(), OUTPUT_BYTES).collect().await;
    let answer = answer.map_err(|error| format!("gRPC {authority}: {error}"))?;
    answer.trailers().map_or(Ok(()), refusal)?;
    let target = format!("{authority}/{service}");
    match status(&answer.to_bytes()) {
        SERVING => Ok(ProbeResult::success(format!("gRPC check {target}: success"))),
        other => {
            let name = STATUSES.get(other).copied().unwrap_or("UNKNOWN");
            Err(format!("gRPC {target} serving status: {name}"))
        }
    }
}

/// Converts a gRPC error status into the message of Go's client.
fn refusal(headers: &HeaderMap) -> Result<(), String> {
    match tonic::Status::from_header_map(headers) {
        Some(status) if status.code() != tonic::Code::Ok => {
            Err(format!("rpc error: code = {:?} desc = {}", status.code(), status.message()))
        }
        _ => Ok(()),
    }
}

fn question(service: &str) -> Bytes {
    // Protobuf's `StringValue` has the form of the request: one text in field 1.
    let message = service.to_owned().encode_to_vec();
    let mut framed = BytesMut::new();
    framed.put_u8(PLAIN);
    framed.put_u32(u32::try_from(message.len()).unwrap_or(u32::MAX));
    framed.put_slice(&message);
    framed.freeze()
}

/// Decodes the status. Protobuf's `UInt32Value` has the form of the response: one number in field 1.
fn status(answer: &[u8]) -> usize {
    answer.get(PREFIX_BYTES..).and_then(|message| u32::decode(message).ok()).unwrap_or(0) as usize
}
