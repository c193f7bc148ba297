//! The shipper with real files and sockets.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod generated;
mod loki;
mod losses;
mod mocks {
    pub(crate) mod otlp;
    pub(crate) mod syslog;
}
mod node;
mod otlp;
mod rsyslog;
mod syslog;
