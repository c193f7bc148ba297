//! The answers that the reference shows under its examples.
//!
//! Ids and times differ in every run, so the pages show the abridged answers that `answers.json` keeps from an earlier
//! one. Such an answer stays while its status is right and the document has all its fields. To have one recorded
//! again, delete its entry.

use std::fs;

use regex::Regex;
use serde_json::{Map, Value, json};

use super::examples::Example;
use super::{keep, layout, repository};

const FILE: &str = "tests/suites/contract/reference/answers.json";
const LINES_MAX: usize = 30;
const CHARACTERS_MAX: usize = 90;
const FIELDS_MAX: usize = 24;

/// Gives each example its answer: the kept one, or else that of this run.
pub(super) fn settle(document: &Value, examples: &mut [Example]) {
    let kept: Value = serde_json::from_slice(&fs::read(repository(FILE)).unwrap()).unwrap();
    let mut current = Map::new();
    let machine = Machine::new();
    for example in examples {
        let (method, path) = example.operation.split_once(' ').unwrap();
        let status = example.exchange.status;
        let response = &document["paths"][path][method]["responses"][status.to_string()];
        let schema = &response["content"]["application/json"]["schema"];
        let old = &kept[&example.operation];
        let holds = old["command"] == example.command && old["status"] == status;
        example.answer = match holds && has_fields(document, schema, &old["answer"]) {
            true => old["answer"].clone(),
            false => abridged(example, &machine),
        };
        let entry = json!({ "command": example.command, "status": status, "answer": example.answer });
        assert!(current.insert(example.operation.clone(), entry).is_none(), "{path} has two examples");
    }
    let lines: Vec<_> = current.iter().map(|(name, entry)| format!("{}: {entry}", json!(name))).collect();
    keep(FILE, &format!("{{\n{}\n}}\n", lines.join(",\n")));
}

/// True if the schema has every field of the value.
fn has_fields(document: &Value, schema: &Value, value: &Value) -> bool {
    if let Some(reference) = schema["$ref"].as_str() {
        return has_fields(document, document.pointer(&reference[1..]).unwrap(), value);
    }
    if let Some(any) = schema["anyOf"].as_array().or(schema["oneOf"].as_array()) {
        return any.iter().any(|one| has_fields(document, one, value));
    }
    match value {
        Value::Array(_) | Value::Object(_) if schema["type"] == "null" => false,
        Value::Array(items) => items.iter().all(|item| has_fields(document, &schema["items"], item)),
        Value::Object(fields) => fields.iter().all(|(name, field)| match schema.get("properties") {
            Some(known) => known.get(name).is_some_and(|property| has_fields(document, property, field)),
            None => has_fields(document, &schema["additionalProperties"], field),
        }),
        _ => true,
    }
}

/// The first value or line of the answer, cut until it is short. Null if the example prints nothing worth showing.
fn abridged(example: &Example, machine: &Machine) -> Value {
    let text = machine.hide(&String::from_utf8_lossy(&example.exchange.body));
    if text.is_empty() || example.command.contains(" -o ") {
        return Value::Null;
    }
    if example.exchange.content_type != "application/json" {
        return cut(&text.lines().next().into(), 0).unwrap_or_default();
    }
    let mut values = serde_json::Deserializer::from_str(&text).into_iter::<Value>().map_while(Result::ok);
    // A stream may begin with a heartbeat.
    let whole = values.find(|value| *value != json!({})).unwrap_or(json!({}));
    let mut tries = (1..8).rev().filter_map(|depth| cut(&whole, depth));
    tries.find(|short| layout::json(short, 100).lines().count() <= LINES_MAX).unwrap_or(whole)
}

/// Leaves out empty fields, further items of lists, and objects below `depth`.
fn cut(value: &Value, depth: usize) -> Option<Value> {
    Some(match value {
        Value::Null => return None,
        Value::String(text) if text.is_empty() => return None,
        Value::String(text) if text.chars().count() > CHARACTERS_MAX => {
            text.chars().take(CHARACTERS_MAX).chain(['…']).collect::<String>().into()
        }
        Value::Array(items) => {
            let most = if items.iter().any(Value::is_object) { 1 } else { 6 };
            let items: Vec<_> = items.iter().take(most).filter_map(|item| cut(item, depth)).collect();
            (!items.is_empty()).then_some(items)?.into()
        }
        Value::Object(fields) => {
            let inner = depth.checked_sub(1)?;
            // In a large object, zeros would crowd out the fields that tell something.
            let zero = |field: &Value| *field == json!(false) || *field == json!(0);
            let telling = fields.iter().filter(|(name, field)| {
                !zero(field) || fields.len() < 8 && !["KnownLeader", "LastContact"].contains(&name.as_str())
            });
            let short = telling.filter_map(|(name, field)| Some((name.clone(), cut(field, inner)?)));
            let fields: Map<_, _> = short.take(FIELDS_MAX).collect();
            (!fields.is_empty()).then_some(fields)?.into()
        }
        plain => plain.clone(),
    })
}

/// What the answers tell about the machine that runs the test.
struct Machine {
    name: Regex,
    directory: Regex,
}

impl Machine {
    fn new() -> Self {
        let name = fs::read_to_string("/proc/sys/kernel/hostname").unwrap();
        Machine {
            name: Regex::new(&format!(r"\b{}\b", regex::escape(name.trim()))).unwrap(),
            directory: Regex::new(r#"/[^" ]*drover-contract-\w+(/data)?"#).unwrap(),
        }
    }

    fn hide(&self, text: &str) -> String {
        self.directory.replace_all(&self.name.replace_all(text, "node1"), "/var/lib/drover").into_owned()
    }
}
