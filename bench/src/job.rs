//! The job of the benchmarks that also run against Nomad.

use serde_json::{Value, json};

/// A tiny service that costs a write but no placement.
pub(crate) fn unplaceable(id: &str) -> Value {
    let mut body = tests::job::unplaceable(id);
    // Nomad's API takes a duration only as a number of nanoseconds.
    body["Job"]["TaskGroups"][0]["Update"] = json!({ "MinHealthyTime": 50_000_000 });
    body
}
