//! Finds the places at which an input can grow, from its schema or from an example.
//!
//! In samples and examples, `#` stands for the number of an entry, `~` for the next lower one, and `"@"` for a port.

use std::sync::LazyLock;

use serde_json::{Value, json};

/// A test keeps this document equal to the API's types.
static OPENAPI: LazyLock<Value> =
    LazyLock::new(|| parsed(include_str!("../../../docs/reference/openapi.json")));
/// Valid values by type or field, where an empty object or any text is none.
static SAMPLES: LazyLock<Value> = LazyLock::new(|| parsed(include_str!("../inputs/samples.json")));

pub(crate) fn parsed(text: &str) -> Value {
    serde_json::from_str(text).expect("the inputs are JSON")
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Step {
    Field(String),
    /// The first entry of a list or a map.
    Entry,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) enum Kind {
    #[default]
    Text,
    /// The text of a map's key, with the sample of its value.
    Key(Value),
    Count,
    /// A list or a map, with the sample of an entry.
    Collection(Value),
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Site {
    /// Such as `.TaskGroups[].Meta`.
    pub(crate) name: String,
    /// Such as `TaskGroup.Meta`. Sites of one field are mostly read by the same code.
    pub(crate) field: String,
    /// Each step has the value for a place that is still empty.
    pub(crate) path: Vec<(Step, Value)>,
    pub(crate) kind: Kind,
}

impl Site {
    pub(crate) fn is_collection(&self) -> bool {
        matches!(self.kind, Kind::Collection(_))
    }

    /// True if `other` is within an entry of this collection.
    pub(crate) fn holds(&self, other: &Site) -> bool {
        other.name.strip_prefix(&self.name).is_some_and(|rest| rest.starts_with("[]"))
    }

    /// True if `other` is within the block that has this field.
    pub(crate) fn is_above(&self, other: &Site) -> bool {
        other.name.starts_with(self.name.trim_end_matches(|letter| letter != '.'))
    }

    fn below(&self, step: Step, owner: &str, empty: impl FnOnce(&str) -> Value) -> Site {
        let (name, field) = match &step {
            Step::Field(key) => (format!("{}.{key}", self.name), format!("{owner}.{key}")),
            Step::Entry => (format!("{}[]", self.name), format!("{}[]", self.field)),
        };
        let path = self.path.iter().cloned().chain([(step, empty(&field))]).collect();
        Site { name, field, path, kind: Kind::Text }
    }

    /// Adds this site as a collection of entries like `entry`.
    fn collects(self, entry: &Site, is_map: bool, found: &mut Vec<Site>) {
        let (name, field) = (format!("{}(key)", self.name), format!("{}(key)", self.field));
        let Some((_, sample)) = entry.path.last() else { return };
        found.extend(is_map.then(|| Site { name, field, kind: Kind::Key(sample.clone()), ..self.clone() }));
        found.push(Site { kind: Kind::Collection(sample.clone()), ..self });
    }
}

/// Adds the sites at and below `at`, which has this schema of the OpenAPI document.
pub(crate) fn of_schema(schema: &Value, at: Site, found: &mut Vec<Site>) {
    let (owner, schema) = resolved(schema);
    if let Some(fields) = schema["properties"].as_object() {
        for (key, inner) in fields {
            of_schema(inner, at.below(Step::Field(key.clone()), owner, |field| sample(field, inner)), found);
        }
        return;
    }
    match type_of(schema) {
        kind @ ("array" | "object") => {
            let inner = schema.get("items").unwrap_or(&schema["additionalProperties"]);
            let entry = at.below(Step::Entry, owner, |field| sample(field, inner));
            at.collects(&entry, kind == "object", found);
            of_schema(inner, entry, found);
        }
        "string" => found.push(at),
        "integer" if at.name.ends_with(".Count") => found.push(Site { kind: Kind::Count, ..at }),
        _ => {}
    }
}

/// The same for an input without a schema. An object whose first key has a `#` is a map.
pub(crate) fn of_example(example: &Value, at: Site, found: &mut Vec<Site>) {
    let member = example.as_object().and_then(|all| all.iter().next()).filter(|(key, _)| key.contains('#'));
    if let Some(inner) = example.get(0).or(member.map(|(_, inner)| inner)) {
        let entry = at.below(Step::Entry, "", |_| inner.clone());
        at.collects(&entry, member.is_some(), found);
        of_example(inner, entry, found);
    } else if let Some(fields) = example.as_object() {
        for (key, inner) in fields {
            of_example(inner, at.below(Step::Field(key.clone()), &at.name, |_| inner.clone()), found);
        }
    } else {
        found.push(at);
    }
}

/// The name of a schema's type, if it has one, and its definition.
fn resolved(schema: &Value) -> (&str, &Value) {
    match schema["$ref"].as_str().and_then(|path| path.rsplit('/').next()) {
        Some(name) => (name.trim_end_matches("Input"), &OPENAPI["components"]["schemas"][name]),
        None => schema["anyOf"].get(0).map_or(("", schema), resolved),
    }
}

/// Where any value may stand, a text does.
fn type_of(schema: &Value) -> &str {
    schema["type"].as_str().or(schema["type"][0].as_str()).unwrap_or("string")
}

fn sample(field: &str, schema: &Value) -> Value {
    let (name, schema) = resolved(schema);
    SAMPLES.get(field).or(SAMPLES.get(name)).cloned().unwrap_or_else(|| match type_of(schema) {
        "array" => json!([]),
        "object" => json!({}),
        "string" => json!("x#"),
        "integer" => json!(1),
        _ => Value::Null,
    })
}
