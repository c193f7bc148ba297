//! Templates that exhaust time, memory or stack fail with an error, and malformed ones never panic.

use serde_json::{Value, json};
use template::{Template, render};

mod nothing;
use nothing::Nothing;

const CASES: &str = include_str!("../../../../tests/vectors/template.json");

fn mistake(template: &str) -> String {
    let template = Template::for_task(template, "", "").expect("it is a template");
    let options = template::Options {
        namespace: "default",
        region: "global",
        error_on_missing_key: false,
        denied: &[],
    };
    let rendered = template.render(&Nothing, options);
    rendered.text.expect_err("the template takes too much").to_string()
}

#[test]
fn resource_limits_stop_rendering() {
    for (template, problem) in [
        (
            r#"{{ define "r" }}{{ template "r" }}{{ end }}{{ template "r" }}"#,
            "exceeded maximum template depth",
        ),
        ("{{ range loop 9000000000 }}{{ end }}", "steps"),
        (r#"{{ range loop 9000000000 }}{{ "a" | regexMatch (print . "a") }}{{ end }}"#, "steps"),
        (r#"{{ $a := "aaaaaaaa" }}{{ range loop 40 }}{{ $a = print $a $a }}{{ end }}"#, "longer than 64 MiB"),
        (r#"{{ sprig_repeat 9000000000 "a" }}"#, "longer than 64 MiB"),
        (r#"{{ indent 9000000000 "a" }}"#, "longer than 64 MiB"),
        (r#"{{ sprig_until 9000000000 }}"#, "too long"),
        (
            r#"{{ $l := sprig_list }}{{ range loop 99 }}{{ $l = sprig_list $l $l }}{{ end }}{{ $l }}"#,
            "longer than",
        ),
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
