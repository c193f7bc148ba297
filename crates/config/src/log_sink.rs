//! The `log_sink` blocks of `client`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::ValidateError;

/// `log_sink "name" { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct LogSink {
    /// `otlp-http`, `otlp-grpc` or `syslog`.
    pub protocol: String,
    /// For OTLP a URL with `http` or `https`, which gets the path `/v1/logs` if it has none. For syslog `tcp://host:port` or
    /// `tls://host:port`.
    pub address: String,
    /// Headers of each OTLP request, such as a token.
    pub headers: BTreeMap<String, String>,
    /// For OTLP `gzip`, or `none`, which is the default.
    pub compression: String,
    /// For syslog `newline`, which ends each message with a line feed, or `octet-counting`, which begins it with its length
    /// and is the default.
    pub framing: String,
    /// The keys of a task's `meta` that go with each line.
    pub meta_keys: Vec<String>,
    /// The CA of the sink's certificate. The machine's own if unset.
    pub ca_file: String,
    /// A certificate with which the node proves who it is.
    pub cert_file: String,
    /// The key of that certificate.
    pub key_file: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SinkProtocol {
    OtlpHttp,
    OtlpGrpc,
    Syslog,
}

impl LogSink {
    /// The protocol, and whether it has TLS.
    ///
    /// # Errors
    /// What is wrong with the block.
    pub fn checked(&self) -> Result<(SinkProtocol, bool), String> {
        let (protocol, [plain, secure]) = match self.protocol.as_str() {
            "otlp-http" => (SinkProtocol::OtlpHttp, ["http://", "https://"]),
            "otlp-grpc" => (SinkProtocol::OtlpGrpc, ["http://", "https://"]),
            "syslog" => (SinkProtocol::Syslog, ["tcp://", "tls://"]),
            other => return Err(format!("protocol must be otlp-http, otlp-grpc or syslog, got {other:?}")),
        };
        let (has_tls, rest) = (
            self.address.starts_with(secure),
            self.address.strip_prefix(plain).or(self.address.strip_prefix(secure)),
        );
        let is_label = |key: &String| {
            key.len() <= 27 && key.bytes().all(|byte| byte.is_ascii_graphic() && !b"=]\"".contains(&byte))
        };
        if rest.is_none_or(|rest| rest.is_empty() || rest.contains([' ', '@'])) {
            Err(format!("address must be a host after {plain} or {secure}, without a user"))
        } else if !has_tls
            && [&self.ca_file, &self.cert_file, &self.key_file].iter().any(|file| !file.is_empty())
        {
            Err(format!("certificates need an address with {secure}"))
        } else if protocol == SinkProtocol::Syslog && !self.headers.is_empty() {
            Err("syslog has no headers".to_owned())
        } else if protocol == SinkProtocol::Syslog && !self.meta_keys.iter().all(is_label) {
            Err("for syslog, each of meta_keys is at most 27 ASCII characters, without spaces, quotes, = or ]".to_owned())
        } else if !["", "none", "gzip"].contains(&self.compression.as_str()) {
            Err(format!("compression must be gzip or none, got {:?}", self.compression))
        } else if !["", "octet-counting", "newline"].contains(&self.framing.as_str()) {
            Err(format!("framing must be octet-counting or newline, got {:?}", self.framing))
        } else if protocol == SinkProtocol::Syslog && self.uses_gzip() {
            Err("syslog has no compression".to_owned())
        } else if protocol != SinkProtocol::Syslog && !self.framing.is_empty() {
            Err("only syslog has a framing".to_owned())
        } else {
            Ok((protocol, has_tls))
        }
    }

    pub fn uses_gzip(&self) -> bool {
        self.compression == "gzip"
    }

    pub fn ends_messages_with_newline(&self) -> bool {
        self.framing == "newline"
    }

    pub(super) fn validate(&self, name: &str, faults: &mut Vec<ValidateError>) {
        let bad_name = name.contains(['/', '\0']).then(|| "the name must have no slash".to_owned());
        let problem = self.checked().err().or(bad_name).map(|why| format!("{name:?}: {why}"));
        faults.extend(problem.map(|problem| ValidateError::Range { key: "client.log_sink", problem }));
    }
}
