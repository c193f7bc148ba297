//! Templates that exhaust time, memory or stack fail with an error, and malformed ones never panic.

use serde_json::{Value, json};
use template::{Template, render};

const CASES: &str = include_str!("../../../../tests/vectors/template.json");

const MEMORY: &str = "the template needs more than the limit of 128 MiB of memory";

/// A source without any data.
struct Nothing;

impl template::Source for Nothing {}

fn rendered(template: &str) -> template::Rendered {
    let template = Template::for_task(template, "", "").expect("it is a template");
    let options = template::Options {
        namespace: "default",
        region: "global",
        error_on_missing_key: false,
        denied: &[],
    };
    template.render(&Nothing, options)
}

fn mistake(template: &str) -> String {
    rendered(template).text.expect_err("the template takes too much").to_string()
}

#[test]
fn resource_limits_stop_rendering() {
    for (template, problem) in [
        (
            r#"{{ define "r" }}{{ template "r" }}{{ end }}{{ template "r" }}"#,
            "exceeded maximum template depth",
        ),
        (
            r#"{{ $a := sprig_repeat 9000000 "a" }}{{ range loop 9000000000 }}{{ if eq $a "" }}{{ end }}{{ end }}"#,
            "the limit of 10000000 steps",
        ),
        (r#"{{ sprig_repeat 60000000 "," | split "," | len }}"#, MEMORY),
        (r#"{{ range loop 99 }}{{ scratch.Set (print .) (sprig_repeat 50000000 "a") }}{{ end }}"#, MEMORY),
        (r#"{{ $a := "aaaaaaaa" }}{{ range loop 40 }}{{ $a = print $a $a }}{{ end }}"#, MEMORY),
        (r#"{{ sprig_repeat 9000000000 "a" }}"#, MEMORY),
        (r#"{{ indent 9000000000 "a" }}"#, MEMORY),
        (r#"{{ sprig_until 9000000000 }}"#, MEMORY),
        (
            r#"{{ $l := sprig_list }}{{ range loop 100000 }}{{ $l = sprig_list $l }}{{ end }}{{ $l }}"#,
            "levels deep",
        ),
        (r#"{{ $d := sprig_dict }}{{ $_ := sprig_set $d "d" (sprig_list $d) }}"#, "cannot hold itself"),
        (r#"{{ printf "%99999999999d" 1 }}{{ fail }}"#, ""),
    ] {
        if problem.is_empty() {
            assert!(Template::for_task(template, "", "").is_err());
            continue;
        }
        let found = mistake(template);
        assert!(found.contains(problem), "{template}: {found}");
    }
}

#[test]
fn a_stopped_render_waits_for_nothing() {
    let rendered = rendered(r#"{{ nomadVar "a" }}{{ sprig_until 9000000000 }}"#);
    assert!(
        rendered.text.is_err() && rendered.missing.is_empty() && rendered.queries.is_empty(),
        "{rendered:?}"
    );
}

#[test]
fn the_syntax_tree_counts() {
    let refused = Template::for_task(&"{{1}}".repeat(1_000_000), "", "").expect_err("the tree is too large");
    assert!(refused.to_string().ends_with(MEMORY), "{refused}");
}

#[test]
fn a_long_precision_is_filled_with_zeros() {
    let text = rendered(r#"{{ printf "%.70000f %.70000e %.70000g" 0.5 0.5 0.5 }}"#).text.expect("it fits");
    let zeros = "0".repeat(69_999);
    assert!(text == format!("0.5{zeros} 5.0{zeros}e-01 0.5").as_bytes());
}

#[test]
fn broken_templates_never_panic() {
    let cases: Vec<Value> = serde_json::from_str(CASES).expect("the recording is JSON");
    let data = json!({"a": [1, "ž", null]});
    let mut tried = 0;
    for case in &cases {
        let whole: Vec<char> = case["template"].as_str().unwrap_or_default().chars().collect();
        for at in 0..whole.len() {
            let cut: String = whole[..at].iter().collect();
            let without: String = whole[..at].iter().chain(&whole[at + 1..]).collect();
            let other: String = whole[..at].iter().chain(&['ž']).chain(&whole[at + 1..]).collect();
            for template in [cut, without, other] {
                tried += 1;
                let _ = render(&template, &data, "");
                if let Ok(template) = Template::for_task(&template, "", "") {
                    let options = template::Options {
                        namespace: "default",
                        region: "global",
                        error_on_missing_key: true,
                        denied: &[],
                    };
                    let _ = template.render(&Nothing, options);
                }
            }
        }
    }
    assert!(tried > 10_000);
}
