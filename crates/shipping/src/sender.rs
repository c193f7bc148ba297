//! What the three protocols have in common: a sink's settings, and the outcomes of a request.

use std::sync::Arc;
use std::time::Duration;

use config::{LogSink, SinkProtocol};
use http::{HeaderMap, HeaderName, HeaderValue, header};
use tokio::time::timeout;
use tower::BoxError;

use crate::batch::Part;
use crate::route::Route;
use crate::{Machine, otlp, syslog};

pub(crate) const ATTEMPT_LIMIT: Duration = Duration::from_secs(30);

pub(crate) fn backoff() -> runtime::Backoff {
    runtime::Backoff::new(Duration::from_millis(250), Duration::from_secs(10))
}

pub(crate) enum Reply {
    Taken,
    /// The lines are under way, and a later receipt confirms them.
    Written,
    /// The others are taken, and none may be sent again.
    PartlyRejected {
        lines: u64,
        why: String,
    },
    /// The sink does not take this request, because of its size or its content.
    Rejected {
        why: String,
    },
    /// A limit of the sink is reached, maybe only for some of the streams.
    Busy {
        why: String,
        pause: Duration,
    },
}

/// A failure of the sink as a whole. All lines that it has not confirmed go again.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SendError {
    #[error("{}", runtime::cause::innermost(&**.0))]
    Connection(#[from] BoxError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error("it has not responded in time")]
    Timeout(#[from] tokio::time::error::Elapsed),
    #[error("{why}")]
    Status { why: String, pause: Duration },
    #[error("it has responded, which a syslog receiver does not do; check the address and TLS")]
    NotSyslog,
    #[error("it has closed the connection before the agent did, as a load balancer does without a receiver")]
    ClosedEarly,
    #[error("it has closed the connection late; it is slow, or is a load balancer without a receiver")]
    ClosedLate,
}

impl SendError {
    pub(crate) fn asked_pause(&self) -> Duration {
        if let SendError::Status { pause, .. } = self { *pause } else { Duration::ZERO }
    }
}

/// A sink's settings, ready for use.
pub(crate) struct Target {
    pub(crate) settings: LogSink,
    pub(crate) protocol: SinkProtocol,
    pub(crate) route: Route,
    /// They replace those of the protocol.
    pub(crate) headers: HeaderMap,
}

impl Target {
    pub(crate) fn new(settings: &LogSink, machine: Machine) -> Result<Target, BoxError> {
        let (protocol, has_tls) = settings.checked()?;
        let mut headers = HeaderMap::new();
        headers.insert(
            header::USER_AGENT,
            HeaderValue::from_static(concat!("drover/", env!("CARGO_PKG_VERSION"))),
        );
        for (name, value) in &settings.headers {
            headers.insert(HeaderName::try_from(name)?, value.trim().parse()?);
        }
        let route = Route::new(settings, protocol, has_tls, machine)?;
        Ok(Target { settings: settings.clone(), protocol, route, headers })
    }
}

pub(crate) enum Sender {
    Http(Box<otlp::Http>),
    Grpc(Box<otlp::Grpc>),
    Syslog(syslog::Syslog),
}

impl Sender {
    pub(crate) fn new(target: &Arc<Target>) -> Sender {
        let target = Arc::clone(target);
        match target.protocol {
            SinkProtocol::OtlpHttp => Sender::Http(Box::new(otlp::Http::new(target))),
            SinkProtocol::OtlpGrpc => Sender::Grpc(Box::new(otlp::Grpc::new(target))),
            SinkProtocol::Syslog => Sender::Syslog(syslog::Syslog::new(target)),
        }
    }

    pub(crate) async fn send(&mut self, request: &[Part]) -> Result<Reply, SendError> {
        match self {
            Sender::Http(http) => timeout(ATTEMPT_LIMIT, http.send(request)).await?,
            Sender::Grpc(grpc) => timeout(ATTEMPT_LIMIT, grpc.send(request)).await?,
            Sender::Syslog(syslog) => syslog.send(request).await,
        }
    }

    /// Never returns while no line awaits a receipt. It is safe to cancel.
    pub(crate) async fn until_receipt_is_due(&mut self) -> Result<(), SendError> {
        match self {
            Sender::Syslog(syslog) => syslog.until_receipt_is_due().await,
            Sender::Http(_) | Sender::Grpc(_) => std::future::pending().await,
        }
    }

    /// Returns true if a receipt was due, and confirms all that was [`Reply::Written`].
    pub(crate) async fn get_receipt(&mut self) -> Result<bool, SendError> {
        match self {
            Sender::Syslog(syslog) => syslog.get_receipt().await,
            Sender::Http(_) | Sender::Grpc(_) => Ok(false),
        }
    }
}
