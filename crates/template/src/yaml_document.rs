//! Reads a YAML file as JSON, with the parser and the budget of `parseYAML`.

use gotext::budget;
use serde_json::Value as Json;

use crate::function::parse::yaml;
use crate::limits;
use crate::value::Value;

/// A text in YAML or JSON, with every scalar as the string that was written. Only the caller knows whether `0017` is a
/// number.
///
/// # Errors
///
/// A syntax error, a repeated key, a second document, or one that is too large or too deep once its aliases are expanded.
pub fn yaml_to_json(text: &str) -> Result<Json, String> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    let (json, account) = budget::within(limits::BUDGET, None, || to_json(&yaml::read_as_written(text)?, 0));
    account.stop.map_or(json, |stop| Err(format!("the document {stop}")))
}

fn to_json(value: &Value, depth: usize) -> Result<Json, String> {
    limits::visit(depth)?;
    budget::bytes(size_of::<Json>())?;
    Ok(match value {
        Value::Text(text) => {
            budget::bytes(text.bytes().len())?;
            Json::from(text.chars())
        }
        Value::List(list) => {
            list.items.iter().map(|item| to_json(item, depth + 1)).collect::<Result<_, _>>()?
        }
        Value::Map(map) => {
            let entry = |(key, value): (String, Value)| Ok((key, to_json(&value, depth + 1)?));
            Json::Object(map.pairs().into_iter().map(entry).collect::<Result<_, String>>()?)
        }
        _ => Json::Null,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn aliases_are_expanded_within_the_budget() {
        let small = yaml_to_json("a: &x [1, \"2\"]\nb: *x").unwrap();
        assert_eq!(small, serde_json::json!({"a": ["1", "2"], "b": ["1", "2"]}));
        let level = |n: usize| format!("k{n}: &a{n} [{}]\n", vec![format!("*a{}", n - 1); 9].join(", "));
        let first = format!("k0: &a0 {}\n", "x".repeat(10_000));
        let large: String = [first].into_iter().chain((1..12).map(level)).collect();
        assert!(yaml_to_json(&large).unwrap_err().starts_with("the document "));
    }
}
