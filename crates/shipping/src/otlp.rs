//! OTLP's request and response. The protocol drops a request also for a wrong token or path. Drover keeps the lines,
//! because an operator can fix those, and drops only what the sink rejects for its content.

mod grpc;
mod http;

use opentelemetry_proto::tonic::collector::logs::v1::{ExportLogsServiceRequest, ExportLogsServiceResponse};
use opentelemetry_proto::tonic::common::v1::{AnyValue, KeyValue, any_value};
use opentelemetry_proto::tonic::logs::v1::{LogRecord, ResourceLogs, ScopeLogs};
use opentelemetry_proto::tonic::resource::v1::Resource;

pub(crate) use self::grpc::Grpc;
pub(crate) use self::http::Http;
use crate::batch::{Line, Part};
use crate::sender::Reply;

const RESPONSE_BYTES_MAX: usize = 1 << 20;

fn message(request: &[Part], meta_keys: &[String]) -> ExportLogsServiceRequest {
    let resource = |part: &Part| {
        let labels = part.stream.task.labels(meta_keys);
        let attributes = labels.iter().map(|(key, value)| attribute(key, value)).collect();
        let log_records = part.lines.iter().map(|line| record(line, part.stream.kind.name())).collect();
        ResourceLogs {
            resource: Some(Resource { attributes, ..Resource::default() }),
            scope_logs: vec![ScopeLogs { log_records, ..ScopeLogs::default() }],
            ..ResourceLogs::default()
        }
    };
    ExportLogsServiceRequest { resource_logs: request.iter().map(resource).collect() }
}

fn record(line: &Line, stream: &str) -> LogRecord {
    let mut attributes = vec![attribute("log.iostream", stream)];
    if let Some(mark) = &line.mark {
        let (key, value) = mark.label();
        attributes.push(attribute(key, &value));
    }
    let time_ns = line.end.time_ns.max(0).unsigned_abs();
    LogRecord {
        time_unix_nano: time_ns,
        // Loki drops a line that comes twice only if this is the same too.
        observed_time_unix_nano: time_ns,
        body: text(&line.text),
        attributes,
        ..LogRecord::default()
    }
}

fn attribute(key: &str, value: &str) -> KeyValue {
    KeyValue { key: key.to_owned(), value: text(value), ..KeyValue::default() }
}

fn text(text: &str) -> Option<AnyValue> {
    Some(AnyValue { value: Some(any_value::Value::StringValue(text.to_owned())) })
}

fn reply_to_success(response: ExportLogsServiceResponse) -> Reply {
    let partial = response.partial_success.filter(|partial| partial.rejected_log_records > 0);
    partial.map_or(Reply::Taken, |partial| Reply::PartlyRejected {
        lines: partial.rejected_log_records.unsigned_abs(),
        why: format!("{:.200}", partial.error_message),
    })
}
