//! Hostile text in every field of a node and a job that a server accepts it in. The fields are found in their JSON, so
//! a new one is tried without a change here. `pages.rs` does the same for variables, files and logs on a real agent.

use model::Node;
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::swarm::{Options, Swarm};

use super::site::{self, HOSTILE, first};
use super::visitor::Visitor;

const ENCODED: &str = "%22%27%3E%3Cx-evil%3E";
/// Each of these pages shows some of the text.
const PAGES: &str = "jobs jobs/{} jobs/{}/{} jobs/{}/definition jobs/{}/definition?isEditing=true jobs/{}/versions
    jobs/{}/allocations?client={} jobs/{}/evaluations jobs/{}/clients jobs/{}?confirm=job-stop jobs/shop-web
    jobs/shop-web/versions exec/{} allocations/{alloc} allocations/{alloc}/{} clients clients?class={} clients/{node}
    clients/{node}?confirm=node-drain topology whatif?change=lose&client={node} storage activity evaluations
    search?suggest=true&search=evil";

#[tokio::test]
async fn no_field_becomes_markup() {
    let cluster = site::cluster(1, 0).await;
    let servers = cluster.reached_at();
    let _swarm = Swarm::begin(Options { servers, agents: 1, adjust: fill_node, ..Options::default() });
    let visitor = Visitor::at(cluster.address(0));
    visitor.sees("clients", "1 ready").await;
    // A job with many blocks, which finds no node, and a plain one that runs.
    let source = json!({ "JobHCL": include_str!("../../jobspecs/real-web.nomad.hcl"), "Canonicalize": true });
    let rich = json!({ "Job": cluster.put(0, "/v1/jobs/parse", &source).await.unwrap() });
    let plain = site::job(HOSTILE, "service", 1, "true", json!({ "Meta": { HOSTILE: "" } }));
    let filled = fill_job(&cluster, rich).await + fill_job(&cluster, plain).await;
    assert!(filled >= 50, "only {filled} fields took the text");
    visitor.sees("jobs", "1 running").await;
    let alloc = first(&cluster, "allocations").await;
    let [alloc, node] = ["ID", "NodeID"].map(|key| alloc[key].as_str().unwrap());
    for path in
        PAGES.replace("{}", ENCODED).replace("{alloc}", alloc).replace("{node}", node).split_whitespace()
    {
        let seen = visitor.get(path).await;
        seen.is(200, "&lt;x-evil&gt;");
        seen.has_no_foreign_markup(path);
    }
}

fn fill_node(_: usize, node: &mut Node) {
    let text = || HOSTILE.to_owned();
    node.attributes.extend([(text(), text()), ("nomad.version".into(), text())]);
    node.meta.insert(text(), text());
    node.drivers.insert(text(), node.drivers["raw_exec"].clone());
    node.host_volumes.insert(text(), Default::default());
    node.host_networks.insert(text(), Default::default());
    node.resources.devices.push(Default::default());
    node.events.push(Default::default());
    for pointer in texts(&json!(node)).into_iter().filter(|pointer| pointer != "/node_pool") {
        if let Ok(filled) = serde_json::from_value(with_text(&json!(node), &pointer)) {
            *node = filled;
        }
    }
}

/// Registers the job, and then a version with the text wherever it is valid. Returns the number of those fields.
async fn fill_job(cluster: &Cluster, mut body: Value) -> usize {
    cluster.put(0, "/v1/jobs", &body).await.unwrap();
    let (mut pointers, mut filled) = (texts(&body), 0);
    // These name other objects, whose names are restricted.
    pointers
        .retain(|one| !["/Job/ID", "/Job/Namespace", "/Job/NodePool", "/Job/Region"].contains(&one.as_str()));
    for pointer in pointers {
        let tried = with_text(&body, &pointer);
        if cluster.put(0, "/v1/validate/job", &tried).await.is_ok_and(|verdict| verdict["Error"] == "") {
            (body, filled) = (tried, filled + 1);
        }
    }
    cluster.put(0, "/v1/jobs", &body).await.unwrap();
    filled
}

/// The JSON pointers of all strings.
fn texts(value: &Value) -> Vec<String> {
    let below = |name: String, inner| texts(inner).into_iter().map(move |rest| format!("/{name}{rest}"));
    match value {
        Value::String(_) => vec![String::new()],
        Value::Array(items) => {
            items.iter().enumerate().flat_map(|(at, item)| below(at.to_string(), item)).collect()
        }
        Value::Object(fields) => fields.iter().flat_map(|(name, field)| below(name.clone(), field)).collect(),
        _ => Vec::new(),
    }
}

fn with_text(value: &Value, pointer: &str) -> Value {
    let mut value = value.clone();
    *value.pointer_mut(pointer).unwrap() = json!(HOSTILE);
    value
}
