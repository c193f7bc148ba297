//! The `telemetry` block. Circonus is refused by `unsupported.rs`, because metrics that silently go nowhere are worse than an error.

use super::{ValidateError, duration};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// `telemetry { … }`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Telemetry {
    /// Whether `/v1/metrics?format=prometheus` is served.
    pub prometheus_metrics: bool,
    /// With ACLs, every caller gets the series that name namespaces, jobs, volumes, hosts and quotas, as in Nomad.
    /// Otherwise a token gets those that it may read.
    #[serde(skip_serializing)]
    pub public_job_metrics: bool,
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
    /// `host:port` of a statsd, to which the agent sends its metrics over UDP.
    #[serde(rename(serialize = "StatsdAddr"))]
    pub statsd_address: String,
    /// `host:port` of a statsite, which gets the same lines over TCP.
    #[serde(rename(serialize = "StatsiteAddr"))]
    pub statsite_address: String,
    /// `host:port` or `unix://PATH` of a DogStatsD, which gets labels as tags.
    #[serde(rename(serialize = "DataDogAddr"))]
    pub datadog_address: String,
    /// Further tags for DogStatsD, such as `env:prod`.
    #[serde(rename(serialize = "DataDogTags"), skip_serializing_if = "Vec::is_empty")]
    pub datadog_tags: Vec<String>,
    /// Pause between two pushes, and how long a client agent reuses a measurement.
    #[serde(with = "duration")]
    pub collection_interval: Duration,
    /// Whether allocations' use of resources is published.
    pub publish_allocation_metrics: bool,
    /// The series of a task have its metadata as further labels, at most 32.
    pub include_alloc_metadata_in_metrics: bool,
    /// The keys of the metadata that become labels. Default: all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub allowed_metadata_keys_in_metrics: Vec<String>,
    /// Leave out the use and the limits of quotas.
    pub disable_quota_utilization_metrics: bool,
    /// Whether the node's use of resources is published.
    pub publish_node_metrics: bool,
}

impl Default for Telemetry {
    fn default() -> Self {
        Telemetry {
            prometheus_metrics: false,
            public_job_metrics: false,
            disable_hostname: false,
            use_node_name: false,
            prefix_filter: Vec::new(),
            filter_default: true,
            disable_dispatched_job_summary_metrics: false,
            statsd_address: String::new(),
            statsite_address: String::new(),
            datadog_address: String::new(),
            datadog_tags: Vec::new(),
            collection_interval: Duration::from_secs(1),
            publish_allocation_metrics: false,
            include_alloc_metadata_in_metrics: false,
            allowed_metadata_keys_in_metrics: Vec::new(),
            disable_quota_utilization_metrics: false,
            publish_node_metrics: false,
        }
    }
}

impl Telemetry {
    pub(super) fn validate(&self, faults: &mut Vec<ValidateError>) {
        for (key, address, may_be_path) in [
            ("telemetry.statsd_address", &self.statsd_address, false),
            ("telemetry.statsite_address", &self.statsite_address, false),
            ("telemetry.datadog_address", &self.datadog_address, true),
        ] {
            let has_port = address
                .rsplit_once(':')
                .is_some_and(|(host, port)| !host.contains('/') && port.parse::<u16>().is_ok());
            if !(address.is_empty() || has_port || (may_be_path && address.starts_with("unix:///"))) {
                faults.push(ValidateError::Range {
                    key,
                    problem: format!("must be host:port, got {address:?}"),
                });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sink_needs_a_port_and_no_host() {
        for (address, expected) in [(":8125", 0), (":", 3)] {
            let [statsd_address, statsite_address, datadog_address] = [address; 3].map(str::to_owned);
            let mut faults = Vec::new();
            Telemetry { statsd_address, statsite_address, datadog_address, ..Telemetry::default() }
                .validate(&mut faults);
            assert_eq!(faults.len(), expected, "{address}");
        }
    }
}
