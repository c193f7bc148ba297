//! Decisions that the vectors do not cover.

use controllers::autoscale::{Policy, Query, Readings, Usage};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::{SECOND, stored};

const HOUR: i64 = 3_600 * SECOND;

fn policy(content: &Value) -> Policy {
    Policy::read(&stored(content)).unwrap()
}

fn reading(point: f64) -> Readings {
    [("a".to_owned(), Ok(vec![point]))].into()
}

fn target(value: i64) -> Value {
    json!({ "query": "avg_cpu", "group": "g", "strategy": { "target-value": { "target": value } } })
}

#[test]
fn messages_are_those_of_nomad_autoscaler() {
    let policy = policy(&json!({ "check": { "a": target(50) } }));
    for (count, point, message) in [
        (2, 80.0, "scaling up because factor is 1.600000"),
        (4, 25.0, "scaling down because factor is 0.500000"),
        (4, 500.0, "capped count from 40 to 10 to stay within limits"),
        (10, 500.0, "not scaling up: the count is at the policy's maximum of 10"),
        (1, 0.0, ""),
        (4, f64::NAN, "not scaling: check \"a\" failed: the query gave a value that is not a finite number"),
    ] {
        assert_eq!(policy.decide(count, count, 0, &reading(point)).message, message);
    }
}

#[test]
fn a_call_for_more_does_not_lower_a_count_that_is_still_starting() {
    let policy = policy(&json!({ "check": { "a": target(50) } }));
    let counts = [75.0, 50.0, 200.0].map(|point| policy.decide(2, 6, 0, &reading(point)).count);
    assert_eq!(counts, [6, 6, 8]);
    assert_eq!(policy.decide(0, 6, 0, &reading(0.0)).count, 6);
}

#[test]
fn schedules_include_their_start_and_exclude_their_end() {
    for schedule in [
        json!({ "start": "0 9 * * *", "end": "0 17 * * *" }),
        json!({ "start": "0 9 * * *", "duration": "8h" }),
    ] {
        let check = json!({ "strategy": { "fixed-value": { "value": 5 } } });
        let mut confined = check.clone();
        confined["schedule"] = json!([schedule]);
        for content in
            [json!({ "check": { "a": confined } }), json!({ "check": { "a": check }, "schedule": schedule })]
        {
            let count_at = |ns| policy(&content).decide(2, 2, 240 * HOUR + ns, &Readings::new()).count;
            assert_eq!(
                [9 * HOUR - 1, 9 * HOUR, 17 * HOUR - 1, 17 * HOUR].map(count_at),
                [2, 5, 5, 2],
                "{content}"
            );
        }
    }
}

#[test]
fn mistakes_are_named() {
    for (key, value, error) in [
        ("cooldown", json!("soon"), "cooldown must be a duration such as \"30s\""),
        ("on_check_error", json!("retry"), "on_check_error must be \"ignore\" or \"fail\""),
        ("target", json!([{ "aws-asg": [{}] }]), "there is no target \"aws-asg\""),
        ("check", json!([{ "a": [{}] }, { "a": [{}] }]), "two checks have the name \"a\""),
    ] {
        let mut content = json!({ "check": { "a": target(50) } });
        content[key] = value;
        assert_eq!(Policy::read(&stored(&content)).unwrap_err().to_string(), error);
    }
    let check = json!({ "source": "datadog", "query": "x", "strategy": { "pass-through": {} } });
    let advice = policy(&json!({ "check": { "a": check } })).decide(2, 2, 0, &Readings::new());
    assert_eq!(advice.message, "not scaling: check \"a\" failed: there is no source \"datadog\"");
}

#[test]
fn usage_is_summed_up_as_the_query_says() {
    let usage = |share: f64| Usage {
        cpu_percent: share,
        cpu_mhz: share * 20.0,
        memory_bytes: ((share as u64) << 20) + 1,
        reserved_mhz: 500,
        reserved_mib: 200,
    };
    for (query, value) in [
        ("avg_cpu", 20.0),
        ("max_cpu-allocated", 120.0),
        ("min_memory", 10_485_761.0),
        ("taskgroup_sum_memory-allocated/g/a/b@default", 20.0),
    ] {
        let policy =
            policy(&json!({ "check": { "a": { "query": query, "strategy": { "pass-through": {} } } } }));
        let Some((_, Query::Usage(query))) = policy.queries(0).next() else { panic!("{query}") };
        assert_eq!((query.value(&[usage(10.0), usage(30.0)]), query.value(&[])), (Some(value), None));
    }
}

proptest! {
    #[test]
    fn a_missing_metric_never_lowers_the_count(running in 0..15_i64, count in 0..15_i64, point: f64, fails: bool) {
        let on_error = if fails { "fail" } else { "ignore" };
        let policy = policy(&json!({ "check": { "a": target(50), "b": target(50) }, "on_check_error": on_error }));
        let advice = policy.decide(running, count, 0, &reading(point));
        prop_assert!(advice.error && (count.max(1)..=count.max(10)).contains(&advice.count), "{advice:?}");
    }
}
