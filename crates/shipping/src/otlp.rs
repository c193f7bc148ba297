//! OTLP over HTTP and over gRPC.

mod messages;
mod reply;

use bytes::Bytes;
use config::SinkProtocol;
use http_body_util::{BodyExt, Full, Limited};
use hyper::client::conn::{http1, http2};
use hyper_util::rt::{TokioExecutor, TokioIo};
use prost::Message;

use crate::batch::{Line, Mark, Part};
use crate::sender::{Failure, Reply, Sender};
use messages::{AnyValue, KeyValue, LogRecord, Request, Resource, ResourceLogs, ScopeLogs};

const METHOD: &str = "/opentelemetry.proto.collector.logs.v1.LogsService/Export";
const ANSWER_BYTES: usize = 1 << 20;

pub(crate) enum Connection {
    Http(http1::SendRequest<Full<Bytes>>),
    Grpc(http2::SendRequest<Full<Bytes>>),
}

pub(crate) fn encode(batch: &[Part], meta_keys: &[String]) -> Vec<u8> {
    let (observed_ns, value) =
        (runtime::Clock::system().now_ns() as u64, |text| Some(AnyValue { text: Some(text) }));
    let pair = |(key, text)| KeyValue { key, value: value(text) };
    let resource = |part: &Part| {
        let record = |line: &Line| {
            let labels = [("log.iostream", part.stream.kind.name().to_owned())]
                .into_iter()
                .chain(line.mark.map(Mark::label));
            let attributes = labels.map(|(key, text)| pair((key.to_owned(), text))).collect();
            LogRecord {
                time_ns: line.time_ns.max(0) as u64,
                body: value(line.text.clone()),
                attributes,
                observed_ns,
            }
        };
        ResourceLogs {
            resource: Some(Resource { attributes: part.labels(meta_keys).into_iter().map(pair).collect() }),
            scopes: vec![ScopeLogs { records: part.lines.iter().map(record).collect() }],
        }
    };
    Request { resources: batch.iter().filter(|part| !part.lines.is_empty()).map(resource).collect() }
        .encode_to_vec()
}

/// The connection is kept only after a whole answer.
pub(crate) async fn send(sender: &Sender, body: &Bytes) -> Result<Reply, Failure> {
    let (kept, address) = (sender.connection.lock().take(), &sender.address);
    let mut connection = match kept {
        Some(Connection::Http(open)) if open.is_ready() => Connection::Http(open),
        Some(Connection::Grpc(open)) if open.is_ready() => Connection::Grpc(open),
        _ => connect(sender).await?,
    };
    let host = address.authority().map_or("", |host| host.as_str());
    let request = sender
        .headers
        .iter()
        .fold(http::Request::post("/"), |request, (name, value)| request.header(name, value));
    let answer = match &mut connection {
        Connection::Http(open) => {
            let path = address.path_and_query().map(|path| path.as_str()).filter(|path| *path != "/");
            let request = request.uri(path.unwrap_or("/v1/logs")).header("host", host);
            open.send_request(
                request.header("content-type", "application/x-protobuf").body(body.clone().into())?,
            )
            .await?
        }
        Connection::Grpc(open) => {
            let framed = [&[0][..], &u32::try_from(body.len())?.to_be_bytes(), body].concat();
            let request =
                request.uri(format!("{}://{host}{METHOD}", address.scheme_str().unwrap_or_default()));
            open.send_request(
                request
                    .header("content-type", "application/grpc")
                    .header("te", "trailers")
                    .body(framed.into())?,
            )
            .await?
        }
    };
    let (mut head, body) = answer.into_parts();
    let whole = Limited::new(body, ANSWER_BYTES).collect().await?;
    head.headers.extend(whole.trailers().cloned().unwrap_or_default());
    *sender.connection.lock() = Some(connection);
    let judge = if sender.protocol == SinkProtocol::OtlpGrpc { reply::of_grpc } else { reply::of_http };
    Ok(judge(&head, &whole.to_bytes()))
}

async fn connect(sender: &Sender) -> Result<Connection, Failure> {
    if sender.protocol == SinkProtocol::OtlpGrpc {
        let (open, work) =
            http2::handshake(TokioExecutor::new(), TokioIo::new(sender.connect([80, 443], b"h2").await?))
                .await?;
        runtime::task::spawn(work);
        return Ok(Connection::Grpc(open));
    }
    let (open, work) = http1::handshake(TokioIo::new(sender.connect([80, 443], b"http/1.1").await?)).await?;
    runtime::task::spawn(work);
    Ok(Connection::Http(open))
}
