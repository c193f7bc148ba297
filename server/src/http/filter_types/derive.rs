//! Derives the Go types that filters see from the schemas of the API types.

use std::collections::BTreeMap;

use api::openapi::Schema;
use filter::Shapes;
use model::openapi_schema::{Described, SchemaRegistry};
use serde_json::Value;

use super::differences::{API_ONLY, RETYPED, STORED_ONLY};

/// The types of lists that can be filtered, under their names in Nomad.
const ROOTS: &[(&str, Schema)] = &[
    ("ACLToken", api::acl::TokenStub::schema),
    ("Allocation", api::allocations::Allocation::schema),
    ("CSIPlugin", api::csi::PluginStub::schema),
    ("CSIVolume", api::csi::VolumeStub::schema),
    ("Deployment", api::deployments::Deployment::schema),
    ("Evaluation", api::evaluations::Evaluation::schema),
    ("HostVolume", model::node::DynamicVolume::schema),
    ("Job", api::job::Job::schema),
    ("Node", api::nodes::Node::schema),
    ("NodePool", api::node_pools::NodePool::schema),
    ("ServiceRegistration", api::services::ServiceRegistration::schema),
    ("TaskGroupHostVolumeClaim", api::volumes::VolumeClaim::schema),
    ("VariableMetadata", api::variables::VariableDecrypted::schema),
];

/// Go types by struct name and field name.
pub type FieldTypes = BTreeMap<(String, String), String>;

/// The API types reachable from [`ROOTS`], adjusted to match Nomad's stored types.
pub(super) fn shapes() -> Shapes {
    let mut types = api_types();
    for (name, fields) in API_ONLY {
        types.retain(|(owner, field), _| owner != name || !fields.contains(&field.as_str()));
    }
    for (name, fields, go_type) in RETYPED.iter().chain(STORED_ONLY) {
        types.extend(fields.iter().map(|field| (key(name, field), (*go_type).to_owned())));
    }
    let mut shapes = Shapes::default();
    for ((name, field), go_type) in &types {
        shapes.define(name, &[(field, go_type)]).expect("field types are valid Go types");
    }
    shapes
}

pub fn api_types() -> FieldTypes {
    let mut registry = SchemaRegistry::default();
    let roots: Vec<_> = ROOTS.iter().map(|(name, schema)| (*name, schema(&mut registry))).collect();
    let mut types = FieldTypes::new();
    for (name, schema) in &registry.schemas {
        for (field, schema) in schema["properties"].as_object().into_iter().flatten() {
            let go_type = match go_type(schema, &roots) {
                // Nomad stores timestamps in nanoseconds as `int64`.
                integer if integer == "int" && field.ends_with("Time") => "int64".to_owned(),
                other => other,
            };
            types.insert(key(struct_name(name, &roots), field), go_type);
        }
    }
    types
}

/// Follows Nomad's conventions: an optional struct and a struct in a list or map are pointers, and an optional
/// scalar is stored with its default filled in.
fn go_type(schema: &Value, roots: &[(&str, Value)]) -> String {
    let nested = |inner: &Value| {
        let pointer = if referenced(inner).is_some() { "*" } else { "" };
        format!("{pointer}{}", go_type(inner, roots))
    };
    if let Some(name) = referenced(schema) {
        return struct_name(name, roots).to_owned();
    }
    if let Some(optional) = schema["anyOf"].get(0) {
        return nested(optional);
    }
    let scalar = match schema["type"].get(0).unwrap_or(&schema["type"]).as_str().unwrap_or_default() {
        "array" => return format!("[]{}", nested(&schema["items"])),
        "object" => return format!("map[string]{}", nested(&schema["additionalProperties"])),
        "boolean" => "bool",
        "string" if schema["contentEncoding"] == "base64" => "[]uint8",
        "string" => "string",
        "number" => "float64",
        "integer" if schema["x-unit"] == "nanoseconds" => "time.Duration",
        "integer" if schema["maximum"] == u16::MAX => "uint16",
        "integer" if schema["minimum"] == 0 => "uint64",
        "integer" => "int",
        _ => "any",
    };
    scalar.to_owned()
}

/// A root keeps its name in Nomad; any other struct is named like its schema.
fn struct_name<'a>(schema_name: &'a str, roots: &[(&'a str, Value)]) -> &'a str {
    let root = roots.iter().find(|(_, reference)| referenced(reference) == Some(schema_name));
    root.map_or(schema_name, |(name, _)| name)
}

fn referenced(schema: &Value) -> Option<&str> {
    schema["$ref"].as_str()?.rsplit('/').next()
}

pub fn key(name: &str, field: &str) -> (String, String) {
    (name.to_owned(), field.to_owned())
}
