//! Type conversion and its error messages.

use std::collections::BTreeMap;

use crate::number::Number;

use super::Value;
use super::size::ELEMENT_BYTES;
use super::types::Type;
use super::unify::unify;
use gotext::{budget, quote};
use sorting::Inserted;

/// Whether a conversion exists. It may still fail for a particular value.
pub(crate) fn convertible(got: &Type, want: &Type) -> bool {
    if budget::steps(1).is_err() || got == want || *got == Type::Dynamic || *want == Type::Dynamic {
        return true;
    }
    match (got, want) {
        (Type::String, Type::Number | Type::Bool) | (Type::Number | Type::Bool, Type::String) => true,
        (Type::List(got) | Type::Set(got), Type::List(want) | Type::Set(want)) => convertible(got, want),
        (Type::Map(got), Type::Map(want)) => convertible(got, want),
        (Type::Tuple(got), Type::List(want) | Type::Set(want)) => all_convertible(got.iter(), want),
        (Type::Object(got), Type::Map(want)) => all_convertible(got.values(), want),
        (Type::Tuple(got), Type::Tuple(want)) => {
            got.len() == want.len() && got.iter().zip(want).all(|(got, want)| convertible(got, want))
        }
        (Type::Object(got), Type::Object(want)) => {
            want.iter().all(|(name, want)| got.get(name).is_some_and(|got| convertible(got, want)))
        }
        (Type::Map(got), Type::Object(want)) => want.values().all(|want| convertible(got, want)),
        _ => false,
    }
}

fn all_convertible<'a>(got: impl Iterator<Item = &'a Type>, want: &Type) -> bool {
    let got: Vec<&Type> = got.collect();
    match want {
        Type::Dynamic => got.is_empty() || unify(&got).is_some(),
        want => got.iter().all(|got| convertible(got, want)),
    }
}

/// Explains why no conversion exists.
pub(crate) fn mismatch(got: &Type, want: &Type) -> String {
    match (got, want) {
        (Type::Object(got), Type::Object(want)) => mismatch_objects(got, want),
        (Type::Tuple(_), Type::List(want)) if **want == Type::Dynamic => {
            "all list elements must have the same type".to_owned()
        }
        (Type::Tuple(_), Type::Set(want)) if **want == Type::Dynamic => {
            "all set elements must have the same type".to_owned()
        }
        (Type::Object(_), Type::Map(want)) if **want == Type::Dynamic => {
            "all map elements must have the same type".to_owned()
        }
        (Type::Tuple(got), Type::List(want) | Type::Set(want)) => {
            let bad = got.iter().enumerate().find(|(_, got)| !convertible(got, want));
            match bad {
                Some((index, got)) => format!("element {index}: {}", mismatch(got, want)),
                None => format!("all elements must be {}", want.wanted()),
            }
        }
        (Type::Object(got), Type::Map(want)) => {
            let bad = got.iter().find(|(_, got)| !convertible(got, want));
            match bad {
                Some((name, got)) => format!("element {}: {}", quote(name), mismatch(got, want)),
                None => format!("all elements must be {}", want.wanted()),
            }
        }
        (Type::Tuple(_) | Type::Object(_), Type::List(_) | Type::Set(_) | Type::Map(_)) => {
            format!("{} required", want.wanted())
        }
        (Type::List(got) | Type::Set(got), Type::List(inner)) => {
            format!("incorrect list element type: {}", mismatch(got, inner))
        }
        (Type::List(got) | Type::Set(got), Type::Set(inner)) => {
            format!("incorrect set element type: {}", mismatch(got, inner))
        }
        (Type::Map(got), Type::Map(inner)) => format!("incorrect map element type: {}", mismatch(got, inner)),
        (Type::List(_) | Type::Set(_) | Type::Map(_), Type::List(_) | Type::Set(_) | Type::Map(_)) => {
            format!("{} required", want.wanted())
        }
        _ => format!("{} required, but have {}", want.wanted(), got.name()),
    }
}

fn mismatch_objects(got: &BTreeMap<String, Type>, want: &BTreeMap<String, Type>) -> String {
    let missing: Vec<String> =
        want.keys().filter(|name| !got.contains_key(*name)).map(|name| quote(name)).collect();
    match missing.as_slice() {
        [one] => format!("attribute {one} is required"),
        [one, two] => format!("attributes {one} and {two} are required"),
        [head @ .., last] => format!("attributes {}, and {last} are required", head.join(", ")),
        [] => {
            let mut both = want.iter().filter_map(|(name, want)| Some((name, got.get(name)?, want)));
            match both.find(|(_, got, want)| !convertible(got, want)) {
                Some((name, got, want)) => format!("attribute {}: {}", quote(name), mismatch(got, want)),
                None => "object required".to_owned(),
            }
        }
    }
}

