//! The precheck passes only what an evaluation on the whole subject passes, and gives up on what may take long.

mod generated;

use std::cell::Cell;

use sentinel::{Policy, Subject, precheck};
use serde::Serialize;

use crate::NOW_NS;

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Sample {
    #[serde(rename = "ParentID")]
    parent_id: &'static str,
    payload: String,
}

/// The result of a precheck, and how many conversions it took.
fn prechecked(policies: &[&Policy], it: &impl Serialize) -> (bool, usize) {
    let conversions = Cell::new(0);
    let passed = precheck(policies, NOW_NS, &|subject, is_wanted| {
        conversions.set(conversions.get() + 1);
        if is_wanted("it") { subject.add("it", it) } else { Ok(()) }
    });
    (passed, conversions.get())
}

fn whole(it: &impl Serialize) -> Subject {
    let mut subject = Subject::default();
    subject.add("it", it).unwrap();
    subject
}

fn sample(payload_bytes: usize) -> Sample {
    Sample { parent_id: "a", payload: "x".repeat(payload_bytes) }
}

#[test]
fn only_named_fields_are_converted_until_a_policy_needs_others() {
    for (source, payload_bytes, wanted) in [
        (r#"main = it.parent_id is "a""#, 2 << 20, (true, 1)),
        (r#"name = "parent_id"; main = it[name] is "a" and it is not null"#, 2 << 20, (true, 1)),
        (r#"main = it["pay" + "load"] is "x""#, 1, (true, 2)),
        ("main = length(it) is 2", 1, (true, 2)),
        ("main = it", 1, (false, 2)),
        ("main = it.payload is not empty", 2 << 20, (false, 1)),
    ] {
        assert_eq!(
            prechecked(&[&Policy::parse(source).unwrap()], &sample(payload_bytes)),
            wanted,
            "{source}"
        );
    }
}

#[test]
fn it_gives_up_on_many_steps_deep_calls_and_variables() {
    for source in [
        "main = all range(200) as a { all range(200) as b { true } }",
        "down = func(n) { return n is 0 or down(n - 1) }; main = down(50)",
        r#"import "nomad_var"; main = nomad_var.get("nomad/sentinel") is not defined"#,
    ] {
        let policy = Policy::parse(source).unwrap();
        assert!(!prechecked(&[&policy], &sample(1)).0, "{source}");
        assert_eq!(policy.evaluate(&mut whole(&sample(1)), NOW_NS), Ok(()), "{source}");
    }
}

#[test]
fn all_policies_share_its_budget() {
    let policy = Policy::parse("main = all range(500) as a { true }").unwrap();
    assert!(prechecked(&[&policy], &sample(1)).0);
    assert!(!prechecked(&[&policy; 20], &sample(1)).0);
}

#[test]
fn it_compiles_no_regular_expression() {
    let policy = Policy::parse(r#"main = it.parent_id matches "^a$""#).unwrap();
    let bytes = policy.bytes();
    assert!(!prechecked(&[&policy], &sample(1)).0 && policy.bytes() == bytes);
    assert_eq!(policy.evaluate(&mut whole(&sample(1)), NOW_NS), Ok(()));
    assert!(prechecked(&[&policy], &sample(1)).0);
}
