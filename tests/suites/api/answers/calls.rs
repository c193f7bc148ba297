//! The requests for each route of the OpenAPI document, and their variants with repeated and enlarged parameters.

use std::fmt;

use serde_json::{Value, json};

use super::large::{Large, Size, wide_job};

/// The first is below the limits on lists of parameters, and the second is above them.
const REPEATS: [usize; 2] = [60, 1_500];
/// Most routes have these parameters. To save time, the small size varies them on one path.
const COMMON: [&str; 6] = ["region", "pretty", "namespace", "stale", "index", "wait"];
/// A URL may have 64 KiB.
const LONG: usize = 40_000;
/// The document has one path for all of Consul's API. These are the reads that grow, with their parameters.
const CONSUL_READS: [(&str, &[&str]); 8] = [
    ("catalog/nodes?stale", &["node-meta", "near", "dc"]),
    ("catalog/services?stale", &["node-meta"]),
    ("health/service/any?stale", &["tag"]),
    ("health/state/any?stale", &["filter"]),
    ("config/service-intentions?stale", &[]),
    ("connect/intentions?stale", &["filter"]),
    ("connect/intentions/match?by=destination&name=any", &["name", "by"]),
    ("kv/?recurse&namespace=a", &["separator", "keys"]),
];

#[derive(Clone, PartialEq)]
pub(super) struct Call {
    pub(super) method: String,
    pub(super) target: String,
    pub(super) body: String,
    /// The names of the query's parameters, with their types.
    parameters: Vec<(String, String)>,
}

impl Call {
    pub(super) fn get(target: &str) -> Call {
        Call { method: "GET".into(), target: target.into(), body: String::new(), parameters: Vec::new() }
    }

    pub(super) fn is_read(&self) -> bool {
        let acts = self.target.contains("/restart?") || self.target.contains("/gc?");
        self.method == "GET" && !acts || self.body != "{}"
    }

    /// The callers that may write send only what leaves the state as it is. The first has the most permissions.
    pub(super) fn callers(&self) -> &'static [&'static str] {
        if self.is_read() { &["management", "a", "b", "c", "stranger"] } else { &["b", "c", "stranger"] }
    }

    /// Each has one parameter of the query or one member of the body repeated or enlarged.
    pub(super) fn variants(&self) -> Vec<Call> {
        let (path, query) = self.target.split_once('?').unwrap();
        let mut variants = Vec::new();
        for (name, kind) in &self.parameters {
            let pair = |number: usize| match (name.as_str(), kind.as_str()) {
                ("topic", _) => format!("topic=Job:d{number}&"),
                (_, "integer") => format!("{name}={number}&"),
                (_, "boolean") => format!("{name}=true&"),
                _ => format!("{name}=d{number}&"),
            };
            let enlarged = if kind == "integer" { i64::MAX.to_string() } else { "x".repeat(LONG) };
            let repeated = REPEATS.map(|count| String::from_iter((1..=count).map(pair)));
            for pairs in repeated.into_iter().chain([format!("{name}={enlarged}&")]) {
                // A high index must not make the request wait.
                variants.push(Call { target: format!("{path}?{pairs}{query}&wait=1ms"), ..self.clone() });
            }
        }
        let body = serde_json::from_str(&self.body).unwrap_or(Value::Null);
        variants.extend(grown(&body, 2).iter().map(|body| Call { body: body.to_string(), ..self.clone() }));
        variants
    }
}

impl fmt::Display for Call {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} {:.140} {:.40}", self.method, self.target, self.body)
    }
}

/// Copies of a value, in each of which one member is larger, down to `depth` objects.
fn grown(value: &Value, depth: usize) -> Vec<Value> {
    match value {
        Value::String(_) => vec!["x".repeat(LONG).into()],
        Value::Number(_) => vec![i32::MAX.into()],
        Value::Array(items) => vec![items.iter().cycle().take(items.len() + REPEATS[0]).cloned().collect()],
        Value::Object(members) if depth > 0 => {
            let mut copies = Vec::new();
            for (name, member) in members {
                for larger in grown(member, depth - 1) {
                    let mut copy = value.clone();
                    copy[name] = larger;
                    copies.push(copy);
                }
            }
            copies
        }
        _ => Vec::new(),
    }
}

