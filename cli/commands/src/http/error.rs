//! Errors of the API client. `Display` gives the text that Go's client gives.

use crate::output::visible;
use model::ErrorCode;
use runtime::cause;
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
    #[error("Unexpected response code: {code} {}", in_brackets(*.code, .body))]
    Status {
        code: u16,
        kind: ErrorCode,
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
    /// Whether the server answered with this kind of error.
    pub fn has_code(&self, code: ErrorCode) -> bool {
        matches!(self, HttpError::Status { kind, .. } if *kind == code)
    }

    /// The response body, if the error has this status.
    pub fn body_with_status(&self, status: u16) -> Option<&str> {
        match self {
            HttpError::Status { code, body, .. } if *code == status => Some(body),
            _ => None,
        }
    }

    /// Whether the same request may succeed later, as after an election or the restart of an agent.
    pub fn may_pass(&self) -> bool {
        matches!(
            self,
            HttpError::Request { .. }
                | HttpError::Body { .. }
                | HttpError::Status { code: 429 | 500 | 502.., .. }
        )
    }

    /// Whether the server refused the token.
    pub fn is_forbidden(&self) -> bool {
        matches!(self, HttpError::Status { code: 403, .. })
    }

    /// Whether the server reported that the object does not exist.
    pub fn is_not_found(&self) -> bool {
        matches!(self, HttpError::Status { code: 404, .. })
    }
}

/// The right that a refusal names follows the brackets, because scripts look for `(Permission denied)`.
fn in_brackets(code: u16, body: &str) -> String {
    match body.rsplit_once("\n\t* ").filter(|(text, _)| !text.contains("occurred:")) {
        Some((text @ "Permission denied", detail)) if code == 403 => format!("({text}): {detail}"),
        Some((text, detail)) if code < 500 => format!("({}\n\t* {})", visible(text), visible(detail)),
        _ => format!("({})", crate::output::listed(body)),
    }
}

/// `GET` as Go names it in an error: `Get`.
fn title(method: &str) -> String {
    let lower = method.to_ascii_lowercase();
    let mut letters = lower.chars();
    letters.next().map(|first| first.to_ascii_uppercase().to_string() + letters.as_str()).unwrap_or_default()
}

/// Formats a connection failure as Go does.
pub(super) fn dial(error: &(dyn Error + 'static), host: &str) -> String {
    let network = if host.starts_with('/') { "unix" } else { "tcp" };
    let (dial, text) = (format!("dial {network} {host}"), cause::innermost(error).to_string());
    let io = cause::chain(error).find_map(|cause| cause.downcast_ref::<io::Error>());
    if let Some(tls) = io.and_then(|io| io.get_ref()?.downcast_ref()) {
        return handshake(tls);
    }
    match io.map(io::Error::kind) {
        Some(io::ErrorKind::TimedOut) => format!("{dial}: i/o timeout"),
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

/// Formats a TLS failure as Go does, followed by the flag that usually helps.
fn handshake(error: &rustls::Error) -> String {
    use rustls::CertificateError::{NotValidForNameContext, UnknownIssuer};
    use rustls::Error::{AlertReceived, InvalidCertificate, InvalidMessage};
    let unverified = "tls: failed to verify certificate: x509";
    match error {
        InvalidCertificate(UnknownIssuer) => {
            format!("{unverified}: certificate signed by unknown authority (see -ca-cert)")
        }
        InvalidCertificate(why @ NotValidForNameContext { .. }) => {
            format!("{unverified}: {why} (see -tls-server-name)")
        }
        InvalidCertificate(why) => format!("{unverified}: {why}"),
        AlertReceived(rustls::AlertDescription::CertificateRequired) => {
            "remote error: tls: certificate required (see -client-cert and -client-key)".to_owned()
        }
        AlertReceived(alert) => format!("remote error: tls: {alert:?}"),
        InvalidMessage(_) => "http: server gave HTTP response to HTTPS client".to_owned(),
        other => format!("tls: {other}"),
    }
}
