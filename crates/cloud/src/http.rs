//! Sends one request, with limits on its time and on the size of its answer.

use std::sync::Arc;
use std::time::{Duration, Instant};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use ureq::AsSendBody;
use ureq::config::ConfigBuilder;
use ureq::tls::{RootCerts, TlsConfig};
use ureq::typestate::AgentScope;
use url::Url;

use crate::{CloudError, xml};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);
/// The longest silence within a request whose own limit is longer.
const SILENCE_MAX: Duration = Duration::from_secs(60);
const METADATA_TIMEOUT: Duration = Duration::from_secs(10);
/// Longest answer, bytes. EC2 describes an instance in about 8 KiB, and a page has up to 1,000.
const ANSWER_MAX: u64 = 32 << 20;
const CODE_MAX: usize = 64;
/// AWS checks a signature against a request in which exactly these are escaped.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
pub(crate) const FORM: &str = "application/x-www-form-urlencoded";

pub(crate) struct Call {
    pub(crate) method: &'static str,
    pub(crate) url: Url,
    pub(crate) headers: Vec<(&'static str, String)>,
    deadline: Instant,
    /// A proxy would reach its own machine's metadata service.
    avoids_proxy: bool,
}

/// The text is no [`endpoint`]. It is left out, because it may hold a password.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("must be an http or https URL without a user or a query")]
pub struct InvalidEndpoint;

/// Reads the address of a service. One without a scheme uses HTTPS.
pub fn endpoint(text: &str) -> Result<Url, InvalidEndpoint> {
    let scheme = if text.contains("://") { "" } else { "https://" };
    let url = Url::parse(&format!("{scheme}{text}")).map_err(|_| InvalidEndpoint)?;
    let is_plain = matches!(url.scheme(), "http" | "https") && !text.contains(['@', '?', '#']);
    is_plain.then_some(url).ok_or(InvalidEndpoint)
}

/// The settings of a client for this URL: the machine's authorities and proxy, and no redirects.
pub fn client_settings(url: &Url, insecure: bool) -> Result<ConfigBuilder<AgentScope>, CloudError> {
    // The error leaves the value out, because it may hold a password.
    let wrong = |_| CloudError::Setting("the proxy in the agent's environment is not a URL".to_owned());
    let proxy = transport::proxy_for(url).map(|address| ureq::Proxy::new(&address).map_err(wrong));
    Ok(direct_settings(insecure).proxy(proxy.transpose()?))
}

fn direct_settings(insecure: bool) -> ConfigBuilder<AgentScope> {
    #[expect(deprecated, reason = "the other provider needs cmake and minutes to build")]
    let provider = rustls::crypto::ring::default_provider();
    let tls = TlsConfig::builder()
        .root_certs(RootCerts::PlatformVerifier)
        .disable_verification(insecure)
        .unversioned_rustls_crypto_provider(Arc::new(provider))
        .build();
    ureq::Agent::config_builder()
        .tls_config(tls)
        .user_agent(concat!("drover/", env!("CARGO_PKG_VERSION")))
        .proxy(None)
        .max_redirects(0)
        .http_status_as_error(false)
        .timeout_connect(Some(CONNECT_TIMEOUT))
}

impl Call {
    pub(crate) fn new(method: &'static str, url: Url, deadline: Instant) -> Call {
        Call { method, url, headers: Vec::new(), deadline, avoids_proxy: false }
    }

    /// A request to the machine's own metadata service.
    pub(crate) fn to_metadata(method: &'static str, address: &str, path: &str) -> Result<Call, CloudError> {
        let wrong = |why| CloudError::Setting(format!("the address of the metadata service {why}"));
        let url = below(&endpoint(address).map_err(wrong)?, path, &[]);
        Ok(Call { avoids_proxy: true, ..Call::new(method, url, Instant::now() + METADATA_TIMEOUT) })
    }

    pub(crate) fn with(mut self, name: &'static str, value: &str) -> Call {
        self.headers.push((name, value.to_owned()));
        self
    }

    /// Returns the text of a successful answer.
    pub(crate) fn send(self, body: impl AsSendBody) -> Result<String, CloudError> {
        let settings =
            if self.avoids_proxy { direct_settings(false) } else { client_settings(&self.url, false)? };
        let settings = settings
            .timeout_global(Some(self.deadline.saturating_duration_since(Instant::now())))
            .timeout_per_read(Some(SILENCE_MAX))
            .timeout_per_write(Some(SILENCE_MAX));
        let mut request = ureq::http::Request::builder().method(self.method).uri(self.url.as_str());
        for (name, value) in &self.headers {
            request = request.header(*name, value);
        }
        let exchange = || -> Result<_, ureq::Error> {
            let answer = ureq::Agent::from(settings.build()).run(request.body(body)?)?;
            let status = answer.status();
            Ok((status, answer.into_body().into_with_config().limit(ANSWER_MAX).read_to_string()?))
        };
        // At the level TRACE the library would log the bytes of both directions, with the credentials in them.
        match tracing::dispatcher::with_default(&tracing::Dispatch::none(), exchange) {
            Ok((status, text)) if status.is_success() => Ok(text),
            Ok((status, text)) => Err(CloudError::Status { status: status.as_u16(), code: code_in(&text) }),
            Err(error) => Err(CloudError::Connection(error.to_string())),
        }
    }
}

/// The service's name for an error. Its message is left out, because AWS repeats the session token there.
fn code_in(answer: &str) -> Option<String> {
    let json: Value = serde_json::from_str(answer).unwrap_or_default();
    let mut code = json["error"]["status"].as_str().or(json["error"].as_str()).map(str::to_owned);
    // An answer in neither form has no code.
    let _ = xml::read(answer, &mut |path, text| {
        if path.last() == Some(&"Code") {
            code = Some(text);
        }
    });
    let is_name = |code: &String| code.chars().all(|c| c.is_ascii_alphanumeric() || c == '.' || c == '_');
    code.filter(|code| code.len() <= CODE_MAX && is_name(code))
}

/// A URL with a further path, which is escaped already, and a query.
pub(crate) fn below(base: &Url, path: &str, query: &[(&str, &str)]) -> Url {
    let mut url = base.clone();
    url.set_path(&format!("{}/{path}", base.path().trim_end_matches('/')));
    url.set_query(Some(form(query).as_str()).filter(|query| !query.is_empty()));
    url
}

/// The pairs that have a value, as a query or as the body of a form.
pub(crate) fn form(pairs: &[(&str, &str)]) -> String {
    let given = pairs.iter().filter(|(_, value)| !value.is_empty());
    given.map(|(name, value)| format!("{name}={}", escaped(value))).collect::<Vec<_>>().join("&")
}

pub(crate) fn escaped(text: &str) -> String {
    utf8_percent_encode(text, ESCAPED).to_string()
}
