//! Check results, one block each.

use crate::output;
use api::client::CheckStatus;
use serde_json::{Map, Value, json};
use sorting::SliceOrder;
use std::collections::BTreeMap;

/// Heading and blocks, sorted by group, task, service and name.
pub fn list(checks: &BTreeMap<String, CheckStatus>) -> String {
    let mut text = format!("Status of {} Nomad Service Checks\n\n", checks.len());
    let mut sorted: Vec<_> = checks.values().collect();
    sorted.order_by_key(|&check| [&check.group, &check.task, &check.service, &check.check]);
    for check in sorted {
        let task = check.task.clone();
        let mut pairs = vec![
            ("ID", check.id.clone()),
            ("Name", check.check.clone()),
            ("Group", check.group.clone()),
            ("Task", if task.is_empty() { "(group)".to_owned() } else { task }),
            ("Service", check.service.clone()),
            ("Status", check.status.clone()),
        ];
        if check.status_code > 0 {
            pairs.push(("StatusCode", check.status_code.to_string()));
        }
        pairs.extend([
            ("Mode", check.mode.clone()),
            ("Timestamp", output::absolute(check.timestamp.saturating_mul(1_000_000_000))),
            ("Output", check.output.clone()),
        ]);
        text.push_str(&format!("{}\n\n", output::key_values(&pairs)));
    }
    text
}

/// Adds the empty fields that the API omits.
pub fn with_all_fields(checks: &Value) -> Map<String, Value> {
    let mut checks = checks.as_object().cloned().unwrap_or_default();
    for fields in checks.values_mut().filter_map(Value::as_object_mut) {
        fields.entry("StatusCode").or_insert(json!(0));
        fields.entry("Task").or_insert(json!(""));
    }
    checks
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_check_has_its_block() {
        assert_eq!(list(&BTreeMap::new()), "Status of 0 Nomad Service Checks\n\n");
        let checks = json!({
            "b": {"ID": "b", "Check": "alive", "Group": "w.g[0]", "Service": "web", "Task": "t", "Status": "failure",
                "StatusCode": 503, "Mode": "healthiness", "Timestamp": 0, "Output": ""},
            "a": {"ID": "a", "Check": "up", "Group": "w.g[0]", "Service": "web", "Status": "success",
                "Mode": "readiness", "Timestamp": 0, "Output": "nomad: tcp ok"},
        });
        let text = list(&api::json::from_value(&checks).unwrap());
        assert!(
            text.starts_with("Status of 2 Nomad Service Checks\n\nID        = a\nName      = up\n"),
            "{text}"
        );
        assert!(text.contains("Task      = (group)\n") && text.contains("StatusCode = 503\n"), "{text}");
        assert!(text.ends_with("Output     = <none>\n\n"), "{text}");
        assert_eq!(with_all_fields(&checks)["a"]["StatusCode"], 0);
    }
}
