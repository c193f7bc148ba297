//! Writes the series as lines of statsd or DogStatsD. It opens no socket.
//!
//! A gauge is written every time. Counters and summaries are written with what has happened since the last time.

use std::collections::BTreeMap;

use super::Metrics;
use super::scrape::{Labels, Reading, Scrape};

/// The most observations of one summary that are written at a time. A sample rate accounts for the others.
const SAMPLES_MAX: u64 = 128;

/// How a line carries a series' labels.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Dialect {
    /// Their values are further parts of the name.
    Statsd,
    /// They are tags, beside these tags of the agent.
    DogStatsd { tags: Vec<String> },
}

/// Remembers what has been written.
#[derive(Debug, Default)]
pub struct StatsdLines {
    /// The totals of counters, and the counts of summaries.
    written: BTreeMap<(String, Labels), f64>,
}

/// One measurement: `value|type`, and for a sample its rate.
#[derive(Debug)]
pub struct Measurement {
    name: String,
    labels: Labels,
    value: String,
}

impl StatsdLines {
    /// Reads all series. May block, as a scrape does.
    pub fn next(&mut self, metrics: &Metrics) -> Vec<Measurement> {
        metrics.scrape(&super::Audience::Unlimited, |scrape| self.changes(scrape))
    }

    fn changes(&mut self, scrape: Scrape) -> Vec<Measurement> {
        // Series that are gone are forgotten.
        let before = std::mem::take(&mut self.written);
        let mut measurements = Vec::new();
        for (name, series) in scrape.series {
            for (labels, reading) in series {
                let mut since = |total: f64| {
                    let key = (name.clone(), labels.clone());
                    // A total that has fallen has started again.
                    let last = before.get(&key).filter(|last| **last <= total).map_or(0.0, |last| *last);
                    self.written.insert(key, total);
                    total - last
                };
                let values = match reading {
                    Reading::Gauge(value) if value.is_finite() => vec![format!("{value}|g")],
                    Reading::Gauge(_) => Vec::new(),
                    Reading::Counter(total) => Some(since(total))
                        .filter(|new| *new > 0.0)
                        .map(|new| format!("{new}|c"))
                        .into_iter()
                        .collect(),
                    Reading::Summary(summary) => {
                        let (totals, _, window) = *summary;
                        let new = since(totals.count as f64);
                        let samples = window.0.last((new as u64).min(SAMPLES_MAX), totals.count);
                        let share = samples.len() as f64 / new;
                        let rate = if share < 1.0 { format!("|@{share}") } else { String::new() };
                        samples.iter().map(|value| format!("{value}|ms{rate}")).collect()
                    }
                };
                let measured = |value| Measurement { name: name.clone(), labels: labels.clone(), value };
                measurements.extend(values.into_iter().map(measured));
            }
        }
        measurements
    }
}

impl Measurement {
    /// The line, with its line feed.
    pub fn line(&self, dialect: &Dialect) -> String {
        let Measurement { name, labels, value } = self;
        match dialect {
            Dialect::Statsd => {
                let others = labels.iter().filter(|(name, _)| *name != "host").map(|(_, value)| value);
                let parts = others.chain(labels.get("host")).filter(|part| !part.is_empty());
                let parts: String = parts.map(|part| format!(".{}", plain(part, ":"))).collect();
                format!("{}{parts}:{value}\n", plain(name, ":"))
            }
            Dialect::DogStatsd { tags } => {
                let own = labels.iter().filter(|(_, value)| !value.is_empty());
                let all = tags.iter().cloned().chain(own.map(|(name, value)| format!("{name}:{value}")));
                let all: Vec<String> = all.map(|tag| plain(&tag, ",")).collect();
                let mark = if all.is_empty() { "" } else { "|#" };
                format!("{}:{value}{mark}{}\n", plain(name, ":"), all.join(","))
            }
        }
    }
}

/// Replaces what would end a part of the line. Labels hold users' texts, such as the names of jobs.
fn plain(text: &str, separator: &str) -> String {
    text.replace(|c: char| c == '|' || c.is_whitespace() || c.is_control() || separator.contains(c), "_")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gauges_are_repeated_and_the_others_tell_what_is_new() {
        let (metrics, mut lines) = (Metrics::new(), StatsdLines::default());
        let mut next =
            |dialect: &Dialect| lines.next(&metrics).iter().map(|one| one.line(dialect)).collect::<String>();
        let (counter, summary) = (metrics.counter("b", &[]), metrics.summary("c", &[]));
        metrics.gauge("a", &[("host", "h"), ("job", "x|y:z,\n"), ("class", "")]).set(1.5);
        counter.add(3);
        summary.observe(7.0);
        assert_eq!(next(&Dialect::Statsd), "a.x_y_z,_.h:1.5|g\nb:3|c\nc:7|ms\n");
        counter.add(2);
        let tagged = Dialect::DogStatsd { tags: vec!["env:test".to_owned()] };
        assert_eq!(next(&tagged), "a:1.5|g|#env:test,host:h,job:x_y:z__\nb:2|c|#env:test\n");
        (0..4 * SAMPLES_MAX).for_each(|_| summary.observe(2.0));
        assert_eq!(next(&Dialect::Statsd).matches("c:2|ms|@0.25\n").count() as u64, SAMPLES_MAX);
    }
}
