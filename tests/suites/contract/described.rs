//! Validates requests and responses against the OpenAPI document.

use std::collections::{BTreeMap, BTreeSet};

use jsonschema::Validator;
use serde_json::{Map, Value, json};

use super::tap::Exchange;

/// Responses that are empty although the document describes a body.
const EMPTY: &[(&str, &str)] = &[("get /v1/plugins", "Nomad sends an empty body for an unknown type")];

/// Parameters that recorded requests send but the route ignores.
const IGNORED: &[(&str, &str)] = &[
    ("get /v1/regions", "stale"),
    ("get /v1/namespaces", "filter"),
    ("get /v1/namespaces", "per_page"),
    ("get /v1/operator/raft/configuration", "stale"),
];

/// The OpenAPI document, tightened to reject undeclared fields.
pub(crate) struct Described {
    document: Value,
    /// The document's paths, each split at its slashes.
    templates: Vec<Vec<String>>,
    /// By the text of their schema, which many operations share.
    validators: BTreeMap<String, Validator>,
    /// Operations that have succeeded at least once.
    pub(crate) answered: BTreeSet<String>,
}

impl Described {
    pub(crate) fn new(document: &str) -> Self {
        let mut document: Value = serde_json::from_str(document).unwrap();
        let schemas = document["components"]["schemas"].as_object_mut().unwrap();
        // Requests may contain unknown fields.
        schemas
            .iter_mut()
            .filter(|(name, _)| !name.ends_with("Input") && !name.ends_with("Request"))
            .for_each(|(_, schema)| close(schema));
        let paths = document["paths"].as_object().unwrap().keys();
        let templates = paths.map(|path| path.split('/').map(str::to_owned).collect()).collect();
        Described { document, templates, validators: BTreeMap::new(), answered: BTreeSet::new() }
    }

    pub(crate) fn operations(&self) -> BTreeSet<String> {
        let paths = self.document["paths"].as_object().into_iter().flatten();
        let names = paths.flat_map(|(path, methods)| {
            methods.as_object().into_iter().flatten().map(move |(method, _)| format!("{method} {path}"))
        });
        names.collect()
    }

    /// Returns how an exchange violates the document. Unknown methods and paths are skipped.
    pub(crate) fn fault(&mut self, recorded: &Exchange) -> Option<String> {
        let (method, template) = self.find(recorded)?;
        let name = format!("{method} {template}");
        let say = |fault: &str| {
            let shown: String = String::from_utf8_lossy(&recorded.body).chars().take(300).collect();
            let Exchange { method, target, status, content_type, .. } = recorded;
            Some(format!("{method} {target} ({name}): {status} {content_type:?}: {fault}\n    {shown}"))
        };
        if recorded.status < 300 {
            self.answered.insert(name.clone());
            if let Some(fault) = self.request_fault(recorded, &method, &template) {
                return say(&fault);
            }
        }
        let Some(response) = self.response(&method, &template, recorded.status) else {
            return say("the document does not have this status");
        };
        let Some(contents) = response["content"].as_object() else {
            return if recorded.body.is_empty() { None } else { say("the document has no body here") };
        };
        if recorded.body.is_empty() && EMPTY.iter().any(|(known, _)| *known == name) {
            return None;
        }
        let kind = [recorded.content_type.as_str(), "application/octet-stream"]
            .into_iter()
            .find(|kind| contents.contains_key(*kind));
        let Some(kind) = kind else { return say("the document does not have this content type") };
        let content = contents[kind].clone();
        let values = match values(&content, kind, &recorded.body) {
            Ok(values) => values,
            Err(fault) => return say(&fault),
        };
        let validator = self.validator(&content["schema"]);
        let faults = values.iter().flat_map(|value| validator.iter_errors(value)).take(3);
        let faults: Vec<String> =
            faults.map(|error| format!("{} at {}", error.masked(), error.instance_path())).collect();
        if faults.is_empty() { None } else { say(&faults.join("; ")) }
    }

    fn validator(&mut self, schema: &Value) -> &Validator {
        self.validators.entry(schema.to_string()).or_insert_with(|| validator(&self.document, schema))
    }

    /// The documented response of an operation for a status.
    fn response(&self, method: &str, template: &str, status: u16) -> Option<&Value> {
        let response = self.document["paths"][template][method]["responses"].get(status.to_string())?;
        match response["$ref"].as_str() {
            Some(reference) => self.document.pointer(reference.trim_start_matches('#')),
            None => Some(response),
        }
    }

