//! The engine's log driver for a container. Its files hold the output while no agent runs. Pure.

use bollard::models::HostConfigLogConfig;
use driver_options::docker::Options;

use super::handle::log_spec;
use super::plugin_config::Settings;
use crate::TaskConfig;

/// The least size of the engine's files, MB, so that a burst does not overtake the agent.
const FILE_MIN_MB: u64 = 40;
/// The size of the engine's files if the agent does not copy them, MB.
const UNREAD_FILE_MB: u64 = 2;

/// What becomes of the line feed after a line that the engine has split into parts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LineEnds {
    Kept,
    /// Engine 20.10 drops it with the driver `local`, whose format also caches the output of remote drivers.
    MayBeDropped,
    /// Podman keeps it, but ends a part wherever a write of the container has ended.
    KeptInUnevenParts,
}

pub(super) fn line_ends(options: &Options, settings: &Settings) -> LineEnds {
    match options.logging.as_ref().map_or(&settings.log_driver, |logging| &logging.driver).as_str() {
        _ if settings.is_podman => LineEnds::KeptInUnevenParts,
        "" | "json-file" | "journald" => LineEnds::Kept,
        _ => LineEnds::MayBeDropped,
    }
}

pub(super) fn of_task(task: &TaskConfig, options: &Options, settings: &Settings) -> HostConfigLogConfig {
    let (driver, mut config) = match &options.logging {
        Some(logging) => (logging.driver.clone(), logging.options.clone()),
        None => (settings.log_driver.clone(), settings.log_options.clone()),
    };
    let driver = if driver.is_empty() { "json-file".to_owned() } else { driver };
    if matches!(driver.as_str(), "json-file" | "local") {
        // The engine adds about 70 bytes to each line, so a file gets twice what the `logs` block allows.
        let wanted = log_spec(task)
            .filter(|_| settings.collect_logs)
            .map(|logs| (logs.max_bytes >> 19).saturating_mul(logs.max_files).clamp(FILE_MIN_MB, 1 << 20));
        // Two large files are safer than many small ones: the engine skips files when a reader is more than one behind.
        // A job that chooses their size gets three, as in Nomad.
        let files = if options.logging.is_some() && config.contains_key("max-size") { "3" } else { "2" };
        config.entry("max-file".to_owned()).or_insert_with(|| files.to_owned());
        config
            .entry("max-size".to_owned())
            .or_insert_with(|| format!("{}m", wanted.unwrap_or(UNREAD_FILE_MB)));
    }
    HostConfigLogConfig { typ: Some(driver), config: Some(config.into_iter().collect()) }
}

#[cfg(test)]
mod tests {
    use model::job::LogConfig;
    use serde_json::{Value, json};

    use super::*;

    fn size(max_files: i64, disabled: bool, logging: Value) -> String {
        let log_config = LogConfig { max_files, max_file_size_mb: 10, disabled, stays_on_node: false };
        let config = [("image".to_owned(), json!("box")), ("logging".to_owned(), logging)].into();
        let options = driver_options::docker::read(&config).unwrap();
        let task = TaskConfig { log_config, ..TaskConfig::default() };
        of_task(&task, &options, &Settings::default()).config.unwrap()["max-size"].clone()
    }

    #[test]
    fn the_engine_keeps_what_the_logs_block_allows() {
        assert_eq!(size(10, false, Value::Null), "200m");
        assert_eq!(size(1, false, json!({"type": "local"})), "40m");
        assert_eq!(size(10, true, Value::Null), "2m");
        assert_eq!(size(10, false, json!({"config": {"max-size": "1k"}})), "1k");
    }
}
