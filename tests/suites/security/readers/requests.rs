//! Makes requests for every operation of the OpenAPI document. Parameters and fields get their values by name.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use tests::csi;

use super::markers::{kind, resolved};
use super::objects::{SHARED, plain_job, waiting_job, with};
use super::world::World;

/// Flags that change only the form of an answer.
const FORMAL: [&str; 4] = ["pretty", "stale", "reverse", "follow"];

#[derive(Clone)]
pub(super) struct Request<'a> {
    pub(super) method: String,
    pub(super) route: &'a str,
    /// What the reference says about its rights.
    pub(super) rights: &'a str,
    /// With its query, which still lacks the namespace.
    pub(super) path: String,
    pub(super) body: Value,
}

pub(super) async fn all(world: &World) -> Vec<Request<'_>> {
    let (values, mut all) = (values(world).await, Vec::new());
    for (route, methods) in world.document["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap().iter().filter(|(method, _)| *method != "post")
        {
            let (rights, path) = (operation["x-rights"].as_str().unwrap_or_default(), format!("{route}?"));
            let body = if operation["requestBody"].is_null() { Value::Null } else { json!({}) };
            let first = Request { method: method.to_uppercase(), route, rights, path, body };
            // A page's action is a request to one of the other routes.
            let most = if route.starts_with("/ui") && method == "put" { 1 } else { usize::MAX };
            all.extend(variants(first, &world.document, operation, &values).into_iter().take(most));
        }
    }
    all
}

/// Every combination of the known values, and each of those again with each single flag.
fn variants<'a>(first: Request<'a>, document: &Value, operation: &Value, values: &Value) -> Vec<Request<'a>> {
    let parameters = operation["parameters"].as_array().unwrap().iter();
    let parameters = parameters.map(|parameter| {
        (parameter["in"].as_str().unwrap(), parameter["name"].as_str().unwrap(), &parameter["schema"])
    });
    let body = resolved(document, &operation["requestBody"]["content"]["application/json"]["schema"]);
    let fields = body["properties"]
        .as_object()
        .into_iter()
        .flatten()
        .map(|(name, schema)| ("body", name.as_str(), schema));
    let (route, unknown) = (first.route, json!(["web"]));
    let (mut all, mut flags) = (vec![first], Vec::new());
    for (place, name, schema) in parameters.chain(fields) {
        let known =
            values[route].get(name).or(values[place].get(name)).or((place == "path").then_some(&unknown));
        if let Some(known) = known.and_then(Value::as_array) {
            all = all
                .iter()
                .flat_map(|request| known.iter().map(|value| request.with(place, name, value)))
                .collect();
        } else if kind(resolved(document, schema)) == "boolean" && !FORMAL.contains(&name) {
            flags.push((place, name));
        }
    }
    let flagged = flags
        .iter()
        .flat_map(|(place, name)| all.iter().map(|request| request.with(place, name, &json!(true))));
    all.iter().cloned().chain(flagged).collect()
}

impl Request<'_> {
    fn with(&self, place: &str, name: &str, value: &Value) -> Self {
        let (mut changed, text) =
            (self.clone(), value.as_str().map_or_else(|| value.to_string(), str::to_owned));
        match place {
            "path" => changed.path = self.path.replace(&format!("{{{name}}}"), &text),
            "body" => changed.body[name] = value.clone(),
            _ => changed.path += &format!("{name}={text}&"),
        }
        changed
    }
}

/// By place or route, and by name. None is an address, so no request makes the server call another.
async fn values(world: &World) -> Value {
    let ids = async |list: &str| -> Vec<Value> {
        let found = world.cluster.get(0, &format!("/v1/{list}namespace={}", world.team)).await.unwrap();
        found.as_array().unwrap().iter().take(3).map(|object| object["ID"].clone()).collect()
    };
    let (node, host) = (ids("nodes?").await, ids("volumes?type=host&").await);
    let volume = |id, more| json!([with(&csi::volume(id, "dirs", SHARED), more)]);
    let volumes =
        [volume("data", json!({})), volume("alias", json!({ "ExternalID": "data", "Name": "data" }))];
    let topics = [
        "*",
        "Job",
        "Allocation",
        "Evaluation",
        "Deployment",
        "Service",
        "Node",
        "CSIVolume",
        "CSIPlugin",
        "HostVolume",
        "Variable",
    ];
    let marked = |field| world.markers.clone().of(field);
    let in_team = |job| with(&job, json!({ "Namespace": world.team }));
    json!({
        "path": { "job": ["web", "batch", "cron", "scaled"], "alloc": ids("allocations?").await, "node": node,
            "eval": ids("evaluations?").await, "deployment": ids("deployments?").await,
            "volume": ["data", host[0], marked("volume.ID")], "name": [marked("job.TaskGroups.Services.Name")],
            "plugin": ["dirs"], "pool": ["default"], "namespace": [world.team], "what": ["ls", "cat"],
            "path": ["catalog/services", "health/state/any"] },
        "query": { "type": ["", "csi", "host", "stdout"], "plugin_id": ["dirs"], "task": ["main"], "node_id": ["", node[0]],
            "node": node, "path": ["alloc/logs/main.stdout.0"], "version": [0], "cas": [1], "snapshot_id": ["none"] },
        "body": { "Job": [plain_job("web"), in_team(waiting_job("last", "web"))], "JobID": ["web", "batch"], "Count": [2],
            "Target": [{ "Group": "g" }], "Volumes": volumes, "Volume": [{ "ID": host[0], "Name": "other" }],
            "Snapshots": [[{ "SourceVolumeID": "data" }]], "Items": [{ "key": "value" }], "Text": ["mq"], "Prefix": [""],
            "Context": ["all", "jobs", "volumes", "vars", "namespaces"], "DeploymentID": ids("deployments?").await },
        "/v1/event/stream": { "topic": topics, "index": [1] },
        "/v1/scaling/policy/{policy}": { "policy": ids("scaling/policies?").await },
        "/v1/operator/whatif": { "Job": [null, in_team(plain_job("web"))], "LostNode": node },
        "/v1/sentinel/policy/{policy}/dry-run": { "Name": ["web"], "Scope": ["submit-job"],
            "EnforcementLevel": ["advisory"], "Policy": ["print(job)\nmain = false"] },
        "/ui/{rest}": { "rest": pages(world).await },
    })
}

/// Follows the links that a management token is shown, to two pages of each kind.
async fn pages(world: &World) -> BTreeSet<String> {
    let (mut open, mut pages, mut kinds) = (vec!["jobs".to_owned()], BTreeSet::new(), Vec::new());
    while let Some(page) = open.pop() {
        let kind: Vec<_> = page.split('/').step_by(2).map(str::to_owned).collect();
        if kinds.iter().filter(|visited| **visited == kind).count() == 2 || !pages.insert(page.clone()) {
            continue;
        }
        kinds.push(kind);
        let (_, text) =
            world.ask(&world.root, &format!("GET /ui/{page}?namespace={}", world.team), &Value::Null).await;
        let links = text.split("href=\"/ui/").skip(1).filter_map(|rest| rest.split(['"', '?', '#']).next());
        open.extend(links.filter(|link| !link.contains("dirs")).map(str::to_owned));
    }
    pages
}
