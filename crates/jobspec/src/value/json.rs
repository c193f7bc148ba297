//! Values and JSON.

use serde_json::Value as Json;

use super::Value;
use super::types::Type;

/// Converts to JSON. 64-bit integers stay integers and other numbers become floats. `None` if JSON cannot represent the
/// value.
pub(crate) fn to_json(value: &Value) -> Option<Json> {
    Some(match value {
        Value::Null(_) => Json::Null,
        Value::Unknown => return None,
        Value::Bool(flag) => Json::Bool(*flag),
        Value::Number(number) => match number.to_i64() {
            Some(whole) => Json::from(whole),
            None => Json::Number(serde_json::Number::from_f64(number.to_f64())?),
        },
        Value::String(text) => Json::from(text.as_ref()),
        Value::List(inner) | Value::Set(inner) | Value::Tuple(inner) => {
            let items: Option<Vec<Json>> = inner.items.iter().map(to_json).collect();
            Json::Array(items?)
        }
        // Nomad drops the keys here, and drivers depend on getting a list.
        Value::Map(inner) if matches!(inner.element, Type::Object(_)) => {
            let items: Option<Vec<Json>> = inner.items.values().map(to_json).collect();
            Json::Array(items?)
        }
        Value::Map(inner) | Value::Object(inner) => {
            let mut object = serde_json::Map::new();
            for (name, item) in &inner.items {
                object.insert(name.clone(), to_json(item)?);
            }
            Json::Object(object)
        }
    })
}
