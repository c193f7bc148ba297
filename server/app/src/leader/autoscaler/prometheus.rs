//! The source `prometheus`. The address is the operator's; a job supplies only the expression.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use api::query::percent_encode;
use config::Autoscaling;
use serde_json::Value;
use tokio::sync::Semaphore;
use transport::outbound::{Outbound, Request};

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
    client: Result<Arc<Outbound>, SourceError>,
    calls: Arc<Semaphore>,
}

impl Prometheus {
    pub(super) fn new(autoscaling: &Autoscaling) -> Prometheus {
        let calls = Arc::new(Semaphore::new(CALLS_MAX));
        // A URL's host would end at the backslash of a user such as `DOMAIN\name`.
        let address = autoscaling.prometheus_address.trim_end_matches('/').replace('\\', "%5C");
        let headers = Vec::from_iter(autoscaling.prometheus_headers.clone());
        Prometheus { client: client(&address, autoscaling).map(Arc::new), address, headers, calls }
    }

    /// The points of the window that ends at `end_ns`, oldest first. Without a window, that instant's.
    pub(super) async fn points(
        &self,
        expression: &str,
        end_ns: i64,
        window_ns: Option<i64>,
    ) -> Result<Vec<f64>, SourceError> {
        let client = self.client.clone()?;
        let url = format!("{}/api/v1/{}", self.address, target(expression, end_ns, window_ns));
        let request = Request::get(url.parse().map_err(|error| unreachable(&error))?);
        let request = self.headers.iter().fold(request, |request, (name, value)| request.header(name, value));
        let (end, window) = (end_ns / SECOND_NS, window_ns.unwrap_or(0) / SECOND_NS);
        let too_early = (end - window) as f64..(end - step(window)) as f64;
        let turn = tokio::time::timeout(TIMEOUT, self.calls.clone().acquire_owned()).await;
        let turn = turn.map_err(|_| unreachable(&"too many queries are waiting"))?;
        let exchange = runtime::task::spawn_blocking(move || {
            let _turn = turn;
            let response = client.send(request).map_err(|error| unreachable(&error))?;
            let status = response.status().as_u16();
            points_of(
                status,
                &response.bytes(ANSWER_BYTES_MAX).map_err(|error| unreachable(&error))?,
                &too_early,
            )
        });
        exchange.await.map_err(|error| unreachable(&error))?
    }
}

fn unreachable(why: &dyn std::fmt::Display) -> SourceError {
    SourceError::Unreachable(why.to_string())
}

fn client(address: &str, autoscaling: &Autoscaling) -> Result<Outbound, SourceError> {
    if address.is_empty() {
        return Err(SourceError::NoAddress);
    }
    let client = Outbound::within(TIMEOUT).skipping_verification(autoscaling.prometheus_skip_verify);
    Ok(match autoscaling.prometheus_ca_file.as_str() {
        "" => client,
        file => client.trusting(&transport::pem::certificates(file).map_err(|error| unreachable(&error))?),
    })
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