/// Converts a value to a type.
pub(crate) fn convert(value: &Value, want: &Type) -> Result<Value, String> {
    if *want == Type::Dynamic || value.is_unknown() {
        return Ok(value.clone());
    }
    let got = value.type_of();
    if got == *want {
        return Ok(value.clone());
    }
    if !convertible(&got, want) {
        return Err(mismatch(&got, want));
    }
    apply(value, want)
}

fn apply(value: &Value, want: &Type) -> Result<Value, String> {
    budget::steps(2)?;
    match (value, want) {
        (Value::Unknown, _) | (_, Type::Dynamic) => Ok(value.clone()),
        (Value::Null(_), _) => Ok(Value::Null(want.clone())),
        (Value::Number(number), Type::String) => Ok(Value::text(&number.text())),
        (Value::Bool(flag), Type::String) => Ok(Value::text(if *flag { "true" } else { "false" })),
        (Value::String(text), Type::Number) => to_number(text),
        (Value::String(text), Type::Bool) => to_bool(text),
        (_, Type::List(element)) => {
            let (element, items) = all(value.elements().unwrap_or_default(), element_of(value, element))?;
            Ok(Value::list(element, items))
        }
        (_, Type::Set(element)) => {
            let (element, items) = all(value.elements().unwrap_or_default(), element_of(value, element))?;
            Ok(Value::set(element, items))
        }
        (_, Type::Map(element)) => {
            let Some(entries) = value.entries() else { return Err(mismatch(&value.type_of(), want)) };
            budget::room(entries.keys().map(String::len).sum())?;
            let values: Vec<Value> = entries.values().cloned().collect();
            let (element, items) = all(&values, element_of(value, element))?;
            Ok(Value::map(element, entries.keys().cloned().zip(items).inserted()))
        }
        (_, Type::Tuple(wanted)) => {
            let items = value.elements().unwrap_or_default();
            let items: Result<Vec<Value>, String> =
                items.iter().zip(wanted).map(|(item, want)| apply(item, want)).collect();
            Ok(Value::tuple(items?))
        }
        (_, Type::Object(wanted)) => {
            let Some(entries) = value.entries() else { return Err(mismatch(&value.type_of(), want)) };
            let mut items = BTreeMap::new();
            for (name, want) in wanted {
                let item =
                    entries.get(name).ok_or_else(|| format!("attribute {} is required", quote(name)))?;
                items.insert(budget::copy(name), apply(item, want)?);
            }
            Ok(Value::object(items))
        }
        _ => Ok(value.clone()),
    }
}

/// The target element type. For a dynamic target, a collection keeps its own, even if it is empty.
fn element_of<'t>(value: &'t Value, wanted: &'t Type) -> &'t Type {
    match value {
        Value::List(inner) | Value::Set(inner) if *wanted == Type::Dynamic => &inner.element,
        Value::Map(inner) if *wanted == Type::Dynamic => &inner.element,
        _ => wanted,
    }
}

/// Converts all elements to one type, which is inferred if the target is dynamic.
fn all(items: &[Value], element: &Type) -> Result<(Type, Vec<Value>), String> {
    budget::room(items.len() * ELEMENT_BYTES * 3)?;
    let element = match element {
        Type::Dynamic => {
            let types: Vec<Type> = items.iter().map(Value::type_of).collect();
            unify(&types.iter().collect::<Vec<_>>()).unwrap_or(Type::Dynamic)
        }
        known => known.clone(),
    };
    let items: Result<Vec<Value>, String> = items.iter().map(|item| apply(item, &element)).collect();
    Ok((element, items?))
}

fn to_number(text: &str) -> Result<Value, String> {
    Number::parse(text).map(Value::Number).ok_or_else(|| "a number is required".to_owned())
}

fn to_bool(text: &str) -> Result<Value, String> {
    match text {
        "true" | "1" => return Ok(Value::Bool(true)),
        "false" | "0" => return Ok(Value::Bool(false)),
        _ => {}
    }
    let hint = match text {
        _ if text.eq_ignore_ascii_case("true") => "; to convert from string, use lowercase \"true\"",
        _ if text.eq_ignore_ascii_case("false") => "; to convert from string, use lowercase \"false\"",
        _ => "",
    };
    Err(format!("a bool is required{hint}"))
}
