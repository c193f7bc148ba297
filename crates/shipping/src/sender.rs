//! Connects to a sink, and repeats a batch until the sink has taken or rejected it.

use std::time::Duration;

use bytes::Bytes;
use config::{LogSink, SinkProtocol};
use http::{HeaderMap, HeaderName, Uri};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};
use transport::{ClientTls, Io};

use crate::batch::Part;
use crate::{otlp, syslog};

const ATTEMPT_LIMIT: Duration = Duration::from_secs(30);
/// The longest pause that a sink can ask for.
const PAUSE_MAX: Duration = Duration::from_secs(300);

pub(crate) type Failure = Box<dyn std::error::Error + Send + Sync>;

pub(crate) enum Reply {
    Taken,
    Rejected(Rejection),
    /// Why, and the pause that the sink asks for.
    Later(String, Option<Duration>),
}

/// Lines that must not be sent again.
pub(crate) struct Rejection {
    /// `u64::MAX` for all.
    pub(crate) lines: u64,
    pub(crate) why: String,
}

pub(crate) struct Sender {
    pub(crate) protocol: SinkProtocol,
    pub(crate) address: Uri,
    pub(crate) headers: HeaderMap,
    pub(crate) connection: parking_lot::Mutex<Option<otlp::Connection>>,
    tls: Option<ClientTls>,
    meta_keys: Vec<String>,
}

impl Sender {
    pub(crate) fn new(settings: &LogSink) -> Result<Sender, Failure> {
        let ((protocol, has_tls), mut headers) = (settings.checked()?, HeaderMap::new());
        for (name, value) in &settings.headers {
            headers.insert(HeaderName::try_from(name)?, value.trim().parse()?);
        }
        let LogSink { ca_file: ca_cert, cert_file: client_cert, key_file: client_key, meta_keys, .. } =
            settings.clone();
        let tls = has_tls.then(|| ClientTls { ca_cert, client_cert, client_key, ..ClientTls::default() });
        Ok(Sender {
            protocol,
            address: settings.address.parse()?,
            headers,
            connection: None.into(),
            tls,
            meta_keys,
        })
    }

    pub(crate) async fn deliver(&self, batch: &[Part], on_failure: impl Fn(&str)) -> Option<Rejection> {
        let is_syslog = self.protocol == SinkProtocol::Syslog;
        let body = Bytes::from(if is_syslog {
            syslog::encode(batch, &self.meta_keys)
        } else {
            otlp::encode(batch, &self.meta_keys)
        });
        let mut pauses = runtime::Backoff::new(Duration::from_millis(250), Duration::from_secs(10));
        loop {
            let attempt = async {
                if is_syslog { syslog::send(self, &body).await } else { otlp::send(self, &body).await }
            };
            let reply = timeout(ATTEMPT_LIMIT, attempt)
                .await
                .unwrap_or_else(|_| Err(format!("no answer in {ATTEMPT_LIMIT:?}").into()));
            match reply
                .unwrap_or_else(|error| Reply::Later(error.source().unwrap_or(&*error).to_string(), None))
            {
                Reply::Taken => return None,
                Reply::Rejected(rejection) => return Some(rejection),
                Reply::Later(why, asked) => {
                    on_failure(&why);
                    sleep(pauses.next_delay().max(asked.unwrap_or_default().min(PAUSE_MAX))).await;
                }
            }
        }
    }

    /// `ports` are the usual ones without and with TLS, and `alpn` is empty for none.
    pub(crate) async fn connect(&self, ports: [u16; 2], alpn: &[u8]) -> Result<Box<dyn Io>, Failure> {
        let host = self.address.host().unwrap_or_default();
        let port = self.address.port_u16().unwrap_or(ports[usize::from(self.tls.is_some())]);
        let tcp = TcpStream::connect(format!("{host}:{port}")).await?;
        tcp.set_nodelay(true)?;
        Ok(match &self.tls {
            Some(tls) => Box::new(tls.connect(tcp, host, alpn).await?),
            None => Box::new(tcp),
        })
    }
}
