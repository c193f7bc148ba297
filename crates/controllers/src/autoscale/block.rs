//! Reads the free JSON of a policy, in which a block is a list of objects and a number may be a string.

use std::collections::BTreeMap;

use serde_json::Value;
use sorting::Inserted;

/// What is wrong with a policy or with one of its checks.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PolicyError {
    #[error("{0} is missing")]
    Missing(&'static str),
    #[error("{key} must be {expected}")]
    Invalid { key: &'static str, expected: &'static str },
    #[error("there is no {kind} {name:?}")]
    Unknown { kind: &'static str, name: String },
    #[error("two checks have the name {0:?}")]
    SameName(String),
}

/// The keys of one block.
#[derive(Default)]
pub(super) struct Block<'a>(BTreeMap<&'a str, &'a Value>);

/// The objects of a value that is one, or a list of them.
fn objects(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    items.iter().filter_map(Value::as_object).flatten()
}

impl<'a> Block<'a> {
    pub(super) fn new(keys: impl IntoIterator<Item = (&'a String, &'a Value)>) -> Block<'a> {
        let set = keys.into_iter().filter(|(_, value)| !value.is_null());
        Block(set.map(|(key, value)| (key.as_str(), value)).inserted())
    }

    /// The inner block without a label.
    pub(super) fn block(&self, key: &str) -> Option<Block<'a>> {
        self.0.get(key).map(|value| Block::new(objects(value)))
    }

    /// The inner blocks that have a label, in the order in which they were written.
    pub(super) fn labelled(&self, key: &str) -> Vec<(&'a str, Block<'a>)> {
        let inner = self.0.get(key).into_iter().flat_map(|value| objects(value));
        let blocks = inner.filter(|(_, body)| body.is_array() || body.is_object());
        blocks.map(|(label, body)| (label.as_str(), Block::new(objects(body)))).collect()
    }

    /// A text, or a number or a boolean as text. An empty text counts as none.
    pub(super) fn text(&self, key: &str) -> Option<String> {
        let value = self.0.get(key)?;
        Some(value.as_str().map_or_else(|| value.to_string(), str::to_owned)).filter(|text| !text.is_empty())
    }

    fn parsed<T>(
        &self,
        key: &'static str,
        expected: &'static str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, PolicyError> {
        self.text(key)
            .map(|text| parse(text.trim()).ok_or(PolicyError::Invalid { key, expected }))
            .transpose()
    }

    pub(super) fn number(&self, key: &'static str) -> Result<Option<f64>, PolicyError> {
        self.parsed(key, "a number", |text| text.parse().ok().filter(|number: &f64| number.is_finite()))
    }

    pub(super) fn integer(&self, key: &'static str) -> Result<Option<i64>, PolicyError> {
        self.parsed(key, "a whole number", |text| text.parse().ok())
    }

    pub(super) fn count(&self, key: &'static str) -> Result<Option<i64>, PolicyError> {
        self.parsed(key, "a whole number from 0 on", |text| text.parse().ok().filter(|count| *count >= 0))
    }

    pub(super) fn flag(&self, key: &'static str) -> Result<Option<bool>, PolicyError> {
        self.parsed(key, "true or false", |text| text.to_lowercase().parse().ok())
    }

    pub(super) fn duration_ns(&self, key: &'static str) -> Result<Option<i64>, PolicyError> {
        self.parsed(key, "a duration such as \"30s\"", |text| {
            model::go_duration::parse(text).ok().filter(|ns| *ns >= 0)
        })
    }

    pub(super) fn cron(&self, key: &'static str) -> Result<Option<model::cron::Cron>, PolicyError> {
        self.parsed(key, "a cron expression", |text| text.parse().ok())
    }

    /// True for `fail`, false for `ignore`.
    pub(super) fn fails(&self, key: &'static str) -> Result<Option<bool>, PolicyError> {
        self.parsed(key, "\"ignore\" or \"fail\"", |text| {
            matches!(text, "ignore" | "fail").then_some(text == "fail")
        })
    }
}
