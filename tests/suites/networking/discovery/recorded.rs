//! Fills the catalogue with the services of `tests/consul`, and compares the answers with Consul's, field by field.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{api_port, check, free_port, get, recorded_dns, request, run_job, script_check};
use crate::setups::agent::{Agent, eventually};

/// Requests whose answers describe Consul itself, with the fields that are compared all the same.
const OF_CONSUL: [(&str, &[&str]); 4] = [
    (
        "/v1/agent/self",
        &["/Config/Datacenter", "/Config/NodeName", "/Member/Addr", "/Member/Tags/segment", "/Meta"],
    ),
    ("/v1/agent/members", &["/0/Name", "/0/Addr", "/0/Status"]),
    ("/v1/status/leader", &[]),
    ("/v1/status/peers", &[]),
];

pub(super) fn steps(file: &str) -> Vec<Value> {
    let path = format!("{}/consul/{file}.json", env!("CARGO_MANIFEST_DIR"));
    serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap()
}

/// A `service` block on the port that [`network`] labels by its number. Nothing listens there.
pub(super) fn service(name: &str, address: &str, port: u16, more: &str) -> String {
    format!("service {{\n name = {name:?}\n address = {address:?}\n port = \"p{port}\"\n {more}\n }}\n")
}

pub(super) fn network(ports: impl IntoIterator<Item = u16>) -> String {
    let ports: String =
        ports.into_iter().map(|port| format!("port \"p{port}\" {{ static = {port} }}\n")).collect();
    format!("network {{\n{ports}}}\n")
}

fn fill(agent: &Agent) {
    let api = api_port(agent);
    let probe = |kind: &str| check(&format!("address_mode = \"host\"\n port = \"p{api}\"\n type = {kind}"));
    let web = |address, port, tag: &str, path: &str| {
        let check = probe(&format!("\"http\"\n path = {path:?}"));
        service(
            "web",
            address,
            port,
            &format!("tags = [\"traefik.enable=true\", {tag:?}]\n meta {{ team = \"red\" }}\n {check}"),
        )
    };
    let group = [
        network([28080, 28081, 28082, 28099, api]),
        web("127.0.0.1", 28080, "v1", "/v1/regions"),
        web("127.0.0.2", 28081, "v2", "/v1/regions?second"),
        web("127.0.0.1", 28099, "v1", "/v1/job/nothing"),
        service("db", "", 28082, &format!("tags = [\"primary\", \"urlprefix-/db\"]\n {}", probe("\"tcp\""))),
        service(
            "script",
            "",
            28082,
            &format!("tags = [\"with.dot\", \"under_score\"]\n {}", script_check("true")),
        ),
        "service { name = \"noport\" }".to_owned(),
    ];
    run_job(agent, "services", &group.concat(), "");
}

/// Masks ids, indexes and the words of probes, drops Consul's own service, and orders what ids would order.
fn masked(value: &Value) -> Value {
    let sorted = |items: &mut dyn Iterator<Item = &Value>| {
        let mut items: Vec<Value> = items.filter(|item| item["Service"] != "consul").map(masked).collect();
        items.sort_by_cached_key(|item| item.is_object().then(|| item.to_string()));
        Value::from(items)
    };
    match value {
        Value::String(id) if id.starts_with("_nomad-") => json!(id[..11]),
        Value::Array(items) => sorted(&mut items.iter()),
        Value::Object(fields) if fields.keys().any(|key| key.starts_with("_nomad-")) => {
            json!({"by id": sorted(&mut fields.values())})
        }
        Value::Object(fields) => {
            let varies = |key: &str| {
                ["CreateIndex", "ModifyIndex", "ContentHash", "Output"].contains(&key)
                    || key == "ID" && fields.contains_key("Datacenter")
            };
            let kept = fields.iter().filter(|(key, _)| *key != "consul");
            kept.map(|(key, field)| (key, if varies(key) { Value::Null } else { masked(field) })).collect()
        }
        plain => plain.clone(),
    }
}

fn compare(port: u16, step: &Value, own_id: &str, index: u64) {
    let recorded_id = "_nomad-task-11111111-1111-4111-8111-111111111111-group-web-web-http";
    let path =
        step["path"].as_str().unwrap().replace(recorded_id, own_id).replace("<index>", &index.to_string());
    let began = std::time::Instant::now();
    let answer = request(step["method"].as_str().unwrap(), port, &path, "");
    assert!(step["blocked"].is_null() || began.elapsed().as_secs() >= 1, "{path} did not wait");
    if step["method"] != "GET" {
        return assert!(answer.status == 405 && answer.body.to_string().contains("only reads"), "{answer:?}");
    }
    assert_eq!(answer.status, step["status"], "{path}: {answer:?}");
    assert!(
        step["headers"]["X-Consul-Index"].is_null() || step["status"] == 400 || answer.index >= index,
        "{path}"
    );
    match OF_CONSUL.iter().find(|(listed, _)| *listed == path) {
        Some((_, fields)) => {
            fields.iter().for_each(|at| assert_eq!(answer.body.pointer(at), step["body"].pointer(at), "{at}"))
        }
        None if step["body"] == "(as without index)" => {
            assert_eq!(answer.body, get(port, "/v1/health/service/web").body)
        }
        None => assert_eq!(masked(&answer.body).to_string(), masked(&step["body"]).to_string(), "{path}"),
    }
}

