//! Reads the queries of a policy from their sources.

use std::sync::Arc;

use controllers::autoscale::{Policy, Query, Readings};
use futures::{FutureExt, StreamExt};
use model::JobKey;

use super::prometheus::Prometheus;
use super::usage::Usages;
use crate::App;

/// Queries of one policy that run at a time.
const QUERIES_MAX: usize = 4;

/// Why a query gave no points. The text goes into a scaling event, so it names no address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SourceError {
    #[error("server.autoscaling.prometheus_address is not set")]
    NoAddress,
    #[error("Prometheus could not be asked: {0}")]
    Unreachable(String),
    #[error("Prometheus answered with status {0}: {1}")]
    Refused(u16, String),
    #[error("the answer is not that of a Prometheus query")]
    Malformed,
    #[error("the query gave more than one series")]
    SeveralSeries,
    #[error("with ACLs on, a query cannot name another namespace")]
    OtherNamespace,
    #[error("no allocation is running")]
    NothingRuns,
    #[error("the usage of {alloc} is unknown: {why}")]
    NoUsage { alloc: String, why: String },
}

pub(super) struct Sources {
    app: Arc<App>,
    prometheus: Prometheus,
    usages: Usages,
}

impl Sources {
    pub(super) fn new(app: Arc<App>) -> Sources {
        let prometheus = Prometheus::new(&app.options.autoscaling);
        Sources { app, prometheus, usages: Usages::default() }
    }

    pub(super) fn forget_old(&self) {
        self.usages.forget_old();
    }

    pub(super) async fn read(&self, job: &JobKey, group: &str, policy: &Policy, now_ns: i64) -> Readings {
        let mut readings = Vec::new();
        for (check, query) in policy.queries(now_ns) {
            let reading = async move {
                let points = self.points(job, group, query, now_ns).await;
                if points.is_err() {
                    self.app.metrics.counter("nomad.autoscaling.failed_queries", &[]).add(1);
                }
                (check.to_owned(), points.map_err(|error| error.to_string()))
            };
            readings.push(reading.boxed());
        }
        futures::stream::iter(readings).buffer_unordered(QUERIES_MAX).collect().await
    }

    async fn points(
        &self,
        job: &JobKey,
        group: &str,
        query: &Query,
        now_ns: i64,
    ) -> Result<Vec<f64>, SourceError> {
        match query {
            Query::Prometheus { expression, window_ns, offset_ns } => {
                self.prometheus.points(expression, now_ns.saturating_sub(*offset_ns), *window_ns).await
            }
            Query::Usage(query) => {
                let (key, group) = query.of.clone().unwrap_or_else(|| (job.clone(), group.to_owned()));
                // The events would show the figure to readers who have no right to it.
                if self.app.acls_enabled() && key.namespace() != job.namespace() {
                    return Err(SourceError::OtherNamespace);
                }
                let usages = self.usages.of_group(&self.app, key, group).await?;
                query.value(&usages).map(|value| vec![value]).ok_or(SourceError::NothingRuns)
            }
        }
    }
}
