//! Errors of the API client. `Display` gives the text that Go's client gives.

use std::error::Error;
use std::io;
use thiserror::Error as ThisError;

#[derive(Debug, Clone, PartialEq, Eq, ThisError)]
pub enum HttpError {
    /// The address is malformed or unsupported.
    #[error("invalid address '{address}': {reason}")]
    InvalidAddress {
        /// The user's input.
        address: String,
        reason: String,
    },
    /// The request got no response.
    #[error("{} \"{url}\": {reason}", title(.method))]
    Request {
        /// `GET`, `PUT`, `DELETE`.
        method: String,
        /// Includes the query.
        url: String,
        reason: String,
    },
    /// The server returned an error status.
    #[error("Unexpected response code: {code} ({body})")]
    Status {
        code: u16,
        /// The server's error message.
        body: String,
    },
    /// The response is truncated or too large.
    #[error("reading the response: {reason}")]
    Body { reason: String },
    /// The response has an unexpected format.
    #[error("decoding the response: {reason}")]
    Decode { reason: String },
}

impl HttpError {
    /// The response body, if the error has this status.
    pub fn body_with_status(&self, status: u16) -> Option<&str> {
        match self {
            HttpError::Status { code, body } if *code == status => Some(body),
            _ => None,
        }
    }

    /// Whether the server reported that the object does not exist.
    pub fn is_not_found(&self) -> bool {
        matches!(self, HttpError::Status { code: 404, .. })
    }
}

/// `GET` as Go names it in an error: `Get`.
fn title(method: &str) -> String {
    let lower = method.to_ascii_lowercase();
    let mut letters = lower.chars();
    letters.next().map(|first| first.to_ascii_uppercase().to_string() + letters.as_str()).unwrap_or_default()
}

/// Formats a connection failure as Go does.
pub(super) fn dial(error: &reqwest::Error, host: &str) -> String {
    let network = if host.starts_with('/') { "unix" } else { "tcp" };
    let dial = format!("dial {network} {host}");
    if error.is_connect() && error.is_timeout() {
        return format!("{dial}: i/o timeout");
    }
    dialed(io_kind(error), innermost(error), host)
}

/// Like `dial`, for connections made without reqwest.
pub(super) fn dialed(kind: Option<io::ErrorKind>, text: String, host: &str) -> String {
    let network = if host.starts_with('/') { "unix" } else { "tcp" };
    let dial = format!("dial {network} {host}");
    match kind {
        Some(io::ErrorKind::ConnectionRefused) => format!("{dial}: connect: connection refused"),
        Some(io::ErrorKind::NetworkUnreachable) => format!("{dial}: connect: network is unreachable"),
        Some(io::ErrorKind::HostUnreachable) => format!("{dial}: connect: no route to host"),
        Some(io::ErrorKind::NotFound) => format!("{dial}: connect: no such file or directory"),
        Some(io::ErrorKind::PermissionDenied) => format!("{dial}: connect: permission denied"),
        Some(io::ErrorKind::ConnectionReset) => "read: connection reset by peer".to_owned(),
        Some(io::ErrorKind::UnexpectedEof) => "EOF".to_owned(),
        _ if text.contains("failed to lookup address") => {
            let name = host.rsplit_once(':').map_or(host, |(name, _)| name);
            format!("dial tcp: lookup {name}: no such host")
        }
        _ => text,
    }
}

fn io_kind(error: &reqwest::Error) -> Option<io::ErrorKind> {
    let mut source: Option<&(dyn Error + 'static)> = error.source();
    while let Some(inner) = source {
        if let Some(io) = inner.downcast_ref::<io::Error>() {
            return Some(io.kind());
        }
        source = inner.source();
    }
    None
}

/// The message of the root cause.
pub(super) fn innermost(error: &reqwest::Error) -> String {
    let mut last: &dyn Error = error;
    while let Some(inner) = last.source() {
        last = inner;
    }
    last.to_string()
}
