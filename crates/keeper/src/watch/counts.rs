//! Finds in the proxy's counts the routes whose visitors keep getting 502 or 504. It is pure.

use std::collections::BTreeMap;

use model::ingress::Finding;

const METRIC: &str = "traefik_router_requests_total{";
/// A reading is bad if it has this many new errors, and they are this share of the requests.
const ERRORS_MIN: u64 = 3;
const REQUESTS_FOR_ERROR_MAX: u64 = 20;
/// One bad reading is usual when a task crashes, which its job reports.
const BAD_READINGS_FOR_FAULT: u32 = 2;
const GOOD_READINGS_FOR_END: u32 = 2;

#[derive(Clone, Copy, Default)]
pub(super) struct Count {
    requests: u64,
    errors: u64,
}

/// By router. The node's own requests are judged apart, and left out.
pub(super) fn parse(text: &str) -> BTreeMap<String, Count> {
    let mut counts = BTreeMap::<_, Count>::new();
    for (labels, value) in text.lines().filter_map(|line| line.strip_prefix(METRIC)?.split_once("} ")) {
        let label = |name| {
            labels.split(',').find_map(|pair| pair.strip_prefix(name)?.strip_prefix("=\"")?.strip_suffix('"'))
        };
        let router = label("router").and_then(|router| router.strip_suffix("@file"));
        let (Some(router), Ok(value)) = (router, value.trim().parse::<f64>()) else { continue };
        if !matches!(label("method"), Some("OPTIONS" | "HEAD")) {
            let count = counts.entry(router.to_owned()).or_default();
            count.requests += value as u64;
            count.errors += if matches!(label("code"), Some("502" | "504")) { value as u64 } else { 0 };
        }
    }
    counts
}

#[derive(Default)]
pub(super) struct Errors {
    /// `None` before the first reading, since the proxy may be older than its agent.
    last: Option<Count>,
    bad_readings: u32,
    good_readings: u32,
    since: i64,
}

impl Errors {
    /// Returns true if its finding has changed.
    pub(super) fn note(&mut self, count: Count, now: i64) -> bool {
        let Some(last) = self.last.replace(count) else { return false };
        let was_fault = self.finding().is_some();
        let (errors, requests) =
            (count.errors.saturating_sub(last.errors), count.requests.saturating_sub(last.requests));
        if errors >= ERRORS_MIN && errors * REQUESTS_FOR_ERROR_MAX >= requests {
            self.since = if self.bad_readings == 0 { now } else { self.since };
            (self.bad_readings, self.good_readings) = (self.bad_readings.saturating_add(1), 0);
        } else {
            self.good_readings = self.good_readings.saturating_add(1);
            if !was_fault || self.good_readings >= GOOD_READINGS_FOR_END {
                self.bad_readings = 0;
            }
        }
        was_fault != self.finding().is_some()
    }

    pub(super) fn finding(&self) -> Option<Finding> {
        let text = || format!("gives 502 or 504 for at least one request in {REQUESTS_FOR_ERROR_MAX}");
        (self.bad_readings >= BAD_READINGS_FOR_FAULT).then(|| Finding { since: self.since, text: text() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_fault_after(readings: u64, new: &[(u16, &str, u64)]) -> bool {
        let mut errors = Errors::default();
        for reading in 0..=readings {
            let lines = new.iter().map(|(code, method, count)| {
                let labels = format!(
                    r#"code="{code}",method="{method}",protocol="http",router="a_test@file",service="b""#
                );
                format!("{METRIC}{labels}}} {:e}\n", (count * reading) as f64)
            });
            errors.note(parse(&String::from_iter(lines)).get("a_test").copied().unwrap_or_default(), 1);
        }
        errors.finding().is_some()
    }

    #[test]
    fn only_lasting_errors_of_the_gateway_are_a_fault() {
        assert!(is_fault_after(2, &[(200, "GET", 90), (502, "POST", 10)]));
        assert!(!is_fault_after(1, &[(200, "GET", 90), (502, "POST", 10)]));
        assert!(!is_fault_after(9, &[(200, "GET", 2_000_000), (504, "GET", 10)]));
        assert!(!is_fault_after(
            9,
            &[(404, "GET", 10), (401, "GET", 10), (500, "GET", 10), (502, "OPTIONS", 10)]
        ));
    }
}
