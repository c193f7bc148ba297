//! `-t` on the command line: Go's own functions over the JSON of the API.

use serde_json::json;
use template::render;

#[test]
fn command_line_templates_render() {
    let jobs = json!([
        {"ID": "a", "Status": "running", "Priority": 50, "Meta": {"k": "v"}, "Tags": ["x", "y"], "None": null},
        {"ID": "b", "Status": "dead", "Priority": 70, "Meta": {}, "Tags": [], "None": null},
    ]);
    for (template, text) in [
        ("{{range .}}{{.ID}} {{end}}", "a b "),
        ("{{len .}}", "2"),
        ("{{(index . 1).ID}}: {{len (index . 0).Tags}}", "b: 2"),
        ("{{range .}}{{if eq .Status \"running\"}}{{.ID}}{{else}}-{{end}}{{end}}", "a-"),
        ("{{range $i, $j := .}}{{$i}}={{$j.Priority}};{{end}}", "0=50;1=70;"),
        ("{{with index . 0}}{{.Meta.k}}{{.Tags}}{{.None}}{{.Meta}}{{end}}", "v[x y]<nil>map[k:v]"),
        ("{{range .}}{{if and (gt .Priority 60) (not .Tags)}}{{.ID}}{{end}}{{end}}", "b"),
        ("{{range .}}\n  {{- .ID -}}  \n{{end}}", "ab"),
        ("{{/* nothing */}}{{printf \"%s has %d\" (index . 0).ID 3 | printf \"%q\"}}", "\"a has 3\""),
        ("{{$n := 0}}{{range .}}{{$n = .Priority}}{{end}}{{$n}}", "70"),
        ("{{range (index . 1).Tags}}x{{else}}none{{end}}", "none"),
        ("{{if false}}a{{else if true}}b{{end}}{{`raw`}}{{.|len}}", "braw2"),
    ] {
        assert_eq!(render(template, &jobs, "").as_deref(), Ok(text), "{template}");
    }
}

#[test]
fn errors_are_reported() {
    let data = json!([{"ID": "a"}]);
    for (template, text) in [
        ("{{", "template: :1: unclosed action"),
        ("{{range .}}", "template: :1: unexpected EOF"),
        ("{{end}}", "template: :1: unexpected {{end}}"),
        ("{{nosuch .}}", "template: :1: function \"nosuch\" not defined"),
        ("a\n{{\"x}}", "template: :2: unterminated quoted string"),
        (
            "{{range .}}{{.Nosuch}}{{end}}",
            "template: :1:13: executing \"\" at <.Nosuch>: can't evaluate field Nosuch",
        ),
        ("\n{{.ID}}", "template: :2:2: executing \"\" at <.ID>: can't evaluate field ID in a list"),
        (
            "{{index . 7}}",
            "template: :1:2: executing \"\" at <index . 7>: error calling index: index out of range: 7",
        ),
    ] {
        assert_eq!(render(template, &data, "").unwrap_err().to_string(), text, "{template}");
    }
    for (template, of) in [("{{.X}}", "[]*api.Job"), ("{{range .}}{{.X}}{{end}}", "*api.Job")] {
        let text = render(template, &data, "[]*api.Job").unwrap_err().to_string();
        assert!(text.ends_with(&format!("can't evaluate field X in type {of}")), "{text}");
    }
    let deep = format!("{{{{{}.{}}}}}", "(".repeat(1_000), ")".repeat(1_000));
    assert!(render(&deep, &data, "").is_err());
    let deep = "{{if .}}".repeat(1_000);
    assert!(render(&deep, &data, "").is_err());
}
