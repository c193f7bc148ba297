//! The `telemetry` block. Only the pull side exists (`/v1/metrics`); addresses of push sinks are refused by
//! `unsupported.rs`, because metrics that silently go nowhere are worse than an error.

use super::duration;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// `telemetry { … }`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Telemetry {
    /// Whether `/v1/metrics?format=prometheus` answers.
    pub prometheus_metrics: bool,
    /// Leave out the label `host`.
    pub disable_hostname: bool,
    /// The label `host` holds the agent's name in place of the machine's.
    pub use_node_name: bool,
    /// Prefixes of dotted names: `+prefix` serves them, `-prefix` leaves them out. The longest match decides.
    pub prefix_filter: Vec<String>,
    /// Whether names that no filter matches are served.
    pub filter_default: bool,
    /// Leave out the summaries of dispatched jobs.
    pub disable_dispatched_job_summary_metrics: bool,
    /// How long a client agent reuses a measurement.
    #[serde(with = "duration")]
    pub collection_interval: Duration,
    /// Whether allocations' use of resources is published.
    pub publish_allocation_metrics: bool,
    /// Whether the node's use of resources is published.
    pub publish_node_metrics: bool,
}

impl Default for Telemetry {
    fn default() -> Self {
        Telemetry {
            prometheus_metrics: false,
            disable_hostname: false,
            use_node_name: false,
            prefix_filter: Vec::new(),
            filter_default: true,
            disable_dispatched_job_summary_metrics: false,
            collection_interval: Duration::from_secs(1),
            publish_allocation_metrics: false,
            publish_node_metrics: false,
        }
    }
}

impl Telemetry {
    /// Whether a metric is served. The longest matching filter decides, and `-` wins over an equal `+`.
    pub(crate) fn allows(&self, name: &str) -> bool {
        let matching = self.prefix_filter.iter().filter_map(|filter| {
            let prefix = filter.strip_prefix(['+', '-']).filter(|prefix| name.starts_with(prefix))?;
            Some((prefix.len(), filter.starts_with('-')))
        });
        matching.max().map_or(self.filter_default, |(_, blocked)| !blocked)
    }
}
