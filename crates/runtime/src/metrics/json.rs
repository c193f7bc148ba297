//! `/v1/metrics` as Nomad's JSON.
//!
//! Nomad shows the last interval of ten seconds; here counters and samples show the time since the start, because tools
//! that poll compute differences anyway and a ring of intervals for each series would cost memory.

use super::scrape::{Labels, Reading};
use super::summary::Totals;
use super::{Audience, Metrics};
use crate::clock::Clock;
use serde::Serialize;
use serde_json::{Value, json};

#[derive(Default, Serialize)]
#[serde(rename_all = "PascalCase")]
struct Page {
    counters: Vec<Value>,
    gauges: Vec<Gauge>,
    points: Vec<Gauge>,
    precision_gauges: Vec<Gauge>,
    samples: Vec<Value>,
    timestamp: String,
}

/// Not a `Value`, which takes twenty times the memory: a leader has seven gauges for each task group.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Gauge {
    labels: Labels,
    name: String,
    value: f64,
}

impl Metrics {
    /// `{Timestamp, Gauges, PrecisionGauges, Points, Counters, Samples}`.
    pub fn to_json(&self, audience: &Audience, clock: &Clock) -> impl Serialize + use<> {
        let seconds = self.uptime().as_secs_f64().max(1.0);
        self.scrape(audience, |scrape| {
            let mut page = Page { timestamp: timestamp(clock.now_ns()), ..Page::default() };
            for (name, series) in scrape.series {
                for (labels, reading) in series {
                    page.add(&name, labels, reading, seconds);
                }
            }
            page
        })
    }
}

impl Page {
    fn add(&mut self, name: &str, labels: Labels, reading: Reading, seconds: f64) {
        let sampled = |totals: Totals| {
            json!({
                "Name": name, "Count": totals.count, "Rate": totals.sum / seconds, "Sum": totals.sum,
                "Min": totals.min, "Max": totals.max, "Mean": totals.mean, "Stddev": totals.stddev,
                "Labels": labels,
            })
        };
        match reading {
            Reading::Gauge(value) => self.gauges.push(Gauge { labels, name: name.to_owned(), value }),
            Reading::Counter(sum) => {
                // A counter is shown as so many steps of one.
                let step = sum.min(1.0);
                let totals = Totals { count: sum as u64, sum, min: step, max: step, mean: step, stddev: 0.0 };
                self.counters.push(sampled(totals));
            }
            Reading::Summary(summary) => {
                let (totals, [p50, _, p99], _) = *summary;
                let mut sample = sampled(totals);
                (sample["P50"], sample["P99"]) = (p50.into(), p99.into());
                self.samples.push(sample);
            }
        }
    }
}

/// Go's default form of a time, cut to the ten seconds that Nomad collects over.
fn timestamp(now_ns: i64) -> String {
    const INTERVAL_NS: i64 = 10_000_000_000;
    let cut = i128::from(now_ns - now_ns.rem_euclid(INTERVAL_NS));
    match jiff::Timestamp::from_nanosecond(cut) {
        Ok(time) => time.strftime("%Y-%m-%d %H:%M:%S +0000 UTC").to_string(),
        Err(_) => String::new(),
    }
}
