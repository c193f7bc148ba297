//! Converts the `telemetry` block to the settings of the metrics.

use config::Config;
use runtime::metrics::Settings;

pub(super) fn settings(config: &Config) -> Settings {
    let telemetry = &config.telemetry;
    let name = if telemetry.use_node_name { config.node_name() } else { config::host_name() };
    Settings {
        host: (!telemetry.disable_hostname).then_some(name),
        prefix_filter: telemetry.prefix_filter.clone(),
        only_listed: !telemetry.filter_default,
        without_dispatched_jobs: telemetry.disable_dispatched_job_summary_metrics,
        allocation_usage: telemetry.publish_allocation_metrics,
        node_usage: telemetry.publish_node_metrics,
    }
}
