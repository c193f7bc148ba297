//! A plugin provides secrets, and a job cannot change what it runs or whom it serves.

use std::os::unix::fs::PermissionsExt;

use nix::sys::signal::Signal;
use serde_json::{Value, json};

use super::{accepted, job};
use crate::setups::agent::{Agent, eventually};

const PLUGIN: &str = r#"#!/bin/sh
case "$CPI_OPERATION $1 $2" in
"fingerprint fingerprint ") echo '{"type": "secrets", "version": "0.1.0"}' ;;
"fetch fetch missing") echo "{\"result\": {}, \"error\": \"nothing for $KEY\"}" ;;
*) echo "{\"result\": {\"all\": \"$2 $KEY $NOMAD_NAMESPACE $NOMAD_JOB_ID\"}}" ;;
esac
"#;

#[test]
fn a_plugin_provides_secrets() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::create_dir(dir.path().join("secrets")).unwrap();
    let plugin = dir.path().join("secrets/mine");
    std::fs::write(&plugin, PLUGIN).unwrap();
    std::fs::set_permissions(&plugin, PermissionsExt::from_mode(0o755)).unwrap();
    let agent = Agent::with_node(&["-dev"], &format!("client {{ common_plugin_dir = {:?} }}", dir.path()));
    agent.run(&["var", "put", "nomad/jobs", "key=credential"]).ok();
    let run = |id: &str, secrets: Value| {
        let mut job = job(id, "batch", "echo ${secret.s.all}");
        job["Job"]["TaskGroups"][0]["Tasks"][0]["Secrets"] = secrets;
        accepted(&agent, "/v1/jobs", &job);
    };
    for (id, name) in [("works", "NOMAD_JOB_ID"), ("missing", "OTHER"), ("reserved", "LD_PRELOAD")] {
        let env = json!({ "KEY": "${secret.v.key}", name: "other" });
        let own = json!({ "Name": "s", "Provider": "mine", "Path": "${NOMAD_JOB_ID}", "Env": env });
        run(id, json!([own, { "Name": "v", "Provider": "nomad", "Path": "nomad/jobs" }]));
    }
    assert_eq!(agent.output("works", 1), "works credential default works\n");
    for (id, event) in [("missing", "nothing for [redacted]"), ("reserved", "env cannot set")] {
        eventually(event, || agent.get(&format!("/v1/job/{id}/allocations")).to_string().contains(event));
    }

    run("later", json!([{ "Name": "s", "Provider": "second", "Path": "p" }]));
    std::fs::rename(&plugin, plugin.with_file_name("second")).unwrap();
    agent.signal(Signal::SIGHUP);
    assert_eq!(agent.output("later", 1), "p default later\n");
    assert!(!agent.run(&["node", "status", "-self", "-verbose"]).ok().contains("plugins.secrets.mine"));
}
