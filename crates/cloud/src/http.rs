//! Sends one request, with limits on its time and on the size of its answer.

use std::time::{Duration, Instant};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use transport::outbound::{Body, Outbound, OutboundError, Request};
use url::Url;

use crate::{CloudError, xml};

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
    pub(crate) fn send(self, body: Body<'_>) -> Result<String, CloudError> {
        let client = Outbound::within(self.deadline.saturating_duration_since(Instant::now()));
        let client = client.silent_for_at_most(SILENCE_MAX);
        let client = if self.avoids_proxy { client.without_proxy() } else { client };
        let failed = |error: OutboundError| CloudError::Connection(error.to_string());
        let method = self.method.parse().map_err(|_| failed(OutboundError::Invalid))?;
        let mut request = Request::new(method, self.url, body);
        for (name, value) in &self.headers {
            request = request.first_header(name, value);
        }
        let response = client.send(request).map_err(failed)?;
        let status = response.status();
        let text = String::from_utf8_lossy(&response.bytes(ANSWER_MAX).map_err(failed)?).into_owned();
        if status.is_success() {
            return Ok(text);
        }
        Err(CloudError::Status { status: status.as_u16(), code: code_in(&text) })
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
