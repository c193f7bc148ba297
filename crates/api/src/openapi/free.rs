//! Finds the free-form values in the OpenAPI document, so that a test can keep new ones from going unnoticed.

use serde_json::Value;
use sorting::SliceOrder;

/// Every free-form value, with the reason that it has no type.
pub const FREE: &[(&str, &str)] = &[
    ("delete /v1/consul/v1/{path}", "Consul's forms of intentions"),
    ("post /v1/consul/v1/{path}", "Consul's forms of intentions"),
    ("put /v1/consul/v1/{path}", "Consul's forms of intentions"),
    ("get /v1/consul/v1/{path}", "each path has the response that Consul documents"),
    ("NodeIdentity.Claims", "the claims of a token, which are texts and numbers"),
    ("AgentSelf.config", "the agent's merged configuration"),
    ("get /v1/openapi.json", "this document, which OpenAPI itself describes"),
    ("post /v1/acl/import", "the object of the request's kind"),
    ("put /v1/acl/import", "the object of the request's kind"),
    ("Task.Config", "driver-specific configuration"),
    ("JobScaleRequest.Meta", "autoscaler-specific metadata"),
    ("ScalingPolicyResponse.Policy", "autoscaler-specific policy"),
    ("SidecarProxy.Config", "proxy-specific configuration"),
    ("SidecarTask.Config", "driver-specific configuration"),
    ("Upstream.Config", "proxy-specific configuration"),
    ("GatewayProxy.Config", "proxy-specific configuration"),
    ("Secret.Config", "provider-specific configuration"),
    ("ScalingPolicy.Policy", "autoscaler-specific policy"),
    ("ScalingEvent.Meta", "autoscaler-specific metadata"),
];

/// The locations of a document's free-form values, named as in [`FREE`].
pub fn free_form(document: &Value) -> Vec<String> {
    let mut found = Vec::new();
    for (name, schema) in document["components"]["schemas"].as_object().into_iter().flatten() {
        visit(schema, name.strip_suffix("Input").unwrap_or(name), &mut found);
    }
    for (path, methods) in document["paths"].as_object().into_iter().flatten() {
        for (method, operation) in methods.as_object().into_iter().flatten() {
            in_operation(operation, &format!("{method} {path}"), &mut found);
        }
    }
    found.order();
    found.dedup();
    found
}

fn in_operation(operation: &Value, at: &str, found: &mut Vec<String>) {
    let answers = operation["responses"].as_object().into_iter().flatten().map(|(_, answer)| answer);
    for body in answers.chain([&operation["requestBody"]]) {
        for (_, content) in body["content"].as_object().into_iter().flatten() {
            visit(&content["schema"], at, found);
        }
    }
    if operation["responses"].as_object().is_none_or(serde_json::Map::is_empty) {
        found.push(at.to_owned());
    }
}

/// Visits a schema and all schemas nested in it.
fn visit(schema: &Value, at: &str, found: &mut Vec<String>) {
    for (name, inside) in schema["properties"].as_object().into_iter().flatten() {
        visit(inside, &format!("{at}.{name}"), found);
    }
    for several in ["anyOf", "oneOf"] {
        schema[several].as_array().into_iter().flatten().for_each(|one| visit(one, at, found));
    }
    for inside in ["items", "additionalProperties"] {
        if let Some(inside) = schema.get(inside) {
            visit(inside, at, found);
        }
    }
    let named = |what: &str| match &schema["type"] {
        Value::Array(all) => all.iter().any(|one| one == what),
        one => one == what,
    };
    let says = |keys: &[&str]| keys.iter().any(|key| schema.get(*key).is_some());
    let kinds = says(&["type", "$ref", "anyOf", "oneOf", "const"]);
    let empty = (named("object") && !says(&["properties", "additionalProperties"]))
        || (named("array") && !says(&["items"]));
    if !kinds || empty {
        found.push(at.to_owned());
    }
}
