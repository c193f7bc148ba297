//! Keeps the names that schemas had in release 0.1, which were the paths of the Rust types.
//!
//! Each line of `former_names.txt` has such a name and the present one. A new type needs no line.

use std::collections::BTreeMap;

use model::openapi_schema::{reference, request_name};
use serde_json::Value;

const FORMER_NAMES: &str = include_str!("former_names.txt");

/// Adds a deprecated reference under each former name. The schemas of requests had the prefix `request.`.
pub(super) fn add(schemas: &mut BTreeMap<String, Value>) {
    for (former, name) in FORMER_NAMES.lines().filter_map(|line| line.split_once(' ')) {
        let in_requests = request_name(name);
        if name != in_requests {
            alias(schemas, former.to_owned(), name);
        }
        alias(schemas, format!("request.{former}"), &in_requests);
    }
}

fn alias(schemas: &mut BTreeMap<String, Value>, former: String, name: &str) {
    if schemas.contains_key(name) {
        let mut schema = reference(name);
        schema["deprecated"] = true.into();
        schemas.insert(former, schema);
    }
}
