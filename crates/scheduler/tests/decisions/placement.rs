//! Placement tests: recorded cases, a brute-force oracle and determinism.

mod constraint;
mod deterministic;
mod few_nodes_ranked;
mod ingress;
mod oracle;
mod planning;
mod preemption;
mod preferences;
mod recorded;
mod resources;
mod version;

use serde_json::Value;

/// The cases of a file of `tests/vectors`.
fn vectors(text: &str) -> Vec<Value> {
    serde_json::from_str(text).unwrap()
}
