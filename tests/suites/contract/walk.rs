//! Calls the routes that the recordings do not cover, through the tap, on an agent with a running job.

use eventually::blocking::eventually;
use serde_json::{Value, json};
use tests::job::raw_exec;

use super::agent::Agent;

/// The requests in order, as `METHOD path` and body. `{…}` is replaced by an id. All must succeed.
fn requests() -> Vec<(&'static str, Value)> {
    let none = || Value::Null;
    vec![
        ("GET /v1/job/walk/explain", none()),
        ("GET /v1/job/walk/actions", none()),
        ("GET /v1/job/walk/services", none()),
        ("GET /v1/job/walk/versions?diffs=true", none()),
        ("GET /v1/jobs/statuses", none()),
        ("PUT /v1/jobs/statuses", json!({ "Jobs": [{ "ID": "walk", "Namespace": "default" }] })),
        ("PUT /v1/jobs/parse", json!({ "JobHCL": "job \"a\" {}", "Canonicalize": true })),
        ("PUT /v1/validate/job", raw_exec("walk", "service", 1, "/bin/true", &[])),
        ("PUT /v1/job/walk/evaluate", json!({ "JobID": "walk" })),
        ("GET /v1/evaluation/{eval}/explain", none()),
        ("GET /v1/evaluation/{eval}?related=true", none()),
        ("GET /v1/evaluations/count", none()),
        ("GET /v1/allocation/{alloc}", none()),
        ("GET /v1/allocation/{alloc}/services", none()),
        ("GET /v1/allocation/{alloc}/checks", none()),
        ("GET /v1/allocations?resources=true", none()),
        ("GET /v1/client/allocation/{alloc}/stats", none()),
        ("GET /v1/client/fs/ls/{alloc}?path=/", none()),
        ("GET /v1/client/fs/stat/{alloc}?path=/alloc", none()),
        ("GET /v1/client/fs/logs/{alloc}?task=main&type=stdout", none()),
        ("GET /v1/client/stats", none()),
        ("GET /v1/client/identity", none()),
        ("PUT /v1/client/admit?node_id={node}", none()),
        ("PUT /v1/node/{node}/repair", none()),
        ("PUT /v1/client/identity/renew", json!({ "NodeID": "{node}" })),
        ("GET /v1/client/metadata", none()),
        ("PUT /v1/client/metadata", json!({ "Meta": { "rack": "r1", "gone": null } })),
        // A harmless signal, because the task is restarted next.
        ("PUT /v1/client/allocation/{alloc}/signal", json!({ "Signal": "SIGCONT", "Task": "main" })),
        ("PUT /v1/client/allocation/{alloc}/restart", json!({ "TaskName": "main" })),
        ("GET /v1/nodes?resources=true&os=true", none()),
        ("GET /v1/node/{node}", none()),
        ("GET /v1/node/{node}/allocations", none()),
        ("PUT /v1/node/{node}/evaluate", none()),
        ("PUT /v1/node/{node}/eligibility", json!({ "Eligibility": "ineligible" })),
        ("PUT /v1/node/{node}/drain", json!({ "DrainSpec": null, "MarkEligible": true })),
        ("PUT /v1/volume/host/create", json!({ "Volume": { "Name": "made", "PluginID": "mkdir" } })),
        (
            "PUT /v1/volume/host/register",
            json!({ "Volume": { "Name": "usr", "NodeID": "{node}", "HostPath": "/usr" } }),
        ),
        (
            "PUT /v1/client/volume",
            json!({ "ID": "{eval}", "Name": "v", "Namespace": "default", "NodeID": "{node}", "PluginID": "mkdir" }),
        ),
        ("GET /v1/volume/host/{eval}", none()),
        ("GET /v1/volumes?type=host", none()),
        ("DELETE /v1/volume/host/{eval}", none()),
        ("DELETE /v1/client/volume/{eval}", none()),
        ("GET /v1/agent/self", none()),
        ("GET /v1/agent/servers", none()),
        ("GET /v1/agent/health", none()),
        ("GET /v1/agent/schedulers", none()),
        ("GET /v1/agent/schedulers/config", none()),
        ("PUT /v1/agent/join?address=127.0.0.1:1", none()),
        ("PUT /v1/agent/force-leave?node=unknown", none()),
        ("PUT /v1/agent/reload", none()),
        ("GET /v1/metrics", none()),
        ("GET /v1/openapi.json", none()),
        ("GET /ui/", none()),
        ("PUT /ui/jobs/run", none()),
        ("GET /v1/acl/token/self", none()),
        ("PUT /v1/acl/identity/client-introduction-token", json!({ "NodeName": "n" })),
        ("PUT /v1/namespace", json!({ "Name": "other", "Capabilities": { "EnabledTaskDrivers": ["exec"] } })),
        ("GET /v1/namespace/other", none()),
        ("PUT /v1/node/pools", json!({ "Name": "pool" })),
        ("GET /v1/node/pools", none()),
        ("GET /v1/node/pool/default/jobs", none()),
        ("PUT /v1/var/a/b", json!({ "Items": { "k": "v" } })),
        ("PUT /v1/var/a/lock?lock-acquire", json!({ "Items": { "k": "v" }, "Lock": { "TTL": "15s" } })),
        ("GET /v1/vars", none()),
        ("PUT /v1/search", json!({ "Context": "all", "Prefix": "wa" })),
        ("PUT /v1/search/fuzzy", json!({ "Context": "all", "Text": "walk" })),
        ("PUT /v1/operator/whatif", json!({ "Drain": "{node}" })),
        ("PUT /v1/operator/rebalance", json!({ "Moves": [] })),
        ("PUT /v1/operator/notifications", json!({ "HeartbeatURL": "{agent}/v1/status/leader" })),
        ("GET /v1/operator/notifications", none()),
        ("GET /v1/ingress/hosts", none()),
        ("PUT /v1/operator/notifications/test", none()),
        ("DELETE /v1/operator/notifications", none()),
        ("PUT /v1/operator/autopilot/configuration", json!({ "CleanupDeadServers": true })),
        ("GET /v1/operator/autopilot/health", none()),
        ("GET /v1/operator/keyring/keys", none()),
        ("PUT /v1/operator/keyring/rotate", none()),
        ("PUT /v1/operator/keyring/rotate", none()),
        ("PUT /v1/system/reconcile/summaries", none()),
        ("PUT /v1/allocation/{alloc}/stop", none()),
        ("PUT /v1/operator/raft/transfer-leadership?id={server}", none()),
        ("DELETE /v1/var/a/b", none()),
        ("DELETE /v1/job/walk", none()),
        ("PUT /v1/client/gc", none()),
        ("GET /v1/client/gc", none()),
        ("PUT /v1/system/gc", none()),
        ("PUT /v1/node/{node}/copies", json!({})),
        ("PUT /v1/node/{node}/purge", none()),
    ]
}

