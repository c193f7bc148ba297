//! One reading of all series: those that are recorded, and those that collectors compute for it.

use sorting::Inserted;

use super::summary::{Totals, quantile};
use super::{Audience, Metrics, Series, Settings, Summary};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Labels by name, shared between the series that have them.
pub type Labels = Arc<BTreeMap<String, String>>;

/// Computes series when they are asked for.
pub trait Collector: Send + Sync {
    /// Adds its series. May block.
    fn collect(&self, scrape: &mut Scrape);
}

/// The series of one answer.
#[derive(Debug)]
pub struct Scrape {
    settings: Settings,
    audience: Audience,
    pub(super) series: BTreeMap<String, Vec<(Labels, Reading)>>,
    dropped: u64,
    /// The series that the audience may not see.
    hidden: u64,
}

#[derive(Debug)]
pub(super) enum Reading {
    Gauge(f64),
    Counter(f64),
    /// With the quantiles 0.5, 0.9 and 0.99, and the observations themselves.
    Summary(Box<(Totals, [f64; 3], Summary)>),
}

impl Scrape {
    /// What the agent publishes.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// These labels and `host`.
    pub fn labels<'a>(&self, pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Labels {
        let host = self.settings.host.iter().map(|host| ("host".to_owned(), host.clone()));
        Arc::new(pairs.into_iter().map(|(name, value)| (name.into(), value.into())).chain(host).inserted())
    }

    /// Adds a gauge.
    pub fn gauge(&mut self, name: &str, labels: &Labels, value: f64) {
        self.add(name, labels, Reading::Gauge(value));
    }

    /// Adds a counter with its total.
    pub fn counter(&mut self, name: &str, labels: &Labels, total: f64) {
        self.add(name, labels, Reading::Counter(total));
    }

    /// Counts series that a collector left out because they are too many.
    pub fn leave_out(&mut self, series: usize) {
        self.dropped += series as u64;
    }

    fn add(&mut self, name: &str, labels: &Labels, reading: Reading) {
        if !self.audience.sees(labels) {
            self.hidden += u64::from(self.settings.allows(name));
            return;
        }
        let series = (Arc::clone(labels), reading);
        if let Some(known) = self.series.get_mut(name) {
            known.push(series);
        } else if self.settings.allows(name) {
            self.series.insert(name.to_owned(), vec![series]);
        }
    }
}

/// The labels that name a job, and for a dispatched or periodic child its parent.
pub fn job_labels<'a>(namespace: &'a str, job: &'a str, parent: &'a str) -> Vec<(&'a str, &'a str)> {
    let mut labels = vec![("namespace", namespace), ("job", job)];
    if !parent.is_empty() {
        labels.push(("parent_id", parent));
        labels.extend(job.rsplit_once("/dispatch-").map(|(_, id)| ("dispatch_id", id)));
        labels.extend(job.rsplit_once("/periodic-").map(|(_, id)| ("periodic_id", id)));
    }
    labels
}

impl Metrics {
    /// Reads all series and renders them. Other tasks of the calling thread move to another one meanwhile.
    pub(super) fn scrape<T>(&self, audience: &Audience, render: impl FnOnce(Scrape) -> T) -> T {
        crate::blocking::in_place(|| render(self.read(audience)))
    }

    fn read(&self, audience: &Audience) -> Scrape {
        let settings = self.0.settings.get().cloned().unwrap_or_default();
        let mut scrape = Scrape {
            settings,
            audience: audience.clone(),
            series: BTreeMap::new(),
            dropped: self.dropped(),
            hidden: 0,
        };
        let collectors = self.0.collectors.read().clone();
        for collector in collectors.iter().filter_map(std::sync::Weak::upgrade) {
            collector.collect(&mut scrape);
        }
        for (mut key, series) in self.entries() {
            let reading = match series {
                Series::Gauge(gauge) => Reading::Gauge(gauge.value()),
                Series::Counter(counter) => Reading::Counter(counter.total() as f64),
                Series::Summary(summary) => {
                    let sorted = summary.0.sorted();
                    let quantiles = [0.5, 0.9, 0.99].map(|share| quantile(&sorted, share));
                    Reading::Summary(Box::new((summary.0.totals(), quantiles, summary)))
                }
            };
            // These names are Nomad's, wherever they are recorded.
            if key.name.starts_with("nomad.nomad.") {
                key.labels.extend(scrape.settings.host.clone().map(|host| ("host".to_owned(), host)));
            }
            scrape.add(&key.name, &Arc::new(key.labels), reading);
        }
        if scrape.dropped > 0 {
            scrape.gauge("nomad.metrics.dropped_series", &Labels::default(), scrape.dropped as f64);
        }
        // Without this, a monitor that lacks a token would lose its alerts about jobs and never know.
        if scrape.hidden > 0 {
            scrape.gauge("nomad.metrics.hidden_series", &Labels::default(), scrape.hidden as f64);
        }
        scrape
    }
}
