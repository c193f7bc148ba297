//! Builds the OpenAPI 3.1 document from the server's route table and the types of this crate.

mod free;
mod operation;
mod parameters;

use std::collections::BTreeMap;

use model::openapi_schema::Book;
use serde_json::{Map, Value, json};

pub use free::{FREE, free_form};
pub use operation::{Content, Operation, Schema, no_query, query};
pub use parameters::known_parameters;

/// Error statuses that any request may get, with a plain-text body.
const REFUSALS: &[(u16, &str)] = &[
    (400, "the request makes no sense"),
    (404, "what the request names is not there"),
    (413, "the body is larger than is read"),
    (429, "too much is waiting"),
    (500, "the request was refused, or could not be worked on"),
];

/// Error statuses that only some operations return.
const OTHERS: &[(u16, &str)] = &[
    (403, "the request is not allowed"),
    (409, "something else was written first"),
    (415, "answers of this kind are off"),
    (501, "not a part of this edition, or not built yet"),
];

/// Builds the document from (lower-case method, path, operation). PUT and POST are equivalent, so a `put` route is
/// listed under both.
pub fn document(routes: impl Iterator<Item = (&'static str, &'static str, &'static Operation)>) -> Value {
    let mut book = Book::default();
    let mut paths: BTreeMap<String, Map<String, Value>> = BTreeMap::new();
    for (method, path, row) in routes {
        let shown = operation(path, row, &mut book);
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
        "components": { "schemas": book.schemas, "responses": refusals() },
    })
}

fn refusals() -> Map<String, Value> {
    let refusal = |(status, why): &(u16, &str)| {
        let text = json!({ "text/plain": { "schema": { "type": "string" } } });
        (status.to_string(), json!({ "description": why, "content": text }))
    };
    REFUSALS.iter().chain(OTHERS).map(refusal).collect()
}

fn operation(path: &'static str, row: &Operation, book: &mut Book) -> Value {
    let mut parameters: Vec<Value> = names(path).map(parameters::in_path).collect();
    parameters.extend(parameters::in_query(row.query));
    let refused = REFUSALS.iter().map(|(status, _)| *status).chain(row.also.iter().copied());
    let mut responses: Map<String, Value> = refused
        .map(|status| (status.to_string(), json!({ "$ref": format!("#/components/responses/{status}") })))
        .collect();
    for (status, content) in row.other {
        let text = json!({ "description": "refused, and why", "content": contents(&[*content], book) });
        responses.insert(status.to_string(), text);
    }
    if let Some(status) = row.status {
        let mut answer = json!({ "description": "the answer" });
        if !row.answer.is_empty() {
            answer["content"] = contents(row.answer, book);
        }
        responses.insert(status.to_string(), answer);
    }
    let mut operation = json!({ "parameters": parameters, "responses": responses });
    if let Some((content, required)) = row.body {
        book.requests = true;
        operation["requestBody"] = json!({ "content": contents(&[content], book), "required": required });
        book.requests = false;
    }
    operation
}

fn contents(all: &[Content], book: &mut Book) -> Value {
    let content = |content: &Content| {
        let (kind, schema) = match content {
            Content::Json(schema) => ("application/json", schema(book)),
            Content::Lines(schema) => {
                let line = schema(book);
                return ("application/json".to_owned(), json!({ "schema": line, "x-stream": true }));
            }
            Content::JsonAsText(schema) => ("text/plain", schema(book)),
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
