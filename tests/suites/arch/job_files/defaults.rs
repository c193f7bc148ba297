//! Finds the defaults of a block's keys: parses a job that has the block empty, and reads what the servers would store.

use jobspec::{KeyOutline, Options};
use serde_json::Value;

/// The job that a file becomes. `None` if it cannot be stored.
pub(super) fn stored(file: &str) -> Option<model::Job> {
    let options = Options { given: Vec::new(), undeclared_is_error: true, files: None, mint: &|| [0; 16] };
    let parsed =
        jobspec::parse("job.hcl", file, &options).unwrap_or_else(|faults| panic!("{file}\n{faults}"));
    let job: api::job::Job = api::json::from_slice(parsed.to_string().as_bytes()).unwrap();
    job.into_model().ok()
}

/// The stored JSON of the block at `path` below `job`, or null if it is not stored there. `job_keys` are further
/// lines of the `job` block.
pub(super) fn of_block(path: &[&KeyOutline], job_keys: &str) -> Value {
    let opened: String = path.iter().map(|key| opening(key)).collect();
    let file = format!("job \"JOB\" {{\n{job_keys}\n{opened}{}", "}\n".repeat(path.len() + 1));
    let Some(job) = stored(&file) else { return Value::Null };
    let job = serde_json::to_value(api::job::Job::from(&job)).unwrap();
    let block = path.iter().fold(&job, |outer, key| {
        // An `identity` without a name is stored apart from the named ones.
        let field = &outer[if key.json == "Identities" { "Identity" } else { key.json }];
        field.get(0).or(field.get(label(key))).unwrap_or(field)
    });
    block.clone()
}

/// A default as a job file would have it; empty if there is none.
pub(super) fn as_hcl(key: &KeyOutline, value: &Value) -> String {
    const UNITS: [(i64, &str); 3] = [(3600, "h"), (60, "m"), (1, "s")];
    match value {
        Value::Null => String::new(),
        Value::String(text) if text.is_empty() => String::new(),
        Value::Number(ns) if key.kind == "duration" => {
            let seconds = ns.as_i64().unwrap() / 1_000_000_000;
            let fits = |(unit, _): &(i64, &str)| seconds != 0 && seconds % unit == 0;
            let (unit, suffix) = UNITS.into_iter().find(fits).unwrap_or((1, "s"));
            format!("`\"{}{suffix}\"`", seconds / unit)
        }
        value => format!("`{value}`"),
    }
}

/// The first line of a block, and the keys without which it does not parse.
fn opening(key: &KeyOutline) -> String {
    let block = key.block.as_ref().unwrap();
    let label = block.label.map(|_| format!("\"{}\" ", label(key))).unwrap_or_default();
    let required: String = block
        .keys
        .iter()
        .filter(|inner| inner.required)
        .map(|inner| format!("{} = 1\n", inner.name))
        .collect();
    format!("{} {label}{{\n{required}", key.name)
}

/// Labels are the names of their blocks in capitals, which then show in the defaults that are made from them.
fn label(key: &KeyOutline) -> String {
    if key.name == "scaling" { "cpu".to_owned() } else { key.name.to_uppercase() }
}
