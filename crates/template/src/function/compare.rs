//! Comparison functions for numbers, strings and booleans.

use std::cmp::Ordering;

use super::Kind::Any;
use super::{Function, Outcome, RenderContext, function, variadic};
use crate::format;
use crate::value::Value;

pub(super) const TABLE: &[Function] = &[
    variadic("eq", &[Any], Any, eq),
    function("ne", &[Any, Any], |given, _| Ok(Value::Bool(!equal(&given[0], &given[1])?))),
    function("lt", &[Any, Any], |given, _| order(given, Ordering::is_lt)),
    function("le", &[Any, Any], |given, _| order(given, Ordering::is_le)),
    function("gt", &[Any, Any], |given, _| order(given, Ordering::is_gt)),
    function("ge", &[Any, Any], |given, _| order(given, Ordering::is_ge)),
];

fn eq(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    if given.len() < 2 {
        return Err("missing argument for comparison".to_owned());
    }
    for other in &given[1..] {
        if equal(&given[0], other)? {
            return Ok(Value::Bool(true));
        }
    }
    Ok(Value::Bool(false))
}

fn incompatible(left: &Value, right: &Value) -> String {
    format!("incompatible types for comparison: {} and {}", left.type_name(), right.type_name())
}

fn equal(left: &Value, right: &Value) -> Result<bool, String> {
    for value in [left, right] {
        if matches!(value, Value::List(_) | Value::Map(_)) {
            return Err(format!("non-comparable type {}: {}", format::shown(value)?, value.type_name()));
        }
    }
    if left.is_nothing() || right.is_nothing() {
        return Ok(left.is_nothing() && right.is_nothing());
    }
    match (left, right) {
        (Value::Text(left), Value::Text(right)) => Ok(left == right),
        (Value::Bool(left), Value::Bool(right)) => Ok(left == right),
        (Value::Float(left), Value::Float(right)) => Ok(left == right),
        _ => match (integer(left), integer(right)) {
            (Some(left), Some(right)) => Ok(left == right),
            _ => Err(incompatible(left, right)),
        },
    }
}

fn order(given: &[Value], wanted: fn(Ordering) -> bool) -> Outcome {
    let ordering = match (&given[0], &given[1]) {
        (Value::Text(left), Value::Text(right)) => Some(left.cmp(right)),
        (Value::Float(left), Value::Float(right)) => left.partial_cmp(right),
        (Value::Bool(_), Value::Bool(_)) => return Err("invalid type for comparison".to_owned()),
        (left, right) => match (integer(left), integer(right)) {
            (Some(left), Some(right)) => Some(left.cmp(&right)),
            _ => return Err(incompatible(left, right)),
        },
    };
    Ok(Value::Bool(ordering.is_some_and(wanted)))
}

fn integer(value: &Value) -> Option<i128> {
    match value {
        Value::Int(number) | Value::Int64(number) => Some(i128::from(*number)),
        Value::Uint64(number) => Some(i128::from(*number)),
        _ => None,
    }
}

/// Deep equality, including types.
pub(super) fn deep_equal(left: &Value, right: &Value) -> Result<bool, String> {
    Ok(format::syntax(left)? == format::syntax(right)?)
}
