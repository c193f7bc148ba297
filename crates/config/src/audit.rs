//! The `audit` block, with the keys of Nomad Enterprise.

use super::{ValidateError, duration};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// `audit { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Audit {
    /// Log each HTTP request, before and after it is handled.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub enabled: bool,
    /// The file to write to. There is one at most.
    #[serde(skip_serializing)]
    pub sink: BTreeMap<String, AuditSink>,
    /// Leaves out the lines that match all of its lists. A list that is not set matches every line.
    #[serde(skip_serializing)]
    pub filter: BTreeMap<String, AuditFilter>,
}

/// `sink "name" { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct AuditSink {
    /// Always `file`.
    pub r#type: String,
    /// Always `json`.
    pub format: String,
    /// `enforced` fails a request whose line cannot be written; `best-effort` does not. Default: `enforced`.
    pub delivery_guarantee: String,
    /// The file. Default: `<data_dir>/audit/audit.log`.
    pub path: String,
    /// Permissions of new files, in octal. Default: `"0600"`.
    pub mode: String,
    /// Size at which the file is rotated; 0 for no limit.
    pub rotate_bytes: u64,
    /// Age at which the file is rotated. Default: 24h.
    #[serde(with = "duration")]
    pub rotate_duration: Duration,
    /// Rotated files that are kept; 0 for all.
    pub rotate_max_files: u32,
}

/// `filter "name" { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct AuditFilter {
    /// Always `HTTPEvent`.
    pub r#type: String,
    /// Paths without their query. `*` matches any text.
    pub endpoints: Vec<String>,
    /// `OperationReceived`, `OperationComplete` or `*`.
    pub stages: Vec<String>,
    /// HTTP methods, or `*`.
    pub operations: Vec<String>,
}

impl AuditSink {
    /// The age at which the file is rotated.
    pub fn rotation_age(&self) -> Duration {
        if self.rotate_duration.is_zero() { Duration::from_hours(24) } else { self.rotate_duration }
    }

    /// The keys that must be set before the log's size has a limit.
    pub fn missing_limits(&self) -> Vec<&'static str> {
        let keys =
            [("rotate_bytes", self.rotate_bytes == 0), ("rotate_max_files", self.rotate_max_files == 0)];
        keys.into_iter().filter_map(|(key, is_missing)| is_missing.then_some(key)).collect()
    }

    /// `None` if `mode` is not valid.
    pub fn permissions(&self) -> Option<u32> {
        let mode = if self.mode.is_empty() { "600" } else { &self.mode };
        u32::from_str_radix(mode, 8).ok().filter(|mode| *mode <= 0o777)
    }
}

impl Audit {
    pub(super) fn validate(&self, faults: &mut Vec<ValidateError>) {
        let mut check = |key, name: &str, problem: Option<String>| {
            faults.extend(
                problem.map(|problem| ValidateError::Range { key, problem: format!("{name:?}: {problem}") }),
            );
        };
        let one_of = |key: &str, value: &str, allowed: &[&str]| {
            let is_wrong = !value.is_empty() && !allowed.contains(&value);
            is_wrong.then(|| format!("{key} must be {}, got {value:?}", allowed.join(" or ")))
        };
        for (position, (name, sink)) in self.sink.iter().enumerate() {
            let mut check = |problem| check("audit.sink", name, problem);
            check((position > 0).then(|| "only one sink is supported".to_owned()));
            check(one_of("type", &sink.r#type, &["file"]));
            check(one_of("format", &sink.format, &["json"]));
            check(one_of("delivery_guarantee", &sink.delivery_guarantee, &["enforced", "best-effort"]));
            check(sink.permissions().is_none().then(|| "mode must be octal, such as \"0600\"".to_owned()));
        }
        for (name, filter) in &self.filter {
            let mut check = |problem| check("audit.filter", name, problem);
            let is_empty =
                filter.endpoints.is_empty() && filter.stages.is_empty() && filter.operations.is_empty();
            check(is_empty.then(|| "needs endpoints, stages or operations".to_owned()));
            check(one_of("type", &filter.r#type, &["HTTPEvent"]));
            for stage in &filter.stages {
                check(one_of("stages", stage, &["OperationReceived", "OperationComplete", "*"]));
            }
        }
    }
}
