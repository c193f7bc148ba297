//! Collects all errors of configuration files. The decoder stops at its first error, so this removes the key that it
//! names and decodes again.

use super::decode::Source;
use super::node::{Node, Value};
use super::{Config, ConfigError, load, unsupported};
use serde::Deserialize;
use std::path::Path;

/// The most errors reported for one file.
const ERRORS_MAX: usize = 100;
/// The beginnings of the keys and blocks that earlier releases took with any content.
const TOLERATED: &[&str] = &[
    "autopilot",
    "client.no_host_uuid",
    "client.template.block_query_wait",
    "client.template.consul_retry",
    "client.template.function_blacklist",
    "client.template.max_stale",
    "client.template.nomad_retry",
    "client.template.vault_retry",
    "consul.auth",
    "consul.client_failures_",
    "consul.server_failures_",
    "consul.timeout",
    "enable_syslog",
    "log_include_location",
    "log_rotate_bytes",
    "log_rotate_duration",
    "log_rotate_max_files",
    "server.root_key_",
    "syslog_facility",
    "telemetry.allowed_metadata_keys_in_metrics",
    "telemetry.disable_dispatched_job_summary_metrics",
    "telemetry.disable_quota_utilization_metrics",
    "telemetry.filter_default",
    "telemetry.include_alloc_metadata_in_metrics",
    "telemetry.prefix_filter",
    "telemetry.use_node_name",
    "ui.content_security_policy",
];

/// What loading has found so far; see [`load::Loaded`].
#[derive(Default)]
pub(super) struct Findings {
    pub(super) errors: Vec<ConfigError>,
    pub(super) warnings: Vec<String>,
    pub(super) tolerated: Vec<String>,
}

impl Findings {
    /// Returns the value, or records the error.
    pub(super) fn note<T>(&mut self, result: Result<T, ConfigError>) -> Option<T> {
        result.map_err(|error| self.errors.push(error)).ok()
    }

    /// A file's tree without its wrong keys; none when it cannot be made to decode.
    pub(super) fn sift(&mut self, mut tree: Node, file: &Path) -> Option<Node> {
        let warnings = (0..ERRORS_MAX).find_map(|_| self.note(unsupported::screen(&mut tree, file)))?;
        self.warnings.extend(warnings);
        for _ in 0..ERRORS_MAX {
            let Err(error) = Config::deserialize(Source(&tree)) else { return Some(tree) };
            let is_blank = is_blank(&tree, &error.path);
            let removed = remove(&mut tree, &error.path);
            match load::located(error, file) {
                // Generated files write `""` for every key that their user has not set, whatever its type.
                ConfigError::Invalid { .. } if removed && is_blank => {}
                ref error @ (ConfigError::Invalid { ref key, .. }
                | ConfigError::UnknownKey { block: ref key, .. })
                    if removed && TOLERATED.iter().any(|prefix| key.starts_with(prefix)) =>
                {
                    self.tolerated.push(error.to_string());
                }
                error => self.errors.push(error),
            }
            if !removed {
                return None;
            }
        }
        self.note(load::decode(&tree, file)).map(|_| tree)
    }
}

/// True if the value at a path is an empty text.
fn is_blank(node: &Node, path: &[String]) -> bool {
    match (&node.value, path) {
        (Value::Text(text), []) => text.is_empty(),
        (Value::Block(block), [key, rest @ ..]) => block.get(key).is_some_and(|inner| is_blank(inner, rest)),
        // The last of several blocks decides.
        (Value::List(items), [_, ..]) => items.last().is_some_and(|item| is_blank(item, path)),
        _ => false,
    }
}

/// Removes the innermost key on a path; false when there is none.
fn remove(node: &mut Node, path: &[String]) -> bool {
    match (&mut node.value, path) {
        (Value::Block(block), [key, rest @ ..]) => {
            block.get_mut(key).is_some_and(|inner| remove(inner, rest)) || block.remove(key).is_some()
        }
        (Value::List(items), _) => {
            items.iter_mut().filter_map(|item| remove(item, path).then_some(())).count() > 0
        }
        _ => false,
    }
}
