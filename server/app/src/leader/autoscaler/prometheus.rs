//! The source `prometheus`. The address is the operator's; a job supplies only the expression.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use api::query::{percent_decode, percent_encode};
use base64::prelude::{BASE64_STANDARD, Engine};
use config::Autoscaling;
use serde_json::Value;
use tokio::sync::Semaphore;
use ureq::tls::{Certificate, RootCerts, TlsConfig};

use super::sources::SourceError;

const TIMEOUT: Duration = Duration::from_secs(10);
const ANSWER_BYTES_MAX: u64 = 1 << 20;
/// Prometheus refuses more than 11,000 points, so a longer window gets longer steps.
const POINTS_MAX: i64 = 10_000;
/// Each call occupies a blocking thread, of which the scheduler needs some too.
const CALLS_MAX: usize = 256;
const SECOND_NS: i64 = 1_000_000_000;

pub(super) struct Prometheus {
    address: String,
    headers: Vec<(String, String)>,
    agent: Result<ureq::Agent, SourceError>,
    calls: Arc<Semaphore>,
}

impl Prometheus {
    pub(super) fn new(autoscaling: &Autoscaling) -> Prometheus {
        let calls = Arc::new(Semaphore::new(CALLS_MAX));
        let (address, login) = without_login(autoscaling.prometheus_address.trim_end_matches('/'));
        let mut headers = Vec::from_iter(autoscaling.prometheus_headers.clone());
        if !headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("authorization")) {
            headers.extend(login.map(|value| ("authorization".to_owned(), value)));
        }
        Prometheus { agent: agent(&address, autoscaling), address, headers, calls }
    }

    /// The points of the window that ends at `end_ns`, oldest first. Without a window, that instant's.
    pub(super) async fn points(
        &self,
        expression: &str,
        end_ns: i64,
        window_ns: Option<i64>,
    ) -> Result<Vec<f64>, SourceError> {
        let agent = self.agent.clone()?;
        let url = format!("{}/api/v1/{}", self.address, target(expression, end_ns, window_ns));
        let request =
            self.headers.iter().fold(agent.get(url), |request, (name, value)| request.header(name, value));
        let (end, window) = (end_ns / SECOND_NS, window_ns.unwrap_or(0) / SECOND_NS);
        let too_early = (end - window) as f64..(end - step(window)) as f64;
        let turn = tokio::time::timeout(TIMEOUT, self.calls.clone().acquire_owned()).await;
        let turn = turn.map_err(|_| unreachable(&"too many queries are waiting"))?;
        let exchange = runtime::task::spawn_blocking(move || {
            let _turn = turn;
            let mut answer = request.call().map_err(|error| unreachable(&error))?;
            let body = answer.body_mut().with_config().limit(ANSWER_BYTES_MAX).read_to_vec();
            points_of(answer.status().as_u16(), &body.map_err(|error| unreachable(&error))?, &too_early)
        });
        exchange.await.map_err(|error| unreachable(&error))?
    }
}

fn unreachable(why: &dyn std::fmt::Display) -> SourceError {
    SourceError::Unreachable(why.to_string())
}

/// Splits off a URL's user and password as the value of a header. The HTTP client would send them undecoded.
pub(crate) fn without_login(address: &str) -> (String, Option<String>) {
    let (scheme, rest) = address.split_once("://").unwrap_or_default();
    let Some(at) = rest.split('/').next().and_then(|host| host.rfind('@')) else {
        return (address.to_owned(), None);
    };
    let (user, password) = rest[..at].split_once(':').unwrap_or((&rest[..at], ""));
    let login = format!("{}:{}", percent_decode(user, false), percent_decode(password, false));
    (format!("{scheme}://{}", &rest[at + 1..]), Some(format!("Basic {}", BASE64_STANDARD.encode(login))))
}

fn authorities(file: &str) -> Result<RootCerts, SourceError> {
    if file.is_empty() {
        return Ok(RootCerts::PlatformVerifier);
    }
    let all = transport::pem::certificates(file).map_err(|error| unreachable(&error))?;
    Ok(all.iter().map(|one| Certificate::from_der(one).to_owned()).into())
}

fn agent(address: &str, autoscaling: &Autoscaling) -> Result<ureq::Agent, SourceError> {
    if address.is_empty() {
        return Err(SourceError::NoAddress);
    }
    let proxy = transport::proxy_for(&address.parse().map_err(|error| unreachable(&error))?);
    // The error leaves the value out, because it may hold a password.
    let proxy = proxy.map(|address| ureq::Proxy::new(&address)).transpose();
    let proxy = proxy.map_err(|_| unreachable(&"the proxy in the agent's environment is not a URL"))?;
    #[expect(deprecated, reason = "the other provider needs cmake and minutes to build")]
    let tls = TlsConfig::builder()
        .root_certs(authorities(&autoscaling.prometheus_ca_file)?)
        .disable_verification(autoscaling.prometheus_skip_verify)
        .unversioned_rustls_crypto_provider(rustls::crypto::ring::default_provider().into());
    let config = ureq::Agent::config_builder().tls_config(tls.build()).timeout_global(Some(TIMEOUT));
    // A connection that Prometheus has closed meanwhile would fail a query, so none is kept.
    let config = config.max_idle_connections(0).max_idle_connections_per_host(0);
    Ok(config.proxy(proxy).max_redirects(0).http_status_as_error(false).build().into())
}

pub fn target(expression: &str, end_ns: i64, window_ns: Option<i64>) -> String {
    let (query, end) = (percent_encode(expression), end_ns / SECOND_NS);
    match window_ns.map(|ns| ns / SECOND_NS) {
        None => format!("query?query={query}&time={end}"),
        Some(window) => {
            let step = step(window);
            // The last point is at the end, whatever the step.
            format!("query_range?query={query}&start={}&end={end}&step={step}", end - window / step * step)
        }
    }
}

/// The seconds between two points of a window of this many seconds.
fn step(window: i64) -> i64 {
    1 + window / POINTS_MAX
}

/// A series whose last point lies in `too_early` has vanished since, and has no points that count.
pub fn points_of(status: u16, body: &[u8], too_early: &Range<f64>) -> Result<Vec<f64>, SourceError> {
    let answer: Value = serde_json::from_slice(body).unwrap_or_default();
    if status != 200 || answer["status"] == "error" {
        return Err(SourceError::Refused(status, answer["error"].as_str().unwrap_or("no reason").to_owned()));
    }
    let result = &answer["data"]["result"];
    let samples = match result.as_array().ok_or(SourceError::Malformed)?.as_slice() {
        _ if answer["data"]["resultType"] == "scalar" => std::slice::from_ref(result),
        [] => &[],
        [series] => series["values"].as_array().map_or(std::slice::from_ref(&series["value"]), Vec::as_slice),
        _ => return Err(SourceError::SeveralSeries),
    };
    if samples.last().and_then(|sample| sample[0].as_f64()).is_some_and(|at| too_early.contains(&at)) {
        return Ok(Vec::new());
    }
    samples
        .iter()
        .map(|sample| sample[1].as_str()?.parse().ok())
        .collect::<Option<_>>()
        .ok_or(SourceError::Malformed)
}
