//! Converts the configuration to the settings of logs and metrics.

use config::Config;
use runtime::metrics::Settings;
use runtime::trace;

pub(super) fn logs(config: &Config) -> trace::Options {
    let facility = trace::parse_facility(&config.syslog_facility).filter(|_| config.enable_syslog);
    trace::Options {
        level: config.log_level.clone(),
        json: config.log_json,
        log_file: (!config.log_file.is_empty()).then(|| config.log_file.clone().into()),
        rotation: trace::Rotation {
            bytes: config.log_rotate_bytes,
            age: config.log_rotate_duration,
            max_files: config.log_rotate_max_files,
        },
        syslog: facility
            .map(|facility| trace::SyslogTarget { socket: config.syslog_socket.clone().into(), facility }),
        with_location: config.log_include_location,
        instance: config.node_name(),
    }
}

pub(super) fn settings(config: &Config) -> Settings {
    let telemetry = &config.telemetry;
    let name = if telemetry.use_node_name { config.node_name() } else { config::host_name() };
    let no_quotas = telemetry.disable_quota_utilization_metrics.then(|| "-nomad.quota.".to_owned());
    Settings {
        host: (!telemetry.disable_hostname).then_some(name),
        prefix_filter: telemetry.prefix_filter.iter().cloned().chain(no_quotas).collect(),
        only_listed: !telemetry.filter_default,
        without_dispatched_jobs: telemetry.disable_dispatched_job_summary_metrics,
        allocation_usage: telemetry.publish_allocation_metrics,
        task_meta: telemetry
            .include_alloc_metadata_in_metrics
            .then(|| telemetry.allowed_metadata_keys_in_metrics.clone()),
        node_usage: telemetry.publish_node_metrics,
    }
}
