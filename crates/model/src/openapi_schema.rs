//! OpenAPI 3.1 schemas, generated from the same definitions as the types. The server also derives the types that
//! filters see from them.

mod object;
mod shared_fields;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Map, Value, json};

use crate::wire::{self, Blob, Free, List, Ns};
pub use object::{Field, Object};

/// The named schemas of one document.
///
/// A response has every field that the encoder does not omit, while a request may omit any. A type used in both
/// therefore gets two schemas.
#[derive(Debug, Default)]
pub struct SchemaRegistry {
    pub schemas: BTreeMap<String, Value>,
    /// What each schema was made from, by the same names.
    pub objects: BTreeMap<String, &'static Object>,
    /// True while bodies of requests are described.
    pub requests: bool,
}

impl SchemaRegistry {
    /// Registers an object, once, and returns a reference to it.
    ///
    /// # Panics
    ///
    /// Another type has the same name. The test that builds the document finds that.
    pub fn object(&mut self, object: &'static Object) -> Value {
        let name = if self.requests { request_name(object.name) } else { object.name.to_owned() };
        // The object is noted before its fields are described, because the type may be recursive.
        match self.objects.insert(name.clone(), object) {
            Some(known) => assert_eq!(known.rust_path, object.rust_path, "two schemas are called {name}"),
            None => {
                let schema = self.describe(object);
                self.schemas.insert(name.clone(), schema);
            }
        }
        reference(&name)
    }

    fn describe(&mut self, object: &Object) -> Value {
        let mut properties = Map::new();
        for field in object.fields {
            let schema = (field.schema)(self);
            // The type says how a value is written, such as the unit of a duration.
            let of_type = schema["description"].as_str().or(schema["anyOf"][0]["description"].as_str());
            let description = match (object.about_field(field.name), of_type) {
                (Some(about), Some(of_type)) => format!("{about} {of_type}"),
                (about, _) => about.unwrap_or_default().to_owned(),
            };
            // In a request `null` stands for "left out".
            let mut schema = if self.requests && !takes_null(&schema) { or_null(&schema) } else { schema };
            schema["description"] = description.into();
            properties.insert(field.name.to_owned(), schema);
        }
        let mut schema =
            json!({ "type": "object", "description": object.about.trim(), "properties": properties });
        let always: Vec<_> =
            object.fields.iter().filter(|field| field.always).map(|field| field.name).collect();
        if !self.requests && !always.is_empty() {
            schema["required"] = always.into();
        }
        schema
    }
}

/// The name of an object's schema in requests: `JobInput` for `Job`. A name that ends in `Request` stays.
pub fn request_name(name: &str) -> String {
    if name.ends_with("Request") { name.to_owned() } else { format!("{name}Input") }
}

/// A reference to the schema of this name.
pub fn reference(name: &str) -> Value {
    json!({ "$ref": format!("#/components/schemas/{name}") })
}

/// A type with a JSON schema.
pub trait Described {
    /// The schema itself, or a reference to its entry in `registry`.
    fn schema(registry: &mut SchemaRegistry) -> Value;
}

fn takes_null(schema: &Value) -> bool {
    let kinds = [&schema["type"], &schema["type"][1], &schema["anyOf"][1]["type"]];
    kinds.into_iter().any(|kind| kind == "null")
        || schema.get("type").is_none() && schema.get("$ref").is_none()
}

/// A schema that allows `null` too.
fn or_null(schema: &Value) -> Value {
    json!({ "anyOf": [schema, { "type": "null" }] })
}

macro_rules! plain {
    ($($ty:ty => $schema:tt),+ $(,)?) => {
        $(impl Described for $ty {
            fn schema(_: &mut SchemaRegistry) -> Value {
                json!($schema)
            }
        })+
    };
}
plain! {
    () => { "type": "null" },
    String => { "type": "string" },
    bool => { "type": "boolean" },
    f64 => { "type": "number" },
    i64 => { "type": "integer", "format": "int64" },
    i32 => { "type": "integer", "format": "int32" },
    u64 => { "type": "integer", "minimum": 0 },
    u32 => { "type": "integer", "minimum": 0 },
    u16 => { "type": "integer", "minimum": 0, "maximum": 65535 },
    u8 => { "type": "integer", "minimum": 0, "maximum": 255 },
    usize => { "type": "integer", "minimum": 0 },
    Blob => { "type": ["string", "null"], "contentEncoding": "base64", "description": "In base64." },
    Free => { "type": ["object", "null"] },
    Value => {},
}

impl<T: Described> Described for Option<T> {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        or_null(&T::schema(registry))
    }
}

impl<T: Described> Described for Vec<T> {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        json!({ "type": "array", "items": T::schema(registry) })
    }
}

impl<T: Described> Described for List<T> {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        json!({ "type": ["array", "null"], "items": T::schema(registry) })
    }
}

impl<T: Described> Described for wire::Map<T> {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        json!({ "type": ["object", "null"], "additionalProperties": T::schema(registry) })
    }
}

impl<K, T: Described> Described for BTreeMap<K, T> {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        json!({ "type": "object", "additionalProperties": T::schema(registry) })
    }
}

impl<T: Described> Described for Arc<T> {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        T::schema(registry)
    }
}

impl<T: Described> Described for Box<T> {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        T::schema(registry)
    }
}

impl Described for Ns {
    fn schema(registry: &mut SchemaRegistry) -> Value {
        match registry.requests {
            true => {
                json!({ "type": ["integer", "string"], "description": "In nanoseconds, or a text such as `30s`." })
            }
            false => json!({
                "type": "integer", "format": "int64", "x-unit": "nanoseconds", "description": "In nanoseconds.",
            }),
        }
    }
}
