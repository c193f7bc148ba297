//! Formats values for diffs: each becomes a string, and maps and lists are flattened to names with brackets.

use std::collections::BTreeMap;

use serde_json::Value;

use super::block::Block;

/// An object's formatted fields, by name.
#[derive(Debug, Default)]
pub(super) struct Texts(pub(super) BTreeMap<String, String>);

impl Texts {
    /// The text of a missing value.
    const NULL: &str = "nil";

    /// Formats the fields of a block. A missing block has none.
    pub(super) fn of(block: &Block, value: Option<&Value>) -> Self {
        let mut texts = Texts::default();
        let Some(value) = value else { return texts };
        for (member, name) in block.fields {
            texts.0.insert((*name).to_owned(), plain(value.get(member)));
        }
        for (member, name) in block.pointers {
            let text = value.get(member).filter(|value| !value.is_null());
            texts.0.insert(
                (*name).to_owned(),
                text.map_or_else(|| Texts::NULL.to_owned(), |text| plain(Some(text))),
            );
        }
        for member in block.optional.iter().filter(|member| !value[**member].is_null()) {
            texts.0.insert((*member).to_owned(), plain(value.get(member)));
        }
        for member in block.maps {
            let map = value.get(member).and_then(Value::as_object);
            for (key, value) in map.into_iter().flatten() {
                texts.0.insert(format!("{member}[{key}]"), plain(Some(value)));
            }
        }
        texts
    }

    /// Flattens a free-form object.
    pub(super) fn free(value: Option<&Value>) -> Self {
        let mut texts = Texts::default();
        for (key, value) in value.and_then(Value::as_object).into_iter().flatten() {
            texts.flatten(key.clone(), value, &|value| Some(free_text(value)));
        }
        texts
    }

    /// Flattens a part of a job. An object's members get their own names, and all else begins with `name`.
    pub(super) fn named(name: &str, value: Option<&Value>) -> Self {
        let mut texts = Texts::default();
        let text = |value: &Value| (!value.is_null()).then(|| plain(Some(value)));
        match value {
            Some(Value::Object(map)) => {
                map.iter().for_each(|(key, value)| texts.flatten(key.clone(), value, &text))
            }
            Some(value) => texts.flatten(name.to_owned(), value, &text),
            None => {}
        }
        texts
    }

    pub(super) fn get(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    fn flatten(&mut self, name: String, value: &Value, text: &dyn Fn(&Value) -> Option<String>) {
        match value {
            Value::Object(map) => {
                for (key, value) in map {
                    self.flatten(format!("{name}[{key}]"), value, text);
                }
            }
            Value::Array(items) => {
                for (number, value) in items.iter().enumerate() {
                    self.flatten(format!("{name}[{number}]"), value, text);
                }
            }
            value => self.0.extend(text(value).map(|text| (name, text))),
        }
    }
}

fn plain(value: Option<&Value>) -> String {
    match value {
        None | Some(Value::Null) => String::new(),
        Some(Value::String(text)) => text.clone(),
        Some(Value::Array(items)) => items.iter().map(|item| plain(Some(item))).collect::<Vec<_>>().join(","),
        Some(value) => value.to_string(),
    }
}

/// Nomad holds numbers in free-form objects as floats.
fn free_text(value: &Value) -> String {
    if value.is_null() {
        return Texts::NULL.to_owned();
    }
    value.as_f64().map_or_else(|| plain(Some(value)), gotext::number::shown)
}
