//! Writes the page of the API's types from the schemas of the OpenAPI document.

use std::collections::BTreeMap;

use serde_json::Value;

use super::layout::{table, text};

/// One section for each type. A type's schema for requests counts only if it has none for responses.
pub(super) fn page(document: &Value) -> String {
    let mut types = BTreeMap::new();
    for (name, schema) in document["components"]["schemas"].as_object().unwrap() {
        if schema["deprecated"] != true {
            // The name without the suffix sorts first.
            types.entry(title(name)).or_insert(schema);
        }
    }
    let section = |(name, schema): (&str, &Value)| {
        let fields = table(["field", "type", "meaning"], fields(schema, ""));
        format!("\n## {name}\n\n{}\n{fields}", text(&schema["description"]))
    };
    types.into_iter().map(section).collect()
}

/// The rows of an object's table. `page` is where the links to types lead.
pub(super) fn fields<'a>(schema: &'a Value, page: &'a str) -> impl Iterator<Item = [String; 3]> + 'a {
    let fields = schema["properties"].as_object().into_iter().flatten();
    fields.map(move |(name, field)| [format!("`{name}`"), in_words(field, page), text(&field["description"])])
}

/// A schema's type, such as "list of [Task](#task)". It does not mention null.
pub(super) fn in_words(schema: &Value, page: &str) -> String {
    if let Some(reference) = schema["$ref"].as_str() {
        let name = title(reference.rsplit('/').next().unwrap());
        return format!("[{name}]({page}#{})", name.to_lowercase());
    }
    let mut kinds: Vec<String> =
        match (&schema["type"], schema["anyOf"].as_array().or(schema["oneOf"].as_array())) {
            (_, Some(any)) => any.iter().map(|one| in_words(one, page)).collect(),
            (Value::Array(kinds), _) => {
                kinds.iter().map(|kind| kind_in_words(&text(kind), schema, page)).collect()
            }
            (kind, _) => vec![kind_in_words(&text(kind), schema, page)],
        };
    kinds.retain(|kind| kind != "null");
    kinds.dedup();
    if kinds.is_empty() { "null".to_owned() } else { kinds.join(" or ") }
}

fn kind_in_words(kind: &str, schema: &Value, page: &str) -> String {
    match (kind, schema.get("additionalProperties")) {
        ("array", _) if schema["items"]["type"] == "null" => "empty list".to_owned(),
        ("array", _) => format!("list of {}", in_words(&schema["items"], page)),
        ("object", Some(values)) => format!("map of {}", in_words(values, page)),
        ("", _) => "any JSON".to_owned(),
        _ => kind.to_owned(),
    }
}

fn title(name: &str) -> &str {
    name.strip_suffix("Input").unwrap_or(name)
}
