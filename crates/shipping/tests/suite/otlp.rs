//! OTLP's requests, its statuses, and the way through a proxy.

use std::sync::Arc;
use std::time::Duration;

use axum::response::IntoResponse;
use config::LogSink;
use http::StatusCode;
use opentelemetry_proto::tonic::collector::logs::v1::logs_service_server::{LogsService, LogsServiceServer};
use opentelemetry_proto::tonic::collector::logs::v1::{ExportLogsServiceRequest, ExportLogsServiceResponse};
use parking_lot::Mutex;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tonic::{Code, Request, Response, Status};
use tonic_types::{ErrorDetails, StatusExt};

use crate::mocks::otlp::{Loki, records};
use crate::node::{BEHIND_PROXY, BEHIND_SOCKS, Node, numbered, sink};

/// For `user:p@ss`.
const CREDENTIALS: &str = "Basic dXNlcjpwQHNz";

async fn ship(sink: LogSink, text: &str) -> Node {
    let mut node = Node::stopped(sink);
    node.print(0, text);
    node.restart().await;
    node.end().await;
    node
}

#[tokio::test(flavor = "multi_thread")]
async fn http_repeats_after_429_and_503_but_not_after_a_partial_success() {
    let loki = Loki::start().await;
    loki.lock().scripted.extend([
        (StatusCode::TOO_MANY_REQUESTS, [("retry-after", "2")]).into_response(),
        StatusCode::SERVICE_UNAVAILABLE.into_response(),
        axum::response::Html("Welcome").into_response(),
        b"\x0a\x02\x08\x01".into_response(),
    ]);
    let node = ship(Loki::sink(&loki), "hello\n").await;
    let Loki { requests, texts, .. } = &*loki.lock();
    assert!(requests[..4].iter().all(|request| request.texts == ["hello"]));
    assert!(requests[1].at - requests[0].at >= Duration::from_secs(2));
    assert!(texts.len() == 1 && texts[0].contains("has rejected 1 of 1 lines"), "{texts:?}");
    assert_eq!(node.counted("rejected_lines"), 1);
    assert_eq!(["sent_lines", "confirmed_lines"].map(|name| node.counted(name)), [requests.len() as u64, 1]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rejected_request_goes_in_halves_and_a_failure_repeats_no_finished_half() {
    let loki = Loki::start().await;
    let statuses = [StatusCode::PAYLOAD_TOO_LARGE, StatusCode::BAD_REQUEST, StatusCode::BAD_GATEWAY];
    loki.lock().scripted.extend(statuses.map(IntoResponse::into_response));
    ship(Loki::sink(&loki), &format!("{:9000}\nsecond\n", "first")).await;
    let texts = &loki.lock().texts;
    assert!(
        texts.len() == 2 && texts.contains(&"second".to_owned()) && texts.concat().contains("1 of 1 lines")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_request_has_the_usual_path_and_the_configured_headers() {
    let loki = Loki::start().await;
    let mut sink = Loki::sink(&loki);
    sink.address += "?tenant=shop";
    sink.headers.insert("Host".into(), "logs.test".into());
    sink.compression = "gzip".into();
    ship(sink, "hello\n").await;
    let request = &loki.lock().requests[0];
    assert_eq!(request.texts, ["hello"]);
    assert_eq!(request.head.uri.to_string(), "/v1/logs?tenant=shop");
    assert_eq!(Vec::from_iter(request.head.headers.get_all("host")), ["logs.test"]);
    assert_eq!(request.head.headers["content-encoding"], "gzip");
    assert!(request.head.headers["user-agent"].as_bytes().starts_with(b"drover/"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_proxy_gets_plain_http_with_the_whole_url() {
    let proxy = Loki::start().await;
    let address = format!("http://{BEHIND_PROXY}:{}/otlp/v1/logs", proxy.lock().port);
    ship(sink("otlp-http", &address), "hello\n").await;
    let head = &proxy.lock().requests[0].head;
    assert_eq!(head.uri.to_string(), address);
    assert_eq!(head.headers["proxy-authorization"], CREDENTIALS);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_socks_proxy_is_refused_by_name() {
    let node = Node::start(sink("otlp-grpc", &format!("http://{BEHIND_SOCKS}"))).await;
    node.print(0, "hello\n");
    node.until_trouble("only a proxy with an http:// address").await;
}

#[derive(Default)]
struct Collector {
    scripted: Mutex<Vec<Status>>,
    texts: Mutex<Vec<String>>,
    metadata: Mutex<http::HeaderMap>,
}

#[tonic::async_trait]
impl LogsService for Collector {
    async fn export(
        &self,
        request: Request<ExportLogsServiceRequest>,
    ) -> Result<Response<ExportLogsServiceResponse>, Status> {
        self.scripted.lock().pop().map_or(Ok(()), Err)?;
        *self.metadata.lock() = request.metadata().clone().into_headers();
        self.texts.lock().extend(records(request.into_inner()).into_iter().map(|record| record.text));
        Ok(Response::new(ExportLogsServiceResponse::default()))
    }
}

fn collector(listener: TcpListener) -> Arc<Collector> {
    let collector = Arc::new(Collector::default());
    let service = LogsServiceServer::from_arc(Arc::clone(&collector))
        .accept_compressed(tonic::codec::CompressionEncoding::Gzip)
        .max_decoding_message_size(30_000);
    let incoming = tonic::transport::server::TcpIncoming::from(listener);
    tokio::spawn(tonic::transport::Server::builder().serve_with_incoming(service, incoming));
    collector
}

#[tokio::test(flavor = "multi_thread")]
async fn grpc_goes_to_4317_and_keeps_lines_through_refusals_and_a_size_limit() {
    let [.., high, low] = std::process::id().to_be_bytes();
    let host = format!("127.43.{high}.{low}");
    let listener = TcpListener::bind(format!("{host}:4317")).await.ok();
    let Some(collector) = require::require_some("a free port 4317", listener).map(collector) else { return };
    let later = ErrorDetails::with_retry_info(Some(Duration::from_millis(10)));
    *collector.scripted.lock() =
        vec![Status::with_error_details(Code::ResourceExhausted, "", later), Status::unauthenticated("")];
    ship(sink("otlp-grpc", &format!("http://{host}")), &numbered(0..2_000)).await;
    assert_eq!(*collector.texts.lock(), Vec::from_iter(numbered(0..2_000).lines()));
}

#[tokio::test(flavor = "multi_thread")]
async fn grpc_goes_through_a_tunnel_with_its_headers() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let behind = listener.local_addr().unwrap();
    let collector = collector(listener);
    let proxy = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let target = format!("{BEHIND_PROXY}:{}", proxy.local_addr().unwrap().port());
    let tunnel = async {
        let mut caller = BufReader::new(proxy.accept().await.unwrap().0);
        let mut head = String::new();
        while caller.read_line(&mut head).await.unwrap() > 2 {}
        assert!(head.starts_with(&format!("CONNECT {target} ")) && head.contains(CREDENTIALS), "{head}");
        caller.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await.unwrap();
        let mut onward = TcpStream::connect(behind).await.unwrap();
        tokio::spawn(async move { tokio::io::copy_bidirectional(&mut caller, &mut onward).await });
    };
    let mut sink = LogSink { compression: "gzip".into(), ..sink("otlp-grpc", &format!("http://{target}")) };
    sink.headers.insert("Authorization".into(), "Bearer secret".into());
    tokio::join!(tunnel, ship(sink, "hello\n"));
    assert_eq!(*collector.texts.lock(), ["hello"]);
    let metadata = collector.metadata.lock();
    assert_eq!(metadata["authorization"], "Bearer secret");
    assert_eq!(metadata["grpc-encoding"], "gzip");
    assert!(metadata["user-agent"].as_bytes().starts_with(b"drover/"));
}