    /// Returns how a successful request violates the document.
    fn request_fault(&mut self, recorded: &Exchange, method: &str, template: &str) -> Option<String> {
        let operation = &self.document["paths"][template][method];
        let query = recorded.target.split_once('?').map_or("", |(_, query)| query);
        let documented = |name: &str| {
            let mut all = operation["parameters"].as_array().into_iter().flatten();
            all.any(|parameter| parameter["name"] == name)
        };
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            let name = api::query::percent_decode(pair.split('=').next().unwrap_or_default(), true);
            let ignored = IGNORED.contains(&(&*format!("{method} {template}"), &*name));
            if !documented(&name) && !ignored {
                return Some(format!("the document does not have the parameter {name}"));
            }
        }
        let content = &operation["requestBody"]["content"]["application/json"];
        if content.is_null() || recorded.asked.is_empty() {
            return None;
        }
        let body: Value = serde_json::Deserializer::from_slice(&recorded.asked).into_iter().next()?.ok()?;
        let schema = content["schema"].clone();
        let fault = self.validator(&schema).iter_errors(&body).next()?;
        Some(format!("body: {} at {}", fault.masked(), fault.instance_path()))
    }

    /// Finds a request's operation: the matching path with the most literal segments.
    pub(crate) fn find(&self, recorded: &Exchange) -> Option<(String, String)> {
        // An escaped slash is a part of a name.
        let given: Vec<&str> = recorded.target.split('?').next()?.split('/').collect();
        let fitting = self.templates.iter().filter(|template| fits(template, &given));
        let fixed = |template: &[String]| template.iter().filter(|part| !part.starts_with('{')).count();
        let template = fitting.max_by_key(|template| fixed(template))?.join("/");
        let method = recorded.method.to_lowercase();
        self.document["paths"][&template].get(&method).map(|_| (method, template))
    }
}

/// True if a path matches a template. The last parameter may contain slashes.
fn fits(wanted: &[String], given: &[&str]) -> bool {
    let Some(more) = given.len().checked_sub(wanted.len()) else { return false };
    let varies = |part: &String| part.starts_with('{');
    let Some(wide) = wanted.iter().position(varies) else { return wanted == given };
    let same = |(wanted, given): (&String, &&str)| varies(wanted) || wanted == given;
    wanted[..wide].iter().zip(given).all(same)
        && wanted[wide + 1..].iter().zip(&given[wide + 1 + more..]).all(same)
}

/// Parses a body into one value, or several for a stream.
fn values(content: &Value, kind: &str, body: &[u8]) -> Result<Vec<Value>, String> {
    if content["x-stream"] == true {
        let stream = serde_json::Deserializer::from_slice(body).into_iter::<Value>();
        // The stream may have been cut off in the middle of a value.
        return Ok(stream.map_while(Result::ok).collect());
    }
    let text = || Value::String(String::from_utf8_lossy(body).into_owned());
    match kind {
        "application/json" => {
            let value = serde_json::from_slice(body).map_err(|error| format!("no JSON: {error}"))?;
            Ok(vec![value])
        }
        // Some responses are JSON with a text content type.
        _ if content["schema"].get("anyOf").is_some() => {
            Ok(vec![serde_json::from_slice(body).unwrap_or_else(|_| text())])
        }
        _ => Ok(vec![text()]),
    }
}

fn validator(document: &Value, schema: &Value) -> Validator {
    let mut root: Map<String, Value> = schema.as_object().cloned().unwrap_or_default();
    let mut needed = Map::new();
    collect(document, schema, &mut needed);
    root.insert("components".to_owned(), json!({ "schemas": needed }));
    jsonschema::draft202012::new(&root.into()).unwrap()
}

/// Collects the named schemas that a schema refers to. Compiling all of them for each validator would be slow.
fn collect(document: &Value, schema: &Value, needed: &mut Map<String, Value>) {
    if let Some(name) = schema["$ref"].as_str().and_then(|reference| reference.rsplit('/').next()) {
        let named = &document["components"]["schemas"][name];
        if !needed.contains_key(name) {
            needed.insert(name.to_owned(), named.clone());
            collect(document, named, needed);
        }
    }
    let members = schema.as_object().into_iter().flat_map(Map::values);
    members.chain(schema.as_array().into_iter().flatten()).for_each(|inner| collect(document, inner, needed));
}

/// Forbids additional properties in every object schema that lists its fields.
fn close(schema: &mut Value) {
    match schema {
        Value::Object(map) => {
            if map.contains_key("properties") && map.get("type").is_some_and(|kind| kind == "object") {
                map.insert("additionalProperties".to_owned(), Value::Bool(false));
            }
            map.values_mut().for_each(close);
        }
        Value::Array(list) => list.iter_mut().for_each(close),
        _ => {}
    }
}
