//! Clusters from `drover cluster init` and `join`. See `docs/internals/cluster-ca.md`.

mod damaged_files;
mod fixture;
mod fleet;
mod guards;
mod interrupted;
mod joining;
mod machine;
mod new_address;
mod removal;
mod renewal;
mod restore;

/// Asserts that a command has failed with a message that contains `cause`.
#[track_caller]
fn fails(outcome: Result<String, String>, cause: &str) {
    assert!(outcome.as_ref().is_err_and(|text| text.contains(cause)), "expected {cause:?}: {outcome:?}");
}
