//! The operator's rules hold on every way to a job version or a child, and a job decides nothing that is theirs.

use serde_json::{Value, json};

use super::{accepted, job, refused};
use crate::setups::agent::{Agent, eventually};

const DISABLED: &str = "used task driver \"raw_exec\" is not allowed";

fn disable_raw_exec(agent: &Agent) {
    let namespace = json!({ "Name": "default", "Capabilities": { "DisabledTaskDrivers": ["raw_exec"] } });
    accepted(agent, "/v1/namespace/default", &namespace);
}

/// The job with a task that fails, under another driver.
fn mocked(mut job: Value) -> Value {
    let task = &mut job["Job"]["TaskGroups"][0]["Tasks"][0];
    (task["Driver"], task["Config"]) = (json!("mock_driver"), json!({ "start_error": "no" }));
    job
}

#[test]
fn a_disabled_driver_stays_disabled_on_every_way_in() {
    let agent = Agent::start(&["-dev", "-client=false"], "");
    let with = |mut job: Value, key: &str, value: Value| {
        job["Job"][key] = value;
        job
    };
    for job in [
        job("old", "batch", "true"),
        mocked(job("old", "batch", "true")),
        job("scaled", "batch", "true"),
        job("stopped", "service", "true"),
        with(job("dispatched", "batch", "true"), "ParameterizedJob", json!({})),
        with(job("periodic", "batch", "true"), "Periodic", json!({ "Specs": ["* * * * * * *"] })),
    ] {
        accepted(&agent, "/v1/jobs", &job);
    }
    agent.run(&["job", "stop", "-detach", "stopped"]).ok();
    disable_raw_exec(&agent);

    let scale = |count| json!({ "Count": count, "Target": { "Group": "g" } });
    refused(&agent, "/v1/jobs", &job("new", "batch", "true"), DISABLED);
    refused(&agent, "/v1/job/old/revert", &json!({ "JobID": "old", "JobVersion": 0 }), DISABLED);
    refused(&agent, "/v1/job/scaled/scale", &scale(2), DISABLED);
    refused(&agent, "/v1/job/dispatched/dispatch", &json!({}), DISABLED);
    refused(&agent, "/v1/job/periodic/periodic/force", &json!({}), DISABLED);
    assert!(agent.run(&["job", "start", "-detach", "stopped"]).failed(1).contains(DISABLED));
    agent.wait_for_log("a periodic job launches no child: used task driver");
    accepted(&agent, "/v1/job/scaled/scale", &scale(0));
}

#[test]
fn a_failed_deployment_does_not_return_to_a_disabled_driver() {
    let agent = Agent::with_node(&["-dev"], "");
    let mut web = job("web", "service", "sleep 600");
    web["Job"]["Update"] = json!({ "AutoRevert": true, "MinHealthyTime": 1, "ProgressDeadline": 0 });
    accepted(&agent, "/v1/jobs", &web);
    eventually("a stable version", || agent.get("/v1/job/web")["Stable"].as_bool()?.then_some(()));
    disable_raw_exec(&agent);
    accepted(&agent, "/v1/jobs", &mocked(web));
    let failed = eventually("the failure", || {
        Some(agent.get("/v1/job/web/deployment")).filter(|deployment| deployment["Status"] == "failed")
    });
    assert!(
        failed["StatusDescription"].to_string().contains("its namespace no longer allows it"),
        "{failed}"
    );
    assert_eq!(agent.get("/v1/job/web")["Version"], 1);
}

#[test]
fn rules_of_a_namespace_that_are_not_built_are_refused() {
    let agent = Agent::start(&["-dev", "-client=false"], "");
    for (key, rule, why) in [
        ("VaultConfiguration", json!({ "Denied": ["a"] }), "invalid vault configuration"),
        ("ConsulConfiguration", json!({ "Denied": ["a"] }), "invalid consul configuration"),
    ] {
        refused(&agent, "/v1/namespace/a", &json!({ "Name": "a", key: rule }), why);
    }
}

#[test]
fn a_client_agent_is_closed_until_it_has_heard_from_a_server() {
    let (dir, silent) = (tempfile::tempdir().unwrap(), std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    let (dir, server) = (dir.path().display(), silent.local_addr().unwrap());
    drop(silent);
    let config = format!(
        "bind_addr = \"127.0.0.1\"\ndata_dir = \"{dir}\"\nclient {{\n enabled = true\n servers = [\"{server}\"]\n}}\n"
    );
    let agent = Agent::start(&[], &config);
    refused(&agent, "/v1/client/metadata", &json!({ "Meta": { "planted": "yes" } }), "No cluster leader");
}
