//! The autoscaler's decisions: the model-labelled vectors, what they leave out, and the events on a real state.

mod decisions;
mod events;

use controllers::autoscale::{Policy, Readings};
use model::job::ScalingPolicy;
use serde_json::{Value, json};

const SECOND: i64 = 1_000_000_000;

/// A stored policy with the limits 1 and 10.
fn stored(content: &Value) -> ScalingPolicy {
    serde_json::from_value(json!({ "Min": 1, "Max": 10, "Policy": content })).unwrap()
}

/// The same value as a job file gives it: each block a list, and each number a string.
fn as_lists(value: &Value) -> Value {
    match value {
        Value::Object(keys) => {
            json!([keys.iter().map(|(key, value)| (key, as_lists(value))).collect::<Value>()])
        }
        Value::Number(number) => number.to_string().into(),
        other => other.clone(),
    }
}

#[test]
fn the_vectors_match() {
    let vectors: Value = serde_json::from_str(include_str!("autoscale/vectors.json")).unwrap();
    let cases = vectors["cases"].as_array().unwrap();
    assert_eq!(cases.len(), 30);
    for case in cases {
        let given = &case["policy"];
        let content = json!({ "check": given["checks"], "on_check_error": given["on_check_error"] });
        let points = |points: &Value| Ok(serde_json::from_value(points.clone()).unwrap());
        let metrics = case["metrics"].as_object().unwrap().iter();
        let readings: Readings = metrics.map(|(name, series)| (name.clone(), points(series))).collect();
        let current = case["current"].as_i64().unwrap();
        for content in [as_lists(&content)[0].clone(), content] {
            let stored =
                ScalingPolicy { min: given["min"].as_i64(), max: given["max"].as_i64(), ..stored(&content) };
            let advice = Policy::read(&stored).unwrap().decide(current, current, 0, &readings);
            let expected = case.get("better").unwrap_or(&case["expected"]);
            assert_eq!(Some(advice.count), expected.as_i64(), "{}: {advice:?}", case["name"]);
        }
    }
}
