//! What a sink's answer means. OTLP drops a batch also for a wrong token or path. Drover keeps it, because an operator can
//! mend those, and drops only what the sink refuses for its content.

use std::time::Duration;

use http::response::Parts;
use prost::Message;
use tonic::Code;

use super::messages::{Response, RetryInfo, Status};
use crate::sender::{Rejection, Reply};

pub(super) fn of_http(head: &Parts, body: &[u8]) -> Reply {
    let text = || {
        Status::decode(body)
            .map_or_else(|_| String::from_utf8_lossy(body).into_owned(), |status| status.message)
    };
    let why = || format!("{} {:.200}", head.status, text()).trim().to_owned();
    let is_page =
        head.headers.get("content-type").is_some_and(|kind| kind.as_bytes().starts_with(b"text/html"));
    match head.status.as_u16() {
        // A web server's page says nothing about the lines, and neither does Go's answer to plain HTTP on a port with TLS.
        200..300 if !is_page => taken(body),
        413 => Reply::Rejected(Rejection { lines: u64::MAX, why: why() }),
        400 | 422 if !is_page && !text().contains("HTTPS") => {
            Reply::Rejected(Rejection { lines: u64::MAX, why: why() })
        }
        _ => Reply::Later(why(), retry_after(head)),
    }
}

pub(super) fn of_grpc(head: &Parts, body: &[u8]) -> Reply {
    let Some(status) = tonic::Status::from_header_map(&head.headers) else {
        return Reply::Later(format!("{} without a status of gRPC", head.status), retry_after(head));
    };
    let details = Status::decode(status.details()).unwrap_or_default().details;
    let retry = details.iter().find(|detail| detail.type_url.ends_with("/google.rpc.RetryInfo"));
    let why = format!("{:?} {:.200}", status.code(), status.message());
    match (status.code(), retry) {
        (Code::Ok, _) => taken(body.get(5..).unwrap_or_default()),
        (Code::InvalidArgument, _) | (Code::ResourceExhausted, None) => {
            Reply::Rejected(Rejection { lines: u64::MAX, why })
        }
        _ => Reply::Later(
            why,
            retry.and_then(|retry| RetryInfo::decode(&retry.value[..]).ok()?.delay?.try_into().ok()),
        ),
    }
}

fn taken(body: &[u8]) -> Reply {
    let partial =
        Response::decode(body).ok().and_then(|answer| answer.partial).filter(|partial| partial.rejected > 0);
    partial.map_or(Reply::Taken, |partial| {
        Reply::Rejected(Rejection {
            lines: partial.rejected.unsigned_abs(),
            why: format!("{:.200}", partial.message),
        })
    })
}

/// The header has seconds or a date.
fn retry_after(head: &Parts) -> Option<Duration> {
    let text = head.headers.get("retry-after")?.to_str().ok()?;
    let until = || {
        jiff::fmt::rfc2822::parse(text)
            .ok()?
            .timestamp()
            .duration_since(jiff::Timestamp::now())
            .try_into()
            .ok()
    };
    text.parse().ok().map(Duration::from_secs).or_else(until)
}
