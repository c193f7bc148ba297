//! Checks that the committed OpenAPI document describes everything. The contract suite keeps it equal to the served one.

use std::fs;

use serde_json::Value;

use super::files::root;

fn document() -> Value {
    serde_json::from_slice(&fs::read(root().join("docs/reference/openapi.json")).unwrap()).unwrap()
}

fn is_blank(text: &Value) -> bool {
    text.as_str().is_none_or(str::is_empty)
}

#[test]
fn every_operation_has_a_summary_and_its_rights() {
    let document = document();
    let mut lacking = Vec::new();
    for (path, methods) in document["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            let blank = ["summary", "x-rights"].into_iter().filter(|part| is_blank(&operation[part]));
            lacking.extend(blank.map(|part| format!("{method} {path}: {part}")));
        }
    }
    assert!(lacking.is_empty(), "the comments on these rows of the route table lack a part: {lacking:#?}");
}

#[test]
fn every_type_and_field_has_a_description() {
    let document = document();
    let schemas = document["components"]["schemas"].as_object().unwrap();
    assert!(schemas.len() > 200, "only {} schemas were found", schemas.len());
    let mut lacking = Vec::new();
    for (name, schema) in schemas.iter().filter(|(_, schema)| schema["deprecated"] != true) {
        if is_blank(&schema["description"]) {
            lacking.push(name.clone());
        }
        let fields = schema["properties"].as_object().unwrap().iter();
        lacking.extend(
            fields
                .filter(|(_, field)| is_blank(&field["description"]))
                .map(|(key, _)| format!("{name}.{key}")),
        );
    }
    assert!(lacking.is_empty(), "these need a comment where they are defined: {lacking:#?}");
}