/// The requests that only succeed after work in the background. Each waits until a `GET` of its own path succeeds.
const DELAYED: [&str; 2] = ["GET /v1/volume/host/{eval}", "GET /v1/operator/autopilot/health"];

/// Routes that stream until the client disconnects, each with the text up to which it is read.
const STREAMS: [(&str, &str); 2] = [
    ("/v1/event/stream?index=1", r#""ClientStatus":"running""#),
    ("/v1/agent/monitor?log_level=trace", r#"{"Data":"#),
];

fn read(agent: &Agent, path: &str) -> Value {
    serde_json::from_str(&agent.get(path).unwrap()).unwrap()
}

/// Runs a job and sends every request. Returns the failures.
pub(crate) fn ask_everything(agent: &Agent) -> Vec<String> {
    let mut job = raw_exec("walk", "service", 1, "/bin/sleep", &["600"]);
    job["Job"]["TaskGroups"][0]["Services"] = json!([{ "Name": "walk", "Provider": "nomad", "Tags": ["t"] }]);
    let (status, body) = agent.ask("PUT", "/v1/jobs", &job.to_string()).unwrap();
    assert_eq!(status, 200, "{body}");
    let alloc = eventually("the start of the job", || {
        let (_, body) = agent.ask("GET", "/v1/job/walk/allocations", "").unwrap();
        let all: Vec<Value> = serde_json::from_str(&body).unwrap();
        all.into_iter().find(|alloc| alloc["ClientStatus"] == "running").ok_or_else(|| (body, agent.log()))
    });
    let id = |key: &str| alloc[key].as_str().unwrap().to_owned();
    let server =
        read(agent, "/v1/operator/raft/configuration")["Servers"][0]["ID"].as_str().unwrap().to_owned();
    let ids = [
        ("{alloc}", id("ID")),
        ("{eval}", id("EvalID")),
        ("{node}", id("NodeID")),
        ("{server}", server),
        ("{agent}", agent.address()),
    ];
    let filled = |text: &str| ids.iter().fold(text.to_owned(), |text, (name, id)| text.replace(name, id));
    let mut refused = Vec::new();
    for (path, awaited) in STREAMS {
        let recorded = agent.listen(path, awaited);
        if !recorded.contains("HTTP/1.1 200") || !recorded.contains(awaited) {
            refused.push(format!("GET {path}: {recorded}"));
        }
    }
    for (question, body) in requests() {
        let (method, path) = question.split_once(' ').unwrap();
        let body = if body.is_null() { String::new() } else { filled(&body.to_string()) };
        if DELAYED.contains(&question) {
            eventually(question, || agent.get(&filled(path)));
        }
        match agent.ask(method, &filled(path), &body) {
            Some((status, _)) if (200..300).contains(&status) => {}
            other => refused.push(format!("{question}: {other:?}")),
        }
    }
    // The key between two rotations has encrypted nothing.
    let keys = read(agent, "/v1/operator/keyring/keys");
    let idle = keys.as_array().unwrap().iter().filter(|key| key["State"] == "inactive");
    let idle = idle.max_by_key(|key| key["CreateIndex"].as_u64()).unwrap();
    let path = format!("/v1/operator/keyring/key/{}", idle["KeyID"].as_str().unwrap());
    let (status, body) = agent.ask("DELETE", &path, "").unwrap();
    if status != 200 {
        refused.push(format!("DELETE {path}: {status} {body}"));
    }
    refused
}
