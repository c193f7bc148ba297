//! Root keys are prepublished, rotate by their threshold, and stay while something needs them.

use serde_json::Value;

use crate::setups::agent::{Agent, eventually, job};

fn ids(agent: &Agent, state: &str) -> Vec<String> {
    let keys = agent.get("/v1/operator/keyring/keys");
    let wanted = keys.as_array().into_iter().flatten().filter(|key| key["State"] == state);
    wanted.map(|key| key["KeyID"].as_str().unwrap().to_owned()).collect()
}

fn active(agent: &Agent) -> String {
    eventually("an active key", || ids(agent, "active").pop())
}

fn is_published(agent: &Agent, id: &str) -> bool {
    agent.get("/.well-known/jwks.json")["keys"].as_array().unwrap().iter().any(|key| key["kid"] == id)
}

#[test]
fn a_prepublished_key_waits_for_its_time_also_across_a_restart() {
    let data = tempfile::tempdir().unwrap();
    let flags = ["-server", "-bootstrap-expect=1", "-bind=127.0.0.1"];
    // This server makes its first key itself, as every server outside the tests does.
    let own_key = ["env", "-u", "DROVER_TEST_SIGNING_KEY"];
    let start = || Agent::start_under(&own_key, &flags, &format!("data_dir = {:?}", data.path()));
    let mut agent = start();
    let rotate = |flags: &[&str]| agent.run(&[&["operator", "root", "keyring", "rotate"], flags].concat());
    let first = active(&agent);
    assert!(rotate(&["-prepublish=1h", "-full"]).failed(1).contains("full cannot be used"));
    assert!(rotate(&["-prepublish=1h"]).ok().contains("prepublished"));
    let replaced = ids(&agent, "prepublished").remove(0);
    assert!(is_published(&agent, &replaced) && active(&agent) == first);
    let next = rotate(&["-prepublish=3s", "-verbose"]).ok();
    assert!(ids(&agent, "inactive").contains(&replaced));
    agent.end();
    let agent = start();
    eventually("the activation", || next.contains(&active(&agent)));
    assert!(is_published(&agent, &first) && ids(&agent, "prepublished").is_empty());
}

#[test]
fn keys_rotate_and_go_when_no_variable_and_no_task_needs_them() {
    let times =
        r#"root_key_rotation_threshold = "1s"  root_key_gc_threshold = "1ms"  root_key_gc_interval = "1s""#;
    let agent = Agent::with_node(&["-dev"], &format!("server {{ {times} }}"));
    agent.run(&["var", "put", "a", "k=v"]).ok();
    let successor = || {
        let old = active(&agent);
        eventually("a rotation", || Some(active(&agent)).filter(|new| *new != old))
    };
    let unused = successor();
    successor();
    let mut holder: Value =
        serde_json::from_str(&job("holder", "service", "echo up; exec sleep 600", "")).unwrap();
    holder["Job"]["TaskGroups"][0]["Tasks"][0]["Identity"] = serde_json::json!({ "Env": true });
    agent.submit(&holder.to_string());
    agent.output("holder", 1);
    let held = active(&agent);
    eventually("the removal of the unused key", || !is_published(&agent, &unused));
    // These take longer than the thresholds and the interval together.
    (0..4).for_each(|_| drop(successor()));
    assert!(is_published(&agent, &held));
    agent.run(&["job", "stop", "-detach", "holder"]).ok();
    eventually("the removal of the task's key", || !is_published(&agent, &held));
    assert_eq!(agent.get("/v1/var/a")["Items"]["k"], "v");
}
