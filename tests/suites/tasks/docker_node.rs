//! An agent beside a real Docker engine.

use std::process::Command;

use serde_json::{Value, json};

use crate::nodes::hosts::can;
use crate::setups::agent::{Agent, Done, eventually, job};

#[test]
fn the_older_spelling_of_dockers_settings_takes_effect() {
    if !can("docker info") {
        return;
    }
    for allowed in [true, false] {
        let options =
            format!("\"docker.privileged.enabled\" = {allowed}\n\"docker.volumes.enabled\" = {allowed}");
        let agent = Agent::with_node(&["-dev"], &format!("client {{ options {{\n{options}\n}} }}"));
        let path = format!("/v1/node/{}", agent.get("/v1/nodes")[0]["ID"].as_str().unwrap());
        eventually("the driver", || agent.get(&path)["Attributes"]["driver.docker"].is_string());
        for setting in ["privileged", "volumes"] {
            let found = &agent.get(&path)["Attributes"][format!("driver.docker.{setting}.enabled")];
            assert_eq!(found == "true", allowed, "{setting}");
        }
    }
}

#[test]
fn an_image_for_another_processor_is_named_as_such() {
    if !can("docker info") {
        return;
    }
    let image = format!("drover-test-foreign:{}", std::process::id());
    // Its loader is missing, so the program fails as one for another processor does.
    let mut load = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/runs/image-for"));
    Done(load.args(["s390x", "/bin/true", &image]).output().unwrap()).ok();
    let agent = Agent::with_node(&["-dev"], "");
    let mut job: Value = serde_json::from_str(&job("foreign", "batch", "", "")).unwrap();
    let task = &mut job["Job"]["TaskGroups"][0]["Tasks"][0];
    task["Driver"] = json!("docker");
    task["Config"] = json!({ "image": image, "command": "/bin/true" });
    agent.submit(&job.to_string());
    eventually("the cause", || {
        agent.run(&["job", "explain", "foreign"]).text().contains("Its image is for s390x, and this node has")
    });
    agent.run(&["job", "stop", "-detach", "foreign"]).ok();
    eventually("the removal of the image", || {
        Command::new("docker").args(["image", "rm", &image]).output().unwrap().status.success()
    });
}
