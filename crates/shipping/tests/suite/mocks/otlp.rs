//! A receiver of OTLP over HTTP, with the default limits that Loki documents.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::Read;
use std::sync::Arc;
use std::time::Instant;

use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::StatusCode;
use http::request::Parts;
use opentelemetry_proto::tonic::collector::logs::v1::ExportLogsServiceRequest;
use opentelemetry_proto::tonic::common::v1::{AnyValue, any_value};
use parking_lot::Mutex;
use prost::Message;

const HOUR_NS: u64 = 3_600_000_000_000;
/// `reject_old_samples_max_age`.
const AGE_MAX_NS: u64 = 168 * HOUR_NS;
/// `creation_grace_period`.
const FUTURE_MAX_NS: u64 = HOUR_NS / 6;
/// `max_line_size`.
const LINE_BYTES_MAX: usize = 256_000;
/// `ingestion_rate_mb` and `ingestion_burst_size_mb`.
const BYTES_PER_SECOND: f64 = 4e6;
const BURST_BYTES: f64 = 6e6;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Record {
    pub(crate) time_ns: u64,
    pub(crate) observed_ns: u64,
    pub(crate) text: String,
    pub(crate) labels: BTreeMap<String, String>,
}

pub(crate) struct Seen {
    pub(crate) at: Instant,
    pub(crate) head: Parts,
    pub(crate) texts: Vec<String>,
}

#[derive(Default)]
pub(crate) struct Loki {
    pub(crate) port: u16,
    pub(crate) is_away: bool,
    /// `max_global_streams_per_user`.
    pub(crate) streams_max: usize,
    /// The label that tells streams apart, beside those of the job.
    pub(crate) indexed: &'static str,
    /// The next requests get these, and nothing of them is stored.
    pub(crate) scripted: VecDeque<Response>,
    pub(crate) requests: Vec<Seen>,
    /// In the order of their arrival. A record that is equal to an earlier one is dropped.
    pub(crate) texts: Vec<String>,
    stored: BTreeSet<Record>,
    newest_ns: BTreeMap<String, u64>,
    burst: f64,
}

impl Loki {
    pub(crate) async fn start() -> Arc<Mutex<Loki>> {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let loki = Loki { port, streams_max: 5_000, indexed: "service.instance.id", ..Loki::default() };
        let loki = Arc::new(Mutex::new(loki));
        let own = Arc::clone(&loki);
        let routes = axum::Router::new()
            .fallback(move |head: Parts, body: Bytes| async move { own.lock().push(head, body) });
        tokio::spawn(axum::serve(listener, routes).into_future());
        loki
    }

    pub(crate) fn sink(loki: &Mutex<Loki>) -> config::LogSink {
        crate::node::sink("otlp-http", &format!("http://127.0.0.1:{}", loki.lock().port))
    }

    fn push(&mut self, head: Parts, mut body: Bytes) -> Response {
        let mut unpacked = Vec::new();
        if head.headers.get("content-encoding").is_some_and(|encoding| encoding == "gzip") {
            flate2::read::GzDecoder::new(&body[..]).read_to_end(&mut unpacked).unwrap();
            body = unpacked.into();
        }
        let records = records(ExportLogsServiceRequest::decode(body).unwrap());
        let texts = Vec::from_iter(records.iter().map(|record| record.text.clone()));
        let bytes = texts.iter().map(String::len).sum::<usize>() as f64;
        let rest = self.requests.last().map_or(0.0, |last| last.at.elapsed().as_secs_f64());
        self.burst = (self.burst - rest * BYTES_PER_SECOND).max(0.0);
        self.requests.push(Seen { at: Instant::now(), head, texts });
        if let Some(response) = self.scripted.pop_front() {
            response
        } else if self.is_away {
            StatusCode::SERVICE_UNAVAILABLE.into_response()
        } else if self.burst + bytes > BURST_BYTES {
            StatusCode::TOO_MANY_REQUESTS.into_response()
        } else {
            self.burst += bytes;
            // It stores the good lines of a request that it refuses.
            records.into_iter().map(|record| self.store(record)).max().unwrap().into_response()
        }
    }

    fn store(&mut self, record: Record) -> StatusCode {
        let now_ns = runtime::Clock::system().now_ns().unsigned_abs();
        let stream =
            ["service.namespace", "service.name", self.indexed].map(|key| &*record.labels[key]).join("/");
        if !(now_ns - AGE_MAX_NS..now_ns + FUTURE_MAX_NS).contains(&record.time_ns)
            || record.text.len() > LINE_BYTES_MAX
        {
            return StatusCode::BAD_REQUEST;
        }
        if !self.newest_ns.contains_key(&stream) && self.newest_ns.len() >= self.streams_max {
            return StatusCode::TOO_MANY_REQUESTS;
        }
        let newest_ns = self.newest_ns.entry(stream).or_default();
        // Half of `max_chunk_age`.
        if record.time_ns + HOUR_NS < *newest_ns {
            return StatusCode::BAD_REQUEST;
        }
        *newest_ns = record.time_ns.max(*newest_ns);
        if self.stored.insert(record.clone()) {
            self.texts.push(record.text);
        }
        StatusCode::NO_CONTENT
    }
}

pub(crate) fn records(request: ExportLogsServiceRequest) -> Vec<Record> {
    let text = |value: &Option<AnyValue>| match value.clone().unwrap().value {
        Some(any_value::Value::StringValue(text)) => text,
        other => panic!("{other:?} is no string"),
    };
    let mut records = Vec::new();
    for resource in request.resource_logs {
        let common = resource.resource.unwrap().attributes;
        records.extend(resource.scope_logs.iter().flat_map(|scope| &scope.log_records).map(|record| {
            Record {
                time_ns: record.time_unix_nano,
                observed_ns: record.observed_time_unix_nano,
                text: text(&record.body),
                labels: common
                    .iter()
                    .chain(&record.attributes)
                    .map(|pair| (pair.key.clone(), text(&pair.value)))
                    .collect(),
            }
        }));
    }
    records
}
