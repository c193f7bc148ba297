//! Maps and objects.

use std::collections::BTreeMap;

use super::{CallResult, Failure, text};
use crate::options::Options;
use crate::value::Value;
use crate::value::convert::convert;
use crate::value::types::Type;

pub(super) fn keys(values: &[Value], _: &Options<'_>) -> CallResult {
    let Some(entries) = values.first().and_then(Value::entries) else {
        return Err(Failure::Argument(0, "must have map or object type".to_owned()));
    };
    let names = entries.keys().map(|name| Value::text(name)).collect();
    match values.first() {
        Some(Value::Object(_)) => Ok(Value::tuple(names)),
        _ => Ok(Value::list(Type::String, names)),
    }
}

pub(super) fn values(values: &[Value], _: &Options<'_>) -> CallResult {
    match values.first() {
        Some(Value::Map(map)) => Ok(Value::list(map.element.clone(), map.items.values().cloned().collect())),
        Some(Value::Object(object)) => Ok(Value::tuple(object.items.values().cloned().collect())),
        _ => Err(Failure::Call("values() requires a map as the first argument".to_owned())),
    }
}

pub(super) fn lookup(values: &[Value], _: &Options<'_>) -> CallResult {
    let default = values.get(2).cloned().unwrap_or(Value::Unknown);
    match values.first() {
        Some(Value::Map(map)) => {
            let why = "the default value must have the same type as the map elements";
            let default = convert(&default, &map.element);
            let default = default.map_err(|_| Failure::Argument(2, why.to_owned()))?;
            Ok(map.items.get(text(values, 1)).cloned().unwrap_or(default))
        }
        Some(Value::Object(object)) => Ok(object.items.get(text(values, 1)).cloned().unwrap_or(default)),
        _ => Err(Failure::Argument(0, "lookup() requires a map as the first argument".to_owned())),
    }
}

pub(super) fn merge(values: &[Value], _: &Options<'_>) -> CallResult {
    let mut merged = BTreeMap::new();
    let mut element: Option<Type> = None;
    let mut maps = !values.is_empty();
    for value in values {
        match value {
            Value::Null(_) => {}
            Value::Map(map) => {
                maps &= element.as_ref().is_none_or(|element| *element == map.element);
                element = Some(map.element.clone());
                merged.extend(map.items.clone());
            }
            Value::Object(object) => {
                maps = false;
                merged.extend(object.items.clone());
            }
            other => {
                let kind = other.type_of().name();
                return Err(Failure::Call(format!("arguments must be maps or objects, got {kind:?}")));
            }
        }
    }
    match element {
        Some(element) if maps => Ok(Value::map(element, merged)),
        _ => Ok(Value::object(merged)),
    }
}

pub(super) fn zipmap(values: &[Value], _: &Options<'_>) -> CallResult {
    let names = values.first().and_then(Value::elements).unwrap_or_default();
    let items = match values.get(1) {
        Some(Value::List(list) | Value::Tuple(list)) => &list.items,
        _ => return Err(Failure::Call("values argument must be a list or tuple value".to_owned())),
    };
    if names.len() != items.len() {
        let (keys, values) = (names.len(), items.len());
        return Err(Failure::Call(format!(
            "number of keys ({keys}) does not match number of values ({values})"
        )));
    }
    let mut zipped = BTreeMap::new();
    for (index, (name, item)) in names.iter().zip(items).enumerate() {
        let Value::String(name) = name else {
            return Err(Failure::Call(format!("keys list has null value at index {index}")));
        };
        zipped.insert(name.to_string(), item.clone());
    }
    match values.get(1) {
        Some(Value::List(list)) => Ok(Value::map(list.element.clone(), zipped)),
        _ => Ok(Value::object(zipped)),
    }
}