#[test]
fn reads_and_dns_questions_get_consuls_answers() {
    let (port, dns) = (free_port(), free_port());
    let config = format!("name = \"node-1\"\ndiscovery {{\n consul_port = {port}\n dns_port = {dns}\n}}\n");
    let _bridge = tests::reserve::alone(super::bridge::PORT_53);
    let agent = Agent::with_node(&["-dev"], &config);
    fill(&agent);
    let index = eventually("a result of every check", || {
        let answer = get(port, "/v1/health/state/any");
        let probed =
            |check: &&Value| check["Status"] == "passing" || check["Type"] == "http" && check["Output"] != "";
        (answer.body.as_array()?.iter().filter(probed).count() == 6).then_some(answer.index)
    });
    // After the checks' results, because the index of the keys is compared with theirs.
    request("PUT", api_port(&agent), "/v1/var/app", r#"{"Items": {"greeting": "hello", "empty": ""}}"#);
    agent.run(&["var", "put", "app/conf", "json={\"a\":1}"]).ok();
    let id = get(port, "/v1/catalog/service/WEB").body[0]["ServiceID"].as_str().unwrap().to_owned();
    // `/` leads to Consul's web interface, and its free edition has no namespaces.
    for step in ["agent", "catalog", "health", "kv", "queries"]
        .into_iter()
        .flat_map(steps)
        .filter(|step| step["path"] != "/" && step["step"] != "namespace in the free edition")
    {
        compare(port, &step, &id, index);
    }
    let sick = get(port, "/v1/health/service/web?filter=Checks.Status%3D%3Dcritical").body;
    assert_eq!(
        sick.as_array().unwrap().iter().map(|one| one["Service"]["Port"].as_u64()).collect::<BTreeSet<_>>(),
        [Some(28099)].into()
    );
    recorded_dns::compare(&agent, dns);

    let index = get(port, "/v1/health/service/db").index;
    let waiting = std::thread::spawn(move || get(port, &format!("/v1/health/service/db?index={index}")));
    agent.run(&["job", "stop", "-detach", "services"]).ok();
    let woken = waiting.join().unwrap();
    assert!(woken.index > index && woken.body == json!([]), "{woken:?}");
}

#[test]
fn a_reader_sees_what_its_token_may_read() {
    let port = free_port();
    let agent =
        Agent::start(&["-dev"], &format!("acl {{ enabled = true }}\ndiscovery {{ consul_port = {port} }}\n"));
    let root = eventually("a token", || {
        request("POST", api_port(&agent), "/v1/acl/bootstrap", "").body["SecretID"]
            .as_str()
            .map(str::to_owned)
    });
    let put = |path: &str, body: Value| -> Value {
        let sent = ureq::put(format!("{}/v1/{path}", agent.address))
            .header("x-nomad-token", &root)
            .send(body.to_string());
        serde_json::from_str(&sent.unwrap().body_mut().read_to_string().unwrap()).unwrap_or_default()
    };
    put("namespace", json!({"Name": "other"}));
    for namespace in ["default", "other"] {
        let job = crate::setups::agent::job(
            "j",
            "service",
            "exec sleep 600",
            &format!(r#""Services": [{{"Name": "{namespace}"}}],"#),
        );
        put(&format!("jobs?namespace={namespace}"), serde_json::from_str(&job).unwrap());
    }
    for path in ["var/open", "var/closed"] {
        put(path, json!({"Items": {"a": "b"}}));
    }
    let rules = "namespace \"default\" {\n capabilities = [\"read-job\"]\n variables {\n path \"open\" { capabilities = [\"read\"] }\n }\n }";
    put("acl/policy/reader", json!({"Name": "reader", "Rules": rules}));
    let token = put("acl/token", json!({"Type": "client", "Policies": ["reader"]}));
    let read = |path: &str, token: &str| get(port, &format!("/v1/{path}?keys&token={token}"));
    eventually("both services", || {
        (read("catalog/services", &root).body == json!({"default": [], "other": []})).then_some(())
    });
    let seen = ["catalog/services", "health/service/other", "catalog/nodes", "kv/"]
        .map(|path| read(path, token["SecretID"].as_str().unwrap()).body);
    assert_eq!(seen, [json!({"default": []}), json!([]), json!([]), json!(["open/a"])]);
    assert_eq!(["catalog/services", "agent/self", "kv/open/a"].map(|path| read(path, "").status), [403; 3]);
}
