//! Defaults, conversions, types and choices.

use std::collections::BTreeMap;

use crate::format;
use crate::function::Kind::{Any, Bool, Text};
use crate::function::compare::deep_equal;
use crate::function::parse::json;
use crate::function::write::{Form, to_json};
use crate::function::{Function, Outcome, function, string, variadic};
use crate::value::{MapKind, Value};

const JSON: Form = Form::new(false, true);
const PRETTY: Form = Form::new(true, true);
const RAW: Form = Form::new(false, false);

pub(super) const TABLE: &[Function] = &[
    variadic("sprig_default", &[Any], Any, |given, _| {
        Ok(given[1..].first().filter(|value| value.truth()).unwrap_or(&given[0]).clone())
    }),
    function("sprig_empty", &[Any], |given, _| Ok(Value::Bool(!given[0].truth()))),
    variadic("sprig_coalesce", &[], Any, |given, _| {
        Ok(given.iter().find(|value| value.truth()).cloned().unwrap_or(Value::Nil))
    }),
    variadic("sprig_all", &[], Any, |given, _| Ok(Value::Bool(given.iter().all(Value::truth)))),
    variadic("sprig_any", &[], Any, |given, _| Ok(Value::Bool(given.iter().any(Value::truth)))),
    function(
        "sprig_ternary",
        &[Any, Any, Bool],
        |given, _| Ok(given[usize::from(!given[2].truth())].clone()),
    ),
    function("sprig_fail", &[Text], |given, _| Err(string(given, 0))),
    function("sprig_toString", &[Any], |given, _| format::shown(&given[0]).map(Value::text)),
    function("sprig_int", &[Any], |given, _| Ok(Value::Int(integer(&given[0])))),
    function("sprig_int64", &[Any], |given, _| Ok(Value::Int64(integer(&given[0])))),
    function("sprig_atoi", &[Text], |given, _| Ok(Value::Int(string(given, 0).parse().unwrap_or(0)))),
    function("sprig_float64", &[Any], |given, _| Ok(Value::Float(real(&given[0])))),
    function("sprig_toDecimal", &[Any], |given, _| {
        Ok(Value::Int64(i64::from_str_radix(&format::shown(&given[0])?, 8).unwrap_or(0)))
    }),
    function("sprig_typeOf", &[Any], |given, _| Ok(Value::text(given[0].type_name()))),
    function("sprig_typeIs", &[Text, Any], |given, _| {
        Ok(Value::Bool(given[1].type_name() == string(given, 0)))
    }),
    function("sprig_typeIsLike", &[Text, Any], |given, _| {
        let name = given[1].type_name();
        Ok(Value::Bool(name.trim_start_matches('*') == string(given, 0) || name == string(given, 0)))
    }),
    function("sprig_kindOf", &[Any], |given, _| Ok(Value::text(kind(&given[0])))),
    function("sprig_kindIs", &[Text, Any], |given, _| Ok(Value::Bool(kind(&given[1]) == string(given, 0)))),
    function("sprig_deepEqual", &[Any, Any], |given, _| deep_equal(&given[0], &given[1]).map(Value::Bool)),
    function("sprig_deepCopy", &[Any], |given, _| copy(&given[0])),
    function("sprig_mustDeepCopy", &[Any], |given, _| copy(&given[0])),
    function("sprig_toJson", &[Any], |given, _| {
        Ok(to_json(&given[0], JSON).unwrap_or_else(|_| Value::text("")))
    }),
    function("sprig_toPrettyJson", &[Any], |given, _| {
        Ok(to_json(&given[0], PRETTY).unwrap_or_else(|_| Value::text("")))
    }),
    function("sprig_toRawJson", &[Any], |given, _| to_json(&given[0], RAW)),
    function("sprig_mustToJson", &[Any], |given, _| to_json(&given[0], JSON)),
    function("sprig_mustToPrettyJson", &[Any], |given, _| to_json(&given[0], PRETTY)),
    function("sprig_mustToRawJson", &[Any], |given, _| to_json(&given[0], RAW)),
    function("sprig_fromJson", &[Text], |given, _| Ok(json(&string(given, 0)).unwrap_or(Value::Nil))),
    function("sprig_mustFromJson", &[Text], |given, _| json(&string(given, 0))),
    function("sprig_toDate", &[Text, Text], |given, _| date(&string(given, 0), &string(given, 1))),
    function("sprig_mustToDate", &[Text, Text], |given, _| date(&string(given, 0), &string(given, 1))),
    function("sprig_duration", &[Any], |given, _| Ok(Value::text(duration(integer(&given[0]))))),
];

/// Converts a value to an integer, leniently.
pub(super) fn integer(value: &Value) -> i64 {
    match value {
        #[expect(clippy::cast_possible_truncation, reason = "the fraction is meant to go")]
        Value::Float(size) => *size as i64,
        Value::Bool(truth) => i64::from(*truth),
        value => value.as_whole().unwrap_or_else(|| {
            let text = value.as_text().map(|text| text.chars().into_owned()).unwrap_or_default();
            match text.strip_prefix("0x") {
                Some(digits) => i64::from_str_radix(digits, 16).unwrap_or(0),
                None if text.len() > 1 && text.starts_with('0') => i64::from_str_radix(&text, 8).unwrap_or(0),
                None => text.parse().unwrap_or(0),
            }
        }),
    }
}

pub(super) fn real(value: &Value) -> f64 {
    let written = || value.as_text().and_then(|text| text.chars().parse().ok());
    crate::function::math::real(value).or_else(written).unwrap_or(0.0)
}

fn kind(value: &Value) -> String {
    match value {
        Value::List(_) => "slice".to_owned(),
        Value::Map(_) => "map".to_owned(),
        Value::Record(record) if record.of.starts_with('*') => "ptr".to_owned(),
        Value::Record(_) => "struct".to_owned(),
        Value::Missing | Value::Nil | Value::Null => "invalid".to_owned(),
        value => value.type_name(),
    }
}

/// A deep copy.
fn copy(value: &Value) -> Outcome {
    match value {
        Value::Map(_) => {
            let nothing = Value::map(BTreeMap::new(), MapKind::Any);
            crate::function::collection::merged(&nothing, value, true, 0)
        }
        value => Ok(value.clone()),
    }
}

fn date(example: &str, text: &str) -> Outcome {
    let time = crate::function::time::read(text, example).ok_or_else(|| {
        format!("parsing time {} as {}: cannot parse", gotext::quote(text), gotext::quote(example))
    })?;
    Ok(Value::text(crate::function::time::written(time, "2006-01-02 15:04:05 -0700 MST")))
}

/// Seconds as Go writes a duration.
fn duration(seconds: i64) -> String {
    let size = seconds.unsigned_abs();
    let (hours, minutes, rest) = (size / 3600, size / 60 % 60, size % 60);
    let sign = if seconds < 0 { "-" } else { "" };
    match (hours, minutes) {
        (0, 0) => format!("{sign}{rest}s"),
        (0, _) => format!("{sign}{minutes}m{rest}s"),
        _ => format!("{sign}{hours}h{minutes}m{rest}s"),
    }
}
