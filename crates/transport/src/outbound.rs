//! The one blocking HTTP client, for calls that leave the cluster. See `docs/internals/outbound.md`.
//!
//! It does not judge a response's status, and no error quotes a URL or a header.

mod error;
mod own_roots;
mod request;
mod response;

use std::sync::Arc;
use std::time::{Duration, Instant};

use http::StatusCode;
use parking_lot::Mutex;
use rustls::pki_types::CertificateDer;
use ureq::tls::{RootCerts, TlsConfig};
use url::Url;

pub use error::OutboundError;
pub use request::{Body, Request};
pub use response::{Response, retry_after};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);
const REDIRECTS_MAX: u32 = 10;
/// How often one call repeats a request that has got 429.
const REPEATS_MAX: u32 = 2;
/// A call occupies a thread while it waits, so a longer pause is left to the caller.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// A client. Unless told otherwise, it trusts the machine's CAs, uses the environment's proxy and follows no redirect.
pub struct Outbound {
    timeout: Duration,
    silence_max: Option<Duration>,
    /// `None` for the machine's.
    roots: Option<Vec<CertificateDer<'static>>>,
    skips_verification: bool,
    uses_proxy: bool,
    follows_redirects: bool,
    /// An agent reads the machine's CAs once, so the last agent serves again while its settings fit.
    last_agent: Mutex<Option<(HopSettings, ureq::Agent)>>,
}

/// The settings that may differ between the requests of one client.
#[derive(PartialEq)]
struct HopSettings {
    proxy: Option<String>,
    timeout: Duration,
}

impl Outbound {
    /// The time limit covers a whole call: its redirects, its pauses and the response's body.
    pub fn within(timeout: Duration) -> Outbound {
        Outbound {
            timeout,
            silence_max: None,
            roots: None,
            skips_verification: false,
            uses_proxy: true,
            follows_redirects: false,
            last_agent: Mutex::default(),
        }
    }

    /// Also limits each read and each write.
    pub fn silent_for_at_most(self, silence: Duration) -> Outbound {
        Outbound { silence_max: Some(silence), ..self }
    }

    /// Trusts only these certificates, and those that they have issued.
    pub fn trusting(self, certificates: &[CertificateDer<'_>]) -> Outbound {
        let roots = certificates.iter().map(|certificate| certificate.clone().into_owned());
        Outbound { roots: Some(roots.collect()), ..self }
    }

    /// With `true`, accepts any certificate.
    pub fn skipping_verification(self, skips_verification: bool) -> Outbound {
        Outbound { skips_verification, ..self }
    }

    /// Ignores the environment's proxy.
    pub fn without_proxy(self) -> Outbound {
        Outbound { uses_proxy: false, ..self }
    }

    /// Follows up to ten redirects. [`Request`] says which headers go along.
    pub fn following_redirects(self) -> Outbound {
        Outbound { follows_redirects: true, ..self }
    }

    /// Blocks until the head of the last response has arrived, whatever its status is.
    ///
    /// # Errors
    /// No response has arrived in time, or a redirect cannot be followed.
    pub fn send(&self, mut request: Request<'_>) -> Result<Response, OutboundError> {
        let began = Instant::now();
        let time_left = || self.timeout.saturating_sub(began.elapsed());
        let (mut redirects, mut repeats) = (0, 0);
        let mut timeout = self.timeout;
        // The library would keep the first URL's proxy for a redirect, so this loop follows redirects itself.
        loop {
            let agent = self.agent(request.url(), timeout)?;
            let response = Response::new(unlogged(|| request.run(&agent))?);
            if let Some(pause) = pause_before_repeat(&response, time_left()).filter(|_| repeats < REPEATS_MAX)
            {
                drop(response);
                std::thread::sleep(pause);
                repeats += 1;
            } else if self.follows_redirects && request.follow(&response)? {
                redirects += 1;
                if redirects > REDIRECTS_MAX {
                    return Err(OutboundError::TooManyRedirects);
                }
            } else {
                return Ok(response);
            }
            timeout = time_left();
        }
    }

    fn agent(&self, url: &Url, timeout: Duration) -> Result<ureq::Agent, OutboundError> {
        let settings = HopSettings { proxy: crate::proxy_for(url).filter(|_| self.uses_proxy), timeout };
        let mut last_agent = self.last_agent.lock();
        if let Some((_, agent)) = last_agent.as_ref().filter(|(last, _)| *last == settings) {
            return Ok(agent.clone());
        }
        let proxy = settings.proxy.as_deref().map(ureq::Proxy::new).transpose();
        let tls = TlsConfig::builder()
            .root_certs(RootCerts::PlatformVerifier)
            .disable_verification(self.skips_verification)
            .unversioned_rustls_crypto_provider(Arc::new(crate::provider()));
        let config = ureq::Agent::config_builder()
            .tls_config(tls.build())
            .user_agent(concat!("drover/", env!("CARGO_PKG_VERSION")))
            .proxy(proxy.map_err(|_| OutboundError::InvalidProxy)?)
            .max_redirects(0)
            .http_status_as_error(false)
            // A connection that the peer has closed meanwhile would fail the next call, so none is kept.
            .max_idle_connections(0)
            .max_idle_connections_per_host(0)
            .timeout_global(Some(timeout))
            .timeout_connect(Some(CONNECT_TIMEOUT))
            .timeout_per_read(self.silence_max)
            .timeout_per_write(self.silence_max);
        let agent = match self.roots.as_ref().filter(|_| !self.skips_verification) {
            Some(roots) => own_roots::agent(config.build(), roots)?,
            None => ureq::Agent::from(config.build()),
        };
        *last_agent = Some((settings, agent.clone()));
        Ok(agent)
    }
}

/// A 429 says that the request had no effect, so any method may be repeated. The pause leaves half of the time for that.
fn pause_before_repeat(response: &Response, time_left: Duration) -> Option<Duration> {
    let pause = response.retry_after().filter(|_| response.status() == StatusCode::TOO_MANY_REQUESTS)?;
    (pause <= PAUSE_MAX.min(time_left / 2)).then_some(pause)
}

/// At the level TRACE the library would log the bytes of both directions, with the credentials in them.
fn unlogged<T>(work: impl FnOnce() -> T) -> T {
    tracing::dispatcher::with_default(&tracing::Dispatch::none(), work)
}
