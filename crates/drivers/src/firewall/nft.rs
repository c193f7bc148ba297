//! The parts of scripts for `nft --file`. Pure.

use std::fmt::Display;

/// Replaces the table in one step, whether it exists or not.
pub(crate) fn replacing(table: &str, parts: &[String]) -> String {
    format!(
        "table inet {table}\ndelete table inet {table}\ntable inet {table} {{\n{}\n}}\n",
        parts.join("\n")
    )
}

/// The hook's priority comes after the tracking of connections, and before the translation of published ports.
pub(crate) fn chain(name: &str, hook: Option<&str>, rules: &[String]) -> String {
    let hook = hook.map(|hook| format!("type filter hook {hook} priority mangle;")).unwrap_or_default();
    format!("chain {name} {{\n{hook}\n{}\n}}", rules.join("\n"))
}

pub(crate) fn joined(items: impl IntoIterator<Item = impl Display>) -> String {
    Vec::from_iter(items.into_iter().map(|item| item.to_string())).join(", ")
}
