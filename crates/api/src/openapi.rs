//! Builds the OpenAPI 3.1 document from the server's route table and the types of this crate.

mod about;
mod free;
mod operation;
mod parameters;

use std::collections::BTreeMap;

use model::openapi_schema::SchemaRegistry;
use serde_json::{Map, Value, json};

use about::About;
pub use free::{FREE, free_form};
pub use operation::{Content, Operation, Schema, no_query, query};
pub use parameters::known_parameters;

/// Error statuses that any request may get, with a plain-text body.
const COMMON_ERRORS: &[(u16, &str)] = &[
    (400, "A parameter or the body is malformed, or the request is refused for what it asks."),
    (403, "The token is unknown or has expired, or it lacks a permission."),
    (404, "The path or the object is unknown."),
    (405, "The path does not take this method."),
    (413, "The body is larger than a limit allows."),
    (
        429,
        "The server is overloaded, or the caller is past a limit. Try again after the seconds in `Retry-After`.",
    ),
    (
        500,
        "The request has failed, or no path leads to its region. If the text begins with `outcome unknown`, a write \
         may or may not have happened.",
    ),
];

/// Error statuses that only some operations return.
const OTHER_ERRORS: &[(u16, &str)] = &[
    (401, "The login was refused."),
    (409, "The request conflicts with another write."),
    (415, "The requested format is disabled."),
    (501, "Drover does not support this."),
];

/// One row of the server's route table.
pub struct Endpoint {
    /// The title of the row's part of the table, which becomes the operation's tag.
    pub section: &'static str,
    /// In lower case. PUT and POST are equivalent, so a `put` route is listed under both.
    pub method: &'static str,
    pub path: &'static str,
    /// The row's comment: a summary, further paragraphs, a paragraph `Rights: …`, and errors as `- 404: …`.
    pub comment: &'static str,
    /// The rights that the row's rule checks, as a sentence. The comment's rights follow it.
    pub rights: Option<String>,
    /// Whether a caller's mistake can get status 500, as in Nomad.
    pub refuses_with_500: bool,
    pub operation: &'static Operation,
}

/// Builds the document. `refused` has the paths that refuse every method, each with the reason.
pub fn document(endpoints: &[Endpoint], refused: &[(&str, &str)]) -> Value {
    let mut registry = SchemaRegistry::default();
    let mut paths: BTreeMap<String, Map<String, Value>> = BTreeMap::new();
    for endpoint in endpoints {
        let shown = operation(endpoint, &mut registry);
        let methods = paths.entry(templated(endpoint.path)).or_default();
        if endpoint.method == "put" {
            methods.insert("post".to_owned(), shown.clone());
        }
        methods.insert(endpoint.method.to_owned(), shown);
    }
    let mut tags: Vec<Value> = endpoints.iter().map(|endpoint| json!({ "name": endpoint.section })).collect();
    tags.dedup();
    let refused: Map<String, Value> =
        refused.iter().map(|(path, why)| (templated(path), About::read(why).summary.into())).collect();
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Drover",
            "version": "v1",
            "description": "The HTTP API of Drover. PUT and POST mean the same on every path. `x-rights` says what \
                            a token needs while access control is on.",
        },
        "tags": tags,
        "paths": paths,
        "x-refused-paths": refused,
        "security": [{}, { "token": [] }, { "bearer": [] }],
        "components": {
            "schemas": registry.schemas,
            "responses": refusals(),
            "securitySchemes": {
                "token": { "type": "apiKey", "in": "header", "name": "X-Nomad-Token" },
                "bearer": { "type": "http", "scheme": "bearer" },
            },
        },
    })
}

fn refusals() -> Map<String, Value> {
    let refusal = |(status, why): &(u16, &str)| {
        let text = json!({ "text/plain": { "schema": { "type": "string" } } });
        (status.to_string(), json!({ "description": why, "content": text }))
    };
    COMMON_ERRORS.iter().chain(OTHER_ERRORS).map(refusal).collect()
}

fn operation(endpoint: &Endpoint, registry: &mut SchemaRegistry) -> Value {
    let (row, mut about) = (endpoint.operation, About::read(endpoint.comment));
    if endpoint.refuses_with_500 {
        about.errors.entry(500).or_insert_with(|| "As in Nomad, some mistakes in the request.".to_owned());
    }
    let mut parameters: Vec<Value> = names(endpoint.path).map(parameters::in_path).collect();
    parameters.extend(parameters::in_query(row.query));
    let rights: Vec<&str> = endpoint.rights.iter().chain(&about.rights).map(String::as_str).collect();
    let mut operation = json!({
        "tags": [endpoint.section],
        "summary": about.summary,
        "x-rights": rights.join(" "),
        "parameters": parameters,
        "responses": responses(row, &about, registry),
    });
    if !about.description.is_empty() {
        operation["description"] = about.description.join("\n\n").into();
    }
    if row.status.is_none() {
        operation["x-refused"] = true.into();
    }
    if let Some((content, required)) = row.body {
        registry.requests = true;
        operation["requestBody"] = json!({ "content": contents(&[content], registry), "required": required });
        registry.requests = false;
    }
    operation
}

fn responses(row: &Operation, about: &About, registry: &mut SchemaRegistry) -> Map<String, Value> {
    let mut responses = Map::new();
    for status in COMMON_ERRORS.iter().map(|(status, _)| status).chain(about.errors.keys()) {
        responses.insert(status.to_string(), json!({ "$ref": format!("#/components/responses/{status}") }));
    }
    for (status, _) in row.other {
        let all: Vec<_> =
            row.other.iter().filter(|(code, _)| code == status).map(|(_, content)| *content).collect();
        let other = json!({ "description": "The reason.", "content": contents(&all, registry) });
        responses.insert(status.to_string(), other);
    }
    for (status, when) in &about.errors {
        responses[&status.to_string()]["description"] = when.as_str().into();
    }
    if let Some(status) = row.status {
        let mut answer = json!({ "description": "Success." });
        if !row.answer.is_empty() {
            answer["content"] = contents(row.answer, registry);
        }
        responses.insert(status.to_string(), answer);
    }
    responses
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
            Content::Bytes => ("application/octet-stream", json!({ "type": "string", "format": "binary" })),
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