fn parameters(operation: &Value) -> Vec<(String, String)> {
    let all = operation["parameters"].as_array().into_iter().flatten();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    all.filter(|one| one["in"] == "query")
        .map(|one| (text(&one["name"]), text(&one["schema"]["type"])))
        .collect()
}

/// A path's parameters name the largest objects.
pub(super) async fn of_all_routes(large: &Large, size: Size) -> Vec<Call> {
    let first = async |job: &str| {
        let filter = api::query::percent_encode(&format!("JobID == {job}"));
        let found =
            large.cluster.get(0, &format!("/v1/allocations?namespace=a&per_page=1&filter={filter}")).await;
        large
            .cluster
            .get(0, &format!("/v1/allocation/{}", found.unwrap()[0]["ID"].as_str().unwrap()))
            .await
            .unwrap()
    };
    let (allocs, mut requests) = ([first("many").await, first("wide").await], Vec::new());
    let document = large.cluster.get(0, "/v1/openapi.json").await.unwrap();
    for (path, methods) in document["paths"].as_object().unwrap() {
        for method in ["get", "put", "delete"].into_iter().filter(|method| methods.get(method).is_some()) {
            for alloc in &allocs {
                let segments: Vec<_> =
                    path.split('/').map(|segment| filled(large, path, segment, alloc)).collect();
                let target = format!("{}?namespace=a&{}", segments.join("/"), query(path));
                requests.push(Call {
                    // With ACLs on, this route takes no PUT, as in Nomad.
                    method: if (method, path.as_str()) == ("put", "/v1/jobs/statuses") {
                        "POST".into()
                    } else {
                        method.to_uppercase()
                    },
                    target,
                    body: body(large, size, path, alloc).to_string(),
                    parameters: parameters(&methods[method]),
                });
            }
        }
    }
    requests.dedup();
    if size.allocs < Size::FULL.allocs {
        for call in requests.iter_mut().filter(|call| !call.target.starts_with("/v1/jobs?")) {
            call.parameters.retain(|(name, _)| !COMMON.contains(&name.as_str()));
        }
    }
    requests.push(Call::get("/v1/jobs?namespace=a&filter=TaskGroups+is+not+empty"));
    requests.extend(CONSUL_READS.map(|(target, names)| Call {
        parameters: names.iter().map(|name| ((*name).to_owned(), "string".to_owned())).collect(),
        ..Call::get(&format!("/v1/consul/v1/{target}"))
    }));
    requests
}

fn filled(large: &Large, path: &str, segment: &str, alloc: &Value) -> String {
    let of_alloc = |field| alloc[field].as_str().unwrap().to_owned();
    match segment {
        "{alloc}" if path.starts_with("/v1/client/") || path.ends_with("/checks") => large.writer.clone(),
        "{alloc}" => of_alloc("ID"),
        "{job}" => of_alloc("JobID"),
        "{node}" => of_alloc("NodeID"),
        "{eval}" => of_alloc("EvalID"),
        "{deployment}" => of_alloc("DeploymentID"),
        "{what}" => "cat".to_owned(),
        "{rest}" => format!("jobs/{}@a", of_alloc("JobID")),
        _ if segment.starts_with('{') => "default".to_owned(),
        _ => segment.to_owned(),
    }
}

fn query(path: &str) -> &'static str {
    match path {
        "/v1/event/stream" => "index=1&topic=Job&topic=Allocation&topic=Evaluation&topic=Deployment",
        "/v1/job/{job}/versions" => "diffs=true&diff_version=0",
        "/v1/metrics" => "format=prometheus",
        _ if path.starts_with("/v1/client/fs/") => "task=main&type=stdout&path=alloc/logs/main.stdout.0",
        _ => "resources=true",
    }
}

fn body(large: &Large, size: Size, path: &str, alloc: &Value) -> Value {
    let mut job = wide_job(alloc["JobID"].as_str().unwrap(), "service", size.groups / 25);
    job["Diff"] = json!(true);
    match path {
        "/v1/job/{job}/plan" | "/v1/validate/job" => job,
        "/v1/operator/whatif" => {
            json!({ "Drain": alloc["NodeID"], "NewNode": { "Like": large.node, "Count": 10 } })
        }
        "/v1/search" | "/v1/search/fuzzy" => json!({ "Context": "all", "Text": "man" }),
        "/v1/jobs/statuses" => json!({ "Jobs": [{ "ID": alloc["JobID"] }] }),
        _ => json!({}),
    }
}
