//! Interpolates `${…}` in a task's environment and configuration. Unknown names and `$${…}` stay literal. Pure.

mod blocks;
mod budget;
#[cfg(test)]
mod tests_of_schema;

use std::borrow::Cow;
use std::collections::BTreeMap;

use mistakes::references::named;
use model::Node;
use serde_json::Value;
use sorting::Inserted;

pub(crate) use budget::{Budget, OverBudget};

/// Nesting limit for interpolating a driver's configuration.
const DEPTH_MAX: u32 = 64;

static NONE: BTreeMap<String, String> = BTreeMap::new();

/// The values available to `${…}`.
#[derive(Clone, Copy)]
pub(crate) struct Variables<'a> {
    env: &'a BTreeMap<String, String>,
    /// By `block.key`.
    secrets: &'a BTreeMap<String, String>,
    pub(crate) node: &'a Node,
    pub(crate) region: &'a str,
    budget: &'a Budget,
}

impl<'a> Variables<'a> {
    pub(crate) fn new(
        env: &'a BTreeMap<String, String>,
        node: &'a Node,
        region: &'a str,
        budget: &'a Budget,
    ) -> Self {
        Variables { env, secrets: &NONE, node, region, budget }
    }

    /// Only what the node has.
    pub(crate) fn of_node(node: &'a Node, region: &'a str, budget: &'a Budget) -> Self {
        Variables::new(&NONE, node, region, budget)
    }

    pub(crate) fn with_env(self, env: &'a BTreeMap<String, String>) -> Self {
        Variables { env, ..self }
    }

    pub(crate) fn with_secrets(self, secrets: &'a BTreeMap<String, String>) -> Self {
        Variables { secrets, ..self }
    }

    pub(crate) fn resolve(&self, name: &str) -> Option<Cow<'a, str>> {
        if let Some(value) = self.env.get(name) {
            return Some(value.into());
        }
        if let Some(quoted) = name.strip_prefix("env[").and_then(|rest| rest.strip_suffix(']')) {
            return self.env.get(quoted.trim().trim_matches('"')).map(Cow::from);
        }
        if let Some(key) = name.strip_prefix("secret.") {
            return self.secrets.get(key).map(Cow::from);
        }
        if let Some(key) = name.strip_prefix("attr.") {
            return self.node.shown_attribute(key);
        }
        if let Some(key) = name.strip_prefix("meta.") {
            return self.node.meta.get(key).map(Cow::from);
        }
        Some(match name {
            "node.unique.id" => self.node.id.to_string().into(),
            "node.unique.name" => self.node.name.as_str().into(),
            "node.datacenter" => self.node.datacenter.as_str().into(),
            "node.region" => self.region.into(),
            "node.class" => self.node.node_class.as_str().into(),
            "node.pool" => self.node.node_pool.as_str().into(),
            _ => return None,
        })
    }

    /// Replaces every `${name}` that is known, while the budget lasts.
    pub(crate) fn text(&self, text: &str) -> String {
        let mut out = String::with_capacity(text.len());
        let mut rest = text;
        while let Some(open) = rest.find("${") {
            let escaped = rest[..open].ends_with('$');
            let Some(length) = rest[open..].find('}') else {
                break;
            };
            let whole = &rest[open..=open + length];
            let name = whole[2..whole.len() - 1].trim();
            out.push_str(&rest[..open]);
            match self.resolve(name).filter(|value| !escaped && self.budget.spend(value.len())) {
                Some(value) => out.push_str(&value),
                None => out.push_str(whole),
            }
            rest = &rest[open + length + 1..];
        }
        out.push_str(rest);
        out
    }

    /// Interpolates a command and each of its arguments.
    pub(crate) fn words(&self, command: &str, args: &[String]) -> Result<Vec<String>, OverBudget> {
        let words = std::iter::once(command)
            .chain(args.iter().map(String::as_str))
            .map(|word| self.text(word))
            .collect();
        self.budget.check().map(|()| words)
    }

    /// The first node attribute that the configuration uses but the node lacks, such as `attr.absent`.
    pub(crate) fn missing(&self, config: &BTreeMap<String, Value>) -> Option<String> {
        config.values().find_map(|value| self.missing_in(value, 0))
    }

    fn missing_in(&self, value: &Value, depth: u32) -> Option<String> {
        match value {
            _ if depth >= DEPTH_MAX => None,
            Value::String(text) => self.missing_in_text(text),
            Value::Array(items) => items.iter().find_map(|item| self.missing_in(item, depth + 1)),
            Value::Object(fields) => fields.iter().find_map(|(key, field)| {
                self.missing_in_text(key).or_else(|| self.missing_in(field, depth + 1))
            }),
            _ => None,
        }
    }

    fn missing_in_text(&self, text: &str) -> Option<String> {
        let of_node = |name: &&str| ["attr.", "meta.", "node."].iter().any(|start| name.starts_with(start));
        named(text).filter(of_node).find(|name| self.resolve(name).is_none()).map(str::to_owned)
    }

    /// Interpolates every string in a configuration, and the keys of its maps.
    pub(crate) fn config(&self, config: &BTreeMap<String, Value>) -> BTreeMap<String, Value> {
        config.iter().map(|(key, value)| (key.clone(), self.value(value, 0))).inserted()
    }

    fn value(&self, value: &Value, depth: u32) -> Value {
        match value {
            _ if depth >= DEPTH_MAX => value.clone(),
            Value::String(text) => Value::String(self.text(text)),
            Value::Array(items) => items.iter().map(|item| self.value(item, depth + 1)).collect(),
            Value::Object(fields) => {
                fields.iter().map(|(key, field)| (self.text(key), self.value(field, depth + 1))).collect()
            }
            other => other.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn known_names_are_replaced_and_others_stay() {
        let env = BTreeMap::from([("NOMAD_PORT_http".to_owned(), "8080".to_owned())]);
        let mut node = Node { datacenter: "dc1".into(), ..Node::default() };
        node.attributes.insert("kernel.name".into(), "linux".into());
        node.meta.insert("rack".into(), "r1".into());
        let budget = Budget::default();
        let variables = Variables::new(&env, &node, "global", &budget);
        let cases = [
            ("-p ${NOMAD_PORT_http}", "-p 8080"),
            ("${env[\"NOMAD_PORT_http\"]}", "8080"),
            ("${attr.kernel.name}/${meta.rack}", "linux/r1"),
            ("${node.datacenter} ${node.region}", "dc1 global"),
            ("${meta.none} ${NOPE}", "${meta.none} ${NOPE}"),
            ("$${NOMAD_PORT_http}", "$${NOMAD_PORT_http}"),
            ("${unclosed", "${unclosed"),
            ("ü${ NOMAD_PORT_http }ü", "ü8080ü"),
        ];
        for (text, expected) in cases {
            assert_eq!(variables.text(text), expected);
        }
        let missing = |text: &str| variables.missing(&BTreeMap::from([("args".to_owned(), json!([text]))]));
        assert_eq!(missing("a ${attr.kernel.name} ${attr.absent}").as_deref(), Some("attr.absent"));
        assert_eq!(missing("$${attr.absent} ${HOME}"), None);
    }
}
