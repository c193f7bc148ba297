//! `/v1/metrics?format=prometheus`: the text format, version 0.0.4.

use super::scrape::{Labels, Reading};
use super::{Audience, Metrics};
use std::io::{self, Write};

impl Metrics {
    /// All series in Prometheus's text format.
    pub fn to_prometheus(&self, audience: &Audience) -> String {
        let mut out = Vec::new();
        let _infallible = self.write_prometheus(audience, &mut out);
        String::from_utf8(out).unwrap_or_default()
    }

    /// Like [`Metrics::to_prometheus`].
    ///
    /// # Errors
    /// The writer's first.
    pub fn write_prometheus(&self, audience: &Audience, out: &mut dyn Write) -> io::Result<()> {
        self.scrape(audience, |scrape| {
            for (dotted, series) in &scrape.series {
                let name = identifier(dotted);
                let kind = match series.first() {
                    Some((_, Reading::Counter(_))) => "counter",
                    Some((_, Reading::Summary(_))) => "summary",
                    Some((_, Reading::Gauge(_))) | None => "gauge",
                };
                writeln!(out, "# HELP {name} {dotted}\n# TYPE {name} {kind}")?;
                for (labels, reading) in series {
                    write_series(out, &name, labels, reading)?;
                }
            }
            Ok(())
        })
    }
}

fn write_series(out: &mut dyn Write, name: &str, labels: &Labels, reading: &Reading) -> io::Result<()> {
    let mut line = |suffix: &str, extra: Option<(&str, &str)>, value: f64| {
        writeln!(out, "{name}{suffix}{} {value}", braced(labels, extra))
    };
    match reading {
        Reading::Gauge(value) | Reading::Counter(value) => line("", None, *value),
        Reading::Summary(summary) => {
            let (totals, quantiles, _) = **summary;
            for (share, value) in ["0.5", "0.9", "0.99"].into_iter().zip(quantiles) {
                line("", Some(("quantile", share)), value)?;
            }
            line("_sum", None, totals.sum)?;
            line("_count", None, totals.count as f64)
        }
    }
}

fn identifier(name: &str) -> String {
    name.replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}

fn braced(labels: &Labels, extra: Option<(&str, &str)>) -> String {
    let pair = |(name, value): (&str, &str)| {
        let value = value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
        format!("{}=\"{value}\"", identifier(name))
    };
    let own = labels.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let all: Vec<String> = own.chain(extra).map(pair).collect();
    if all.is_empty() { String::new() } else { format!("{{{}}}", all.join(",")) }
}
