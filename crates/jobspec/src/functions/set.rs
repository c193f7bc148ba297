//! Sets.

use gotext::budget;

use super::{CallResult, Failure, list_like};
use crate::options::Options;
use crate::value::Value;
use crate::value::convert::convert;
use crate::value::equal::equal;
use crate::value::size::ELEMENT_BYTES;
use crate::value::types::Type;
use crate::value::unify::unify;

fn element_type(value: &Value) -> Type {
    match value {
        Value::Set(inner) | Value::List(inner) => inner.element.clone(),
        _ => Type::Dynamic,
    }
}

/// Converts all sets to a common element type.
fn unify_sets(values: &[Value]) -> Result<(Type, Vec<Vec<Value>>), Failure> {
    let types: Vec<Type> = values.iter().map(element_type).collect();
    let common = unify(&types.iter().collect::<Vec<_>>())
        .ok_or_else(|| Failure::Call("given sets must all have compatible element types".to_owned()))?;
    let mut sets = Vec::new();
    for value in values {
        let converted = convert(value, &Type::Set(Box::new(common.clone())))?;
        sets.push(converted.elements().unwrap_or_default().to_vec());
    }
    Ok((common, sets))
}

pub(super) fn setunion(values: &[Value], _: &Options<'_>) -> CallResult {
    let (element, sets) = unify_sets(values)?;
    Ok(Value::set(element, sets.into_iter().flatten().collect()))
}

pub(super) fn setintersection(values: &[Value], _: &Options<'_>) -> CallResult {
    let (element, sets) = unify_sets(values)?;
    let mut sets = sets.into_iter();
    let mut common = sets.next().unwrap_or_default();
    for set in sets {
        common.retain(|item| {
            let steps = item.size().steps().saturating_mul(set.len());
            budget::steps(steps).is_ok() && set.iter().any(|other| equal(item, other))
        });
    }
    Ok(Value::set(element, common))
}

pub(super) fn setproduct(values: &[Value], _: &Options<'_>) -> CallResult {
    if values.len() < 2 {
        return Err(Failure::Call("at least two arguments are required".to_owned()));
    }
    if let Some(at) = values.iter().position(|value| !list_like(value)) {
        return Err(Failure::Argument(at, "a set or a list is required".to_owned()));
    }
    let mut alike = Vec::new();
    for (index, value) in values.iter().enumerate() {
        // Mixed elements become one type, the way a set would have them.
        let one = convert(value, &Type::List(Box::new(Type::Dynamic)));
        let why = "all elements must be of the same type";
        alike.push(one.map_err(|_| Failure::Argument(index, why.to_owned()))?);
    }
    let mut rows: Vec<Vec<Value>> = vec![Vec::new()];
    for value in &alike {
        let items = value.elements().unwrap_or_default();
        let width = rows.first().map_or(0, Vec::len) + 2;
        budget::bytes(rows.len().saturating_mul(items.len()).saturating_mul(width * ELEMENT_BYTES * 2))?;
        let extend = |row: &Vec<Value>| {
            let row = row.clone();
            items.iter().map(move |item| row.iter().cloned().chain([item.clone()]).collect::<Vec<Value>>())
        };
        rows = rows.iter().flat_map(extend).collect();
    }
    let tuples: Vec<Value> = rows.into_iter().map(Value::tuple).collect();
    let element = Type::Tuple(alike.iter().map(element_type).collect());
    match values.iter().any(|value| matches!(value, Value::Set(_))) {
        true => Ok(Value::set(element, tuples)),
        false => Ok(Value::list(element, tuples)),
    }
}
