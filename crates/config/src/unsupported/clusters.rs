//! Reduces the `consul` and `vault` blocks to that of the cluster `default`, the only one that is built.

use serde::Deserialize;

use super::{find, is_set, take};
use crate::Vault;
use crate::decode::Source;
use crate::node::{Node, Value};

/// Removes the label or `name` of the default cluster. Returns the name of another cluster that is in use.
pub(super) fn keep_default(tree: &mut Node, block: &str) -> Option<String> {
    let node = find(tree, block)?;
    if let Some(unlabelled) = take(node, "default") {
        *node = unlabelled;
    }
    let in_use = |node: &mut Node| {
        find(node, if block == "vault" { "enabled" } else { "address" }).is_some_and(|key| is_set(key))
    };
    match (take(node, "name").map(|name| name.value), in_use(node), &mut node.value) {
        (Some(Value::Text(name)), true, _) if name != "default" => Some(name),
        (_, _, Value::Block(labelled)) => {
            labelled.iter_mut().find_map(|(name, inner)| in_use(inner).then(|| name.clone()))
        }
        _ => None,
    }
}

/// The first release took any `vault` block that was not enabled, and such files must still load.
pub(super) fn drop_unreadable_vault(tree: &mut Node) {
    let on = ["vault.enabled", "vault.secrets_from_variables"]
        .iter()
        .any(|key| find(tree, key).is_some_and(|key| is_set(key)));
    if !on && find(tree, "vault").is_some_and(|node| Vault::deserialize(Source(node)).is_err()) {
        take(tree, "vault");
    }
}
