//! Vault's functions, answered by Vault or from variables. Their values never appear in error messages.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value as Json, json};
use sorting::Inserted;

use super::Kind::Text;
use super::{Function, Outcome, RenderContext, function, string, variadic};
use crate::remote::{Remote, Secrets, VaultRead};
use crate::value::{MapKind, NUMBER, Record, Value};

const UNAVAILABLE: &str =
    "the task needs a vault block, and its agent vault.enabled or vault.secrets_from_variables";

pub(super) const TABLE: &[Function] = &[
    variadic("secret", &[Text], Text, secret),
    function("secrets", &[Text], |given, context| {
        let answer = ask(given, Verb::List, context)?.unwrap_or_default();
        let names = answer["data"]["keys"].as_array().into_iter().flatten().filter_map(Json::as_str);
        Ok(Value::texts(names.inserted::<BTreeSet<_>>()))
    }),
    variadic("pkiCert", &[Text], Text, |given, context| {
        let Some(answer) = ask(given, Verb::Issue, context)? else { return Ok(Value::Nil) };
        let pem = |name: &str| Value::text(pem_text(&answer["data"][name]));
        let mut parts =
            vec![("Cert", pem("certificate")), ("Key", pem("private_key")), ("CA", pem("issuing_ca"))];
        let chain = answer["data"]["ca_chain"].as_array().into_iter().flatten();
        parts.push(("CAChain", Value::texts(chain.map(pem_text))));
        parts.push(("Data", Value::record("dependency.PemEncoded", parts.clone())));
        Ok(Value::record("dependency.PemEncoded", parts))
    }),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Verb {
    ReadOrWrite,
    List,
    Issue,
}

/// Vault leaves out the last newline, without which two blocks cannot follow each other.
fn pem_text(pem: &Json) -> String {
    pem.as_str().map(|pem| format!("{}\n", pem.trim_end())).unwrap_or_default()
}

fn secret(given: &[Value], context: &mut RenderContext<'_>) -> Outcome {
    let Some(answer) = ask(given, Verb::ReadOrWrite, context)? else { return Ok(Value::Nil) };
    let fields = |of: &Json, names: &[(&'static str, &str)]| -> Vec<_> {
        let lease = [("LeaseDuration", "lease_duration"), ("Renewable", "renewable")];
        names.iter().chain(&lease).map(|(field, key)| (*field, value(&of[key]))).collect()
    };
    let token = [
        ("ClientToken", "client_token"),
        ("Accessor", "accessor"),
        ("Policies", "policies"),
        ("Metadata", "metadata"),
    ];
    let auth = answer["auth"]
        .is_object()
        .then(|| Value::record("*dependency.SecretAuth", fields(&answer["auth"], &token)));
    let mut all = fields(&answer, &[("Data", "data"), ("LeaseID", "lease_id"), ("Warnings", "warnings")]);
    all.push(("Auth", auth.unwrap_or(Value::Nil)));
    Ok(Value::record("*dependency.Secret", all))
}

/// Vault's answer for a path and the `key=value` pairs after it; `None` while it is missing.
fn ask(given: &[Value], verb: Verb, context: &mut RenderContext<'_>) -> Result<Option<Json>, String> {
    let path = string(given, 0).trim().trim_matches('/').to_owned();
    if path.is_empty() {
        return Ok(None);
    }
    let mut write = BTreeMap::new();
    for pair in (1..given.len()).map(|at| string(given, at)).filter(|pair| !pair.is_empty()) {
        let (key, value) = pair.split_once('=').ok_or("an argument after the path is not key=value")?;
        write.insert(key.trim().to_owned(), value.trim().to_owned());
    }
    let read = VaultRead { path, list: verb == Verb::List, write, issue: verb == Verb::Issue };
    let verb = match (read.list, read.writes()) {
        (true, _) => "list",
        (_, true) => "write",
        _ => "read",
    };
    let name = format!("vault.{verb}({})", read.path);
    let answer = match context.backends().secrets {
        Secrets::Vault => context.fetch(Remote::Vault(read)).map_err(|why| format!("{name}: {why}"))?,
        Secrets::Variables if !read.writes() => from_variables(&read.path, read.list, context),
        Secrets::Variables => return Err(format!("{name}: variables answer only reads; this needs Vault")),
        Secrets::Unavailable => return Err(UNAVAILABLE.to_owned()),
    };
    match &answer {
        Some(answer) => ["data", "auth"].iter().for_each(|part| hide_texts(&answer[part], context)),
        None => context.miss(name),
    }
    Ok(answer)
}

/// `secret/data/app` and `secret/app` are both the variable `secret/app`, in the shapes of key-value version 2 and 1.
fn from_variables(path: &str, list: bool, context: &mut RenderContext<'_>) -> Option<Json> {
    let mut parts: Vec<&str> = path.split('/').collect();
    let versioned = parts.get(1) == Some(if list { &"metadata" } else { &"data" });
    if versioned {
        parts.remove(1);
    }
    let (path, namespace) = (parts.join("/"), context.namespace);
    if list {
        let below = context.variables(namespace, &format!("{path}/"))?;
        let names =
            below.iter().filter_map(|found| found.path.get(path.len() + 1..)?.split_inclusive('/').next());
        return Some(json!({"data": {"keys": names.collect::<Vec<_>>()}}));
    }
    let found = context.variable(namespace, &path)??;
    let data = if versioned {
        json!({"data": found.items, "metadata": {"version": found.modify_index}})
    } else {
        json!(found.items)
    };
    Some(json!({"data": data, "lease_id": "", "lease_duration": 0, "renewable": false}))
}

fn hide_texts(json: &Json, context: &mut RenderContext<'_>) {
    match json {
        Json::String(text) => context.hide(text),
        Json::Array(items) => items.iter().for_each(|item| hide_texts(item, context)),
        Json::Object(entries) => entries.values().for_each(|item| hide_texts(item, context)),
        _ => {}
    }
}

fn value(json: &Json) -> Value {
    match json {
        Json::Array(items) => Value::list(items.iter().map(value).collect()),
        Json::Object(entries) => {
            Value::map(entries.iter().map(|(key, item)| (key.clone(), value(item))).inserted(), MapKind::Any)
        }
        Json::Number(given) => number(given),
        plain => Value::from_json(plain),
    }
}

/// A number is printed as Vault has it. It is a float only where that gets no exponent.
fn number(given: &serde_json::Number) -> Value {
    if let Some(whole) = given.as_i64().map(Value::Int).or_else(|| given.as_u64().map(Value::Uint64)) {
        return whole;
    }
    let float = given.as_f64().unwrap_or_default();
    match gotext::number::shown(float).contains('e') {
        true => Value::Record(Record::new(NUMBER, Vec::new(), Some(float.to_string().into()))),
        false => Value::Float(float),
    }
}
