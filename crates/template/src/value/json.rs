//! Converts JSON to template values, as untyped data or as API structs.

use gotext::budget;
use sorting::Inserted;

use super::{MapKind, Value};

impl Value {
    /// Converts untyped JSON, in which every number is a float.
    pub(crate) fn from_json(json: &serde_json::Value) -> Self {
        match json {
            _ if budget::steps(1).is_err() => Self::Nil,
            serde_json::Value::Null => Self::Nil,
            serde_json::Value::Bool(truth) => Self::Bool(*truth),
            serde_json::Value::Number(number) => Self::Float(number.as_f64().unwrap_or(f64::INFINITY)),
            serde_json::Value::String(text) => Self::text(text.as_str()),
            serde_json::Value::Array(items) => Self::list(items.iter().map(Self::from_json).collect()),
            serde_json::Value::Object(entries) => {
                let entries = entries.iter().map(|(key, item)| (key.clone(), Self::from_json(item)));
                Self::map(entries.inserted(), MapKind::Any)
            }
        }
    }

    /// Converts an API response. `name` is its Go type; it may be empty.
    pub(crate) fn from_answer(json: &serde_json::Value, name: &str) -> Self {
        match json {
            serde_json::Value::Null => Self::Null,
            serde_json::Value::Bool(truth) => Self::Bool(*truth),
            serde_json::Value::Number(number) => match (number.as_i64(), number.as_u64()) {
                (Some(whole), _) => Self::Int(whole),
                (_, Some(whole)) => Self::Uint64(whole),
                _ => Self::Float(number.as_f64().unwrap_or_default()),
            },
            serde_json::Value::String(text) => Self::text(text.as_str()),
            serde_json::Value::Array(items) => {
                let of = name.strip_prefix("[]").unwrap_or_default();
                let items = items.iter().map(|item| Self::from_answer(item, of)).collect();
                Self::list_of(of.into(), items)
            }
            serde_json::Value::Object(entries) => {
                let entries = entries.iter().map(|(key, item)| (key.clone(), Self::from_answer(item, "")));
                Self::map(entries.inserted(), MapKind::Object(name.into()))
            }
        }
    }
}
