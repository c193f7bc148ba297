//! Builds the OpenAPI 3.1 document from the server's route table and the types of this crate.

mod free;
mod operation;
mod parameters;

use std::collections::BTreeMap;

use model::openapi_schema::SchemaRegistry;
use serde_json::{Map, Value, json};

pub use free::{FREE, free_form};
pub use operation::{Content, Operation, Schema, no_query, query};
pub use parameters::known_parameters;

/// Error statuses that any request may get, with a plain-text body.
const COMMON_ERRORS: &[(u16, &str)] = &[
    (400, "invalid request"),
    (403, "permission denied"),
    (404, "resource not found"),
    (413, "request body too large"),
    (429, "too many pending requests"),
    (500, "the request was rejected or failed"),
];

/// Error statuses that only some operations return.
const OTHER_ERRORS: &[(u16, &str)] = &[
    (401, "the login was refused"),
    (409, "conflict with another write"),
    (415, "the requested format is disabled"),
    (501, "not supported or not implemented"),
];

/// Builds the document from (lower-case method, path, operation). PUT and POST are equivalent, so a `put` route is
/// listed under both.
pub fn document(routes: impl Iterator<Item = (&'static str, &'static str, &'static Operation)>) -> Value {
    let mut registry = SchemaRegistry::default();
    let mut paths: BTreeMap<String, Map<String, Value>> = BTreeMap::new();
    for (method, path, row) in routes {
        let shown = operation(path, row, &mut registry);
        let methods = paths.entry(templated(path)).or_default();
        if method == "put" {
            methods.insert("post".to_owned(), shown.clone());
        }
        methods.insert(method.to_owned(), shown);
    }
    json!({
        "openapi": "3.1.0",
        "info": { "title": "Drover", "version": "v1" },
        "paths": paths,
        "components": { "schemas": registry.schemas, "responses": refusals() },
    })
}

fn refusals() -> Map<String, Value> {
    let refusal = |(status, why): &(u16, &str)| {
        let text = json!({ "text/plain": { "schema": { "type": "string" } } });
        (status.to_string(), json!({ "description": why, "content": text }))
    };
    COMMON_ERRORS.iter().chain(OTHER_ERRORS).map(refusal).collect()
}

fn operation(path: &'static str, row: &Operation, registry: &mut SchemaRegistry) -> Value {
    let mut parameters: Vec<Value> = names(path).map(parameters::in_path).collect();
    parameters.extend(parameters::in_query(row.query));
    let refused = COMMON_ERRORS.iter().map(|(status, _)| *status).chain(row.may_fail_with.iter().copied());
    let mut responses: Map<String, Value> = refused
        .map(|status| (status.to_string(), json!({ "$ref": format!("#/components/responses/{status}") })))
        .collect();
    for (status, content) in row.other {
        let text = json!({ "description": "error details", "content": contents(&[*content], registry) });
        responses.insert(status.to_string(), text);
    }
    if let Some(status) = row.status {
        let mut answer = json!({ "description": "success" });
        if !row.answer.is_empty() {
            answer["content"] = contents(row.answer, registry);
        }
        responses.insert(status.to_string(), answer);
    }
    let mut operation = json!({ "parameters": parameters, "responses": responses });
    if let Some((content, required)) = row.body {
        registry.requests = true;
        operation["requestBody"] = json!({ "content": contents(&[content], registry), "required": required });
        registry.requests = false;
    }
    operation
}

fn contents(all: &[Content], registry: &mut SchemaRegistry) -> Value {
    let content = |content: &Content| {
        let (kind, schema) = match content {
            Content::Json(schema) => ("application/json", schema(registry)),
            Content::Lines(schema) => {
                let line = schema(registry);
                return ("application/json".to_owned(), json!({ "schema": line, "x-stream": true }));
            }
            Content::JsonAsText(schema) => ("text/plain", schema(registry)),
            Content::Text => ("text/plain", json!({ "type": "string" })),
            Content::Html => ("text/html", json!({ "type": "string" })),
            Content::Bytes => ("*/*", json!({ "type": "string", "contentEncoding": "binary" })),
        };
        (kind.to_owned(), json!({ "schema": schema }))
    };
    all.iter().map(content).collect::<Map<String, Value>>().into()
}

/// The names of a path's parameters.
fn names(path: &'static str) -> impl Iterator<Item = &'static str> {
    path.split('/').filter_map(|part| part.strip_prefix([':', '*']))
}

/// Rewrites `/v1/job/*job` as `/v1/job/{job}`.
fn templated(path: &str) -> String {
    let part = |part: &str| match part.strip_prefix([':', '*']) {
        Some(name) => format!("{{{name}}}"),
        None => part.to_owned(),
    };
    path.split('/').map(part).collect::<Vec<_>>().join("/")
}
