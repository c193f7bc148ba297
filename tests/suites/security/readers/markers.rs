//! Puts a marker into every text that a schema has and validation accepts, and finds markers again.

use std::collections::BTreeSet;

use serde_json::{Value, json};

/// A marker is this, and then the number of its field in four digits. It is valid as a name of most things.
const PREFIX: &str = "mqz";

/// How many faults validation finds in an object.
pub(super) type Faults = fn(&Value) -> usize;

#[derive(Clone, Default)]
pub(super) struct Markers {
    /// Paths without indexes and keys, such as `job.TaskGroups.Meta`.
    pub(super) fields: Vec<String>,
}

/// One object while it is filled.
struct Filling<'a> {
    markers: &'a mut Markers,
    document: &'a Value,
    faults: Faults,
    object: Value,
}

impl Markers {
    /// The marker of a field.
    pub(super) fn of(&mut self, field: &str) -> String {
        let number = self.fields.iter().position(|known| known == field).unwrap_or_else(|| {
            self.fields.push(field.to_owned());
            self.fields.len() - 1
        });
        format!("{PREFIX}{number:04}")
    }

    /// The fields whose markers the text has.
    pub(super) fn found_in(&self, text: &str) -> BTreeSet<&str> {
        let numbers = text.split(PREFIX).skip(1).filter_map(|rest| rest.get(..4)?.parse::<usize>().ok());
        numbers.filter_map(|number| self.fields.get(number)).map(String::as_str).collect()
    }

    /// Adds all fields of the named schema that `base` lacks. A `null` in it stays, and a `?` becomes a marker.
    pub(super) fn fill(
        &mut self,
        document: &Value,
        [kind, schema]: [&str; 2],
        base: Value,
        faults: Faults,
    ) -> Value {
        let mut filling = Filling { markers: self, document, faults, object: base };
        filling.walk(&document["components"]["schemas"][schema], "", kind);
        filling.object
    }
}

impl Filling<'_> {
    fn walk(&mut self, schema: &Value, pointer: &str, field: &str) {
        let schema = resolved(self.document, schema);
        match self.object.pointer_mut(pointer) {
            Some(Value::String(text)) if text.contains('?') => {
                *text = text.replace('?', &self.markers.of(field))
            }
            Some(Value::Array(_)) => self.walk(&schema["items"], &format!("{pointer}/0"), field),
            Some(Value::Object(map)) if schema["properties"].is_null() => {
                for key in map.keys().cloned().collect::<Vec<_>>() {
                    self.walk(&schema["additionalProperties"], &format!("{pointer}/{key}"), field);
                }
            }
            Some(Value::Object(_)) => {
                for (name, inner) in schema["properties"].as_object().unwrap() {
                    let (below, field) = (format!("{pointer}/{name}"), format!("{field}.{name}"));
                    if self.object.pointer(&below).is_none() {
                        self.add(inner, pointer, name, &field);
                    }
                    self.walk(inner, &below, &field);
                }
            }
            _ => {}
        }
    }

    /// A block that is invalid with all its texts is tried with none, one and two of them. The walk adds the others.
    fn add(&mut self, schema: &Value, parent: &str, name: &str, field: &str) {
        let Some(whole) = self.example(schema, field, true) else { return };
        let texts = whole.get(0).unwrap_or(&whole).as_object().cloned().unwrap_or_default();
        let pairs = texts
            .keys()
            .flat_map(|one| texts.keys().filter(move |two| one <= *two).map(move |two| vec![one, two]));
        let parts = [Vec::new()].into_iter().chain(pairs).filter(|_| !texts.is_empty()).map(|keys| {
            let block: Value = keys.into_iter().map(|key| (key.clone(), texts[key].clone())).collect();
            if whole.is_array() { json!([block]) } else { block }
        });
        let faults_before = (self.faults)(&self.object);
        for value in [whole.clone()].into_iter().chain(parts) {
            self.object.pointer_mut(parent).unwrap()[name] = value;
            if (self.faults)(&self.object) <= faults_before {
                return;
            }
        }
        self.object.pointer_mut(parent).unwrap().as_object_mut().unwrap().remove(name);
    }

    fn example(&mut self, schema: &Value, field: &str, with_blocks: bool) -> Option<Value> {
        let schema = resolved(self.document, schema);
        match (kind(schema), schema["properties"].as_object()) {
            ("string" | "", _) => Some(json!(self.markers.of(field))),
            ("array", _) => Some(json!([self.example(&schema["items"], field, with_blocks)?])),
            ("object", None) => {
                let value = self.example(&schema["additionalProperties"], field, with_blocks)?;
                Some(json!({ self.markers.of(field): value }))
            }
            ("object", Some(properties)) if with_blocks => {
                let texts = properties.iter().filter_map(|(name, inner)| {
                    Some((name.clone(), self.example(inner, &format!("{field}.{name}"), false)?))
                });
                Some(texts.collect())
            }
            _ => None,
        }
    }
}

/// A schema without its reference and its alternative `null`.
pub(super) fn resolved<'a>(document: &'a Value, schema: &'a Value) -> &'a Value {
    let referred = schema["$ref"].as_str().and_then(|place| document.pointer(&place[1..]));
    referred.or(schema["anyOf"].get(0)).map_or(schema, |inner| resolved(document, inner))
}

/// Empty for a value of any type.
pub(super) fn kind(schema: &Value) -> &str {
    schema["type"].as_str().or(schema["type"][0].as_str()).unwrap_or_default()
}
