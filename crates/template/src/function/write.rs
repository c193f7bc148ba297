//! Serializes values as JSON, YAML and TOML.

mod json;
mod toml;
mod yaml;

pub(super) use json::Form;

use super::Kind::Any;
use super::{Function, Outcome, function};
use crate::value::Value;

pub(super) const TABLE: &[Function] = &[
    function("toJSON", &[Any], |given, _| told("toJSON", json::write(&given[0], Form::new(false, true)))),
    function("toJSONPretty", &[Any], |given, _| {
        told("toJSONPretty", json::write(&given[0], Form::new(true, true)))
    }),
    function("toUnescapedJSON", &[Any], |given, _| {
        told("toUnescapedJSON", json::write(&given[0], Form::new(false, false)))
    }),
    function("toUnescapedJSONPretty", &[Any], |given, _| {
        told("toUnescapedJSONPretty", json::write(&given[0], Form::new(true, false)))
    }),
    function("toYAML", &[Any], |given, _| told("toYAML", yaml::write(&given[0]))),
    function("toTOML", &[Any], |given, _| told("toTOML", toml::write(&given[0]))),
];

fn told(name: &str, outcome: Outcome) -> Outcome {
    outcome.map_err(|problem| format!("{name}: {problem}"))
}

/// A value as JSON.
pub(super) fn to_json(value: &Value, form: Form) -> Outcome {
    json::write(value, form)
}
