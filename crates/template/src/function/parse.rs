//! Parses strings into booleans, numbers, JSON and YAML.

pub(crate) mod yaml;

pub(super) use yaml::resolve as yaml_word;

use std::collections::BTreeMap;
use std::num::IntErrorKind;

use gotext::budget;

use super::Kind::Text;
use super::{Function, Outcome, RenderContext, function, string};
use crate::value::{MapKind, Value};

pub(super) const TABLE: &[Function] = &[
    function("parseBool", &[Text], parse_bool),
    function("parseInt", &[Text], |given, _| {
        let text = string(given, 0);
        let parsed = if text.is_empty() { Ok(0) } else { text.parse() };
        parsed
            .map(Value::Int64)
            .map_err(|error: std::num::ParseIntError| number("ParseInt", &text, error.kind()))
    }),
    function("parseUint", &[Text], |given, _| {
        let text = string(given, 0);
        let parsed = if text.is_empty() { Ok(0) } else { text.parse() };
        parsed
            .map(Value::Uint64)
            .map_err(|error: std::num::ParseIntError| number("ParseUint", &text, error.kind()))
    }),
    function("parseFloat", &[Text], parse_float),
    function("parseJSON", &[Text], |given, _| match string(given, 0) {
        text if text.is_empty() => Ok(nothing()),
        text => json(&text),
    }),
    function("parseYAML", &[Text], |given, _| match string(given, 0) {
        text if text.is_empty() => Ok(nothing()),
        text => yaml::read(&text).map_err(|problem| format!("yaml: {problem}")),
    }),
];

fn nothing() -> Value {
    Value::map(BTreeMap::new(), MapKind::Any)
}

fn parse_bool(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    gotext::strconv::parse_bool_or(&string(given, 0), false)
        .map(Value::Bool)
        .map_err(|error| format!("parseBool: {error}"))
}

fn number(function: &'static str, text: &str, error: &IntErrorKind) -> String {
    let too_large = matches!(error, IntErrorKind::PosOverflow | IntErrorKind::NegOverflow);
    format!("p{}: {}", &function[1..], gotext::strconv::Error::new(function, text, too_large))
}

fn parse_float(given: &[Value], _: &mut RenderContext<'_>) -> Outcome {
    let text = string(given, 0);
    if text.is_empty() {
        return Ok(Value::Float(0.0));
    }
    match text.parse::<f64>() {
        Ok(size) if size.is_infinite() && text.contains(|letter: char| letter.is_ascii_digit()) => {
            Err(number("ParseFloat", &text, &IntErrorKind::PosOverflow))
        }
        Ok(size) => Ok(Value::Float(size)),
        Err(_) => Err(number("ParseFloat", &text, &IntErrorKind::InvalidDigit)),
    }
}

/// Parses JSON, with Go's error messages.
pub(super) fn json(text: &str) -> Outcome {
    budget::room_to_decode(text)?;
    let error = match serde_json::from_str::<serde_json::Value>(text) {
        Ok(value) => return Ok(Value::from_json(&value)),
        Err(error) => error,
    };
    if error.is_eof() {
        return Err("unexpected end of JSON input".to_owned());
    }
    let line = text.split('\n').nth(error.line().saturating_sub(1)).unwrap_or_default();
    let found = line.get(error.column().saturating_sub(1)..).and_then(|rest| rest.chars().next());
    let letter = found.map_or_else(|| "'\\n'".to_owned(), gotext::quote_letter);
    let looked_for = match error.to_string() {
        told if told.starts_with("key must be a string") => "looking for beginning of object key string",
        told if told.starts_with("expected `:`") => "after object key",
        told if told.starts_with("expected `,` or `}`") => "after object key:value pair",
        told if told.starts_with("expected `,` or `]`") => "after array element",
        told if told.starts_with("trailing characters") => "after top-level value",
        told if told.starts_with("expected value") => "looking for beginning of value",
        told => return Err(told),
    };
    Err(format!("invalid character {letter} {looked_for}"))
}
