//! Jobs that are rare but legal: odd ids, forgotten quotes, optional keys, and children of children.

use serde_json::{Value, json};

use crate::setups::agent::{Agent, eventually, job};

/// A job with further fields.
fn with(id: &str, kind: &str, script: &str, fields: &Value) -> Value {
    let mut body: Value = serde_json::from_str(&job(id, kind, script, "")).unwrap();
    body["Job"].as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    body
}

fn dispatch(agent: &Agent, id: &str) -> String {
    let answer = agent.run(&["job", "dispatch", "-detach", id]).ok();
    answer.split_whitespace().find(|word| word.contains("/dispatch-")).unwrap().to_owned()
}

#[test]
fn an_optional_key_that_a_dispatch_leaves_out_is_empty() {
    let agent = Agent::with_node(&["-dev"], "");
    let mut body = with(
        "export",
        "batch",
        "echo \"<$V>\"",
        &json!({ "ParameterizedJob": { "MetaOptional": ["since"] } }),
    );
    body["Job"]["TaskGroups"][0]["Tasks"][0]["Env"] = json!({ "V": "${NOMAD_META_since}" });
    agent.submit(&body.to_string());
    assert_eq!(agent.output(&dispatch(&agent, "export"), 1), "<>\n");
}

#[test]
fn a_preserved_count_is_brought_within_the_new_limits() {
    let agent = Agent::with_node(&["-dev"], "");
    for (count, max) in [(4, 6), (2, 3)] {
        let mut body = with("web", "service", "true", &json!({ "Datacenters": ["nowhere"] }));
        let group = &mut body["Job"]["TaskGroups"][0];
        (group["Count"], group["Scaling"]) = (json!(count), json!({ "Min": 1, "Max": max }));
        agent.file("web.json", &body.to_string());
        agent.run(&["job", "run", "-detach", "-preserve-counts", "-json", "web.json"]).ok();
    }
    assert_eq!(agent.get("/v1/job/web")["TaskGroups"][0]["Count"], 3);
}

#[test]
fn an_id_that_a_path_cannot_address_gets_a_warning_and_can_be_stopped() {
    let agent = Agent::with_node(&["-dev"], "");
    for id in ["billing/summary", "a/periodic/force", "a/versions/b/tag", "..", "a/./b"] {
        agent.file("job.json", &job(id, "batch", "true", ""));
        let said = agent.run(&["job", "run", "-detach", "-json", "job.json"]).ok();
        assert!(said.contains(&format!("Job ID {id:?}")), "{said}");
        agent.run(&["job", "stop", "-detach", "-purge", id]).ok();
        assert_eq!(agent.get("/v1/jobs"), json!([]), "{id}");
    }
    agent.submit(&job("summary/tag", "batch", "true", ""));
}

#[test]
fn a_word_without_its_quotes_gets_a_warning() {
    let agent = Agent::with_node(&["-dev"], "");
    agent.file("web.hcl", "job \"web\" {\n datacenters = [dc1]\n task \"t\" {\n driver = raw_exec\n }\n}\n");
    let done = agent.run(&["job", "validate", "web.hcl"]);
    let said = done.text() + &done.errors();
    assert!(
        said.contains("write \"dc1\" with quotes") && said.contains("write \"raw_exec\" with quotes"),
        "{said}"
    );
}

#[test]
fn a_child_whose_parent_is_gone_is_listed() {
    let agent = Agent::with_node(&["-dev"], "");
    agent.submit(&with("encode", "batch", "exec sleep 600", &json!({ "ParameterizedJob": {} })).to_string());
    let child = dispatch(&agent, "encode");
    agent.run(&["job", "stop", "-detach", "-purge", "-yes", "encode"]).ok();
    assert_eq!(agent.get("/v1/jobs/statuses")[0]["ID"], child);
    let page = agent.run(&["operator", "api", "/ui/jobs"]).ok();
    assert!(page.contains(&child), "{page}");
}

#[test]
fn a_launch_of_a_dispatched_job_has_the_identity_of_the_registered_one() {
    let agent = Agent::with_node(&["-dev"], "");
    let fields = json!({ "ParameterizedJob": {}, "Periodic": { "Specs": ["0 0 1 1 *"] } });
    let mut body = with("report", "batch", "echo $NOMAD_TOKEN", &fields);
    body["Job"]["TaskGroups"][0]["Tasks"][0]["Identity"] = json!({ "Env": true });
    agent.submit(&body.to_string());
    agent.run(&["job", "periodic", "force", "-detach", &dispatch(&agent, "report")]).ok();
    let launch =
        eventually("the launch", || agent.get("/v1/allocations")[0]["JobID"].as_str().map(str::to_owned));
    let token = agent.output(&launch, 1);
    let claims = base64::Engine::decode(
        &base64::engine::general_purpose::URL_SAFE_NO_PAD,
        token.split('.').nth(1).unwrap(),
    );
    assert_eq!(serde_json::from_slice::<Value>(&claims.unwrap()).unwrap()["nomad_job_id"], "report");
}

#[test]
fn whatif_finds_nothing_to_do_for_an_unchanged_job_with_dependencies() {
    let agent = Agent::with_node(&["-dev"], "");
    let fields = json!({ "DependsOn": [{ "Job": "first", "Condition": "complete" }] });
    let second = with("second", "batch", "true", &fields).to_string();
    agent.submit(&job("first", "batch", "true", ""));
    agent.submit(&second);
    eventually("the work", || agent.get("/v1/job/second/allocations")[0]["ClientStatus"] == "complete");
    agent.file("question.json", &second);
    let answer = agent.run(&["operator", "whatif", "-json", "-job", "question.json"]).ok();
    assert!(!answer.contains("second.g[0]"), "{answer}");
}
