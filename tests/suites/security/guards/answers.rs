//! A caller's mistake gets an answer that names it, and what a command saves is private.

use std::os::unix::fs::PermissionsExt;

use serde_json::{Value, json};

use super::{accepted, job, put};
use crate::setups::agent::{Agent, Done, drover_under};

#[test]
fn a_mistake_gets_500_only_where_nomads_clients_rely_on_it() {
    let agent = Agent::with_node(&["-dev"], "");
    let body = json!({ "Job": { "ID": "empty" }, "Snapshots": [{ "SourceVolumeID": "none" }] }).to_string();
    let client = ureq::Agent::config_builder().http_status_as_error(false).build().new_agent();
    for (method, path, status) in [
        ("GET", "operator/rebalance?pending=maybe", 400),
        ("GET", "evaluation/abc/explain", 400),
        ("PUT", "operator/whatif", 400),
        ("GET", "volumes/external", 400),
        ("GET", "volumes/snapshot", 400),
        ("DELETE", "volumes/snapshot?plugin_id=none&snapshot_id=a", 404),
        ("PUT", "volume/csi/a%2Fb/create", 400),
        ("DELETE", "volume/csi/a%2Fdelete", 400),
        ("PUT", "volume/csi/a/b/create", 404),
        ("DELETE", "quota/none", 404),
        ("GET", "client/none", 404),
        ("PUT", "jobs", 500),
        ("PUT", "volumes/snapshot", 500),
        ("GET", "evaluation/abc", 500),
        ("DELETE", "volume/csi/none", 500),
    ] {
        let url = format!("{}/v1/{path}", agent.address);
        let answer = match method {
            "PUT" => client.put(url).send(&body),
            "GET" => client.get(url).call(),
            _ => client.delete(url).call(),
        };
        assert_eq!(answer.unwrap().status(), status, "{method} {path}");
    }
}

#[test]
fn a_caller_that_is_still_sending_gets_the_refusal() {
    let agent = Agent::with_node(&["-dev"], "");
    // It is more than the sockets hold, and this client reads only after it has sent all.
    let (status, text) = put(&agent, "/v1/var/large", &"x".repeat(24 << 20).into());
    assert!(status == 413 && text.contains("limits.http_max_body_bytes"), "{status} {text}");
}

#[test]
fn a_saved_backup_is_private_under_any_umask() {
    let (agent, dir) = (Agent::with_node(&["-dev"], ""), tempfile::tempdir().unwrap());
    let file = dir.path().join("backup.snap");
    let mut save = drover_under(&["sh", "-c", "umask 0; exec \"$@\"", "sh"], dir.path());
    save.args(["operator", "snapshot", "save", "-address", &agent.address]).arg(&file);
    assert!(save.status().unwrap().success());
    assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
}

/// Starts an agent with access control, and returns what runs a command with a file and its management token.
fn with_acls() -> impl Fn(&str, &str) -> Done {
    let agent = Agent::start(&["-dev"], "acl { enabled = true }");
    let token: Value = serde_json::from_str(&accepted(&agent, "/v1/acl/bootstrap", &json!({}))).unwrap();
    move |line, text| {
        let job = agent.file("job.hcl", "variable \"a\" { default = 1 }\njob \"a\" {}\n");
        let line = line.replace("TOKEN", &format!("-token={}", token["SecretID"].as_str().unwrap()));
        let line = line.replace("JOB", job.to_str().unwrap());
        let line = line.replace("FILE", agent.file("file.hcl", text).to_str().unwrap());
        agent.run(&line.split(' ').collect::<Vec<_>>())
    }
}

#[test]
fn every_kind_of_file_is_refused_for_a_bare_carriage_return() {
    let run = with_acls();
    for line in [
        "job run -output -var-file FILE JOB",
        "job run -output FILE",
        "config validate FILE",
        "volume create TOKEN FILE",
        "namespace apply TOKEN FILE",
        "quota apply TOKEN FILE",
        "var put TOKEN a @FILE",
        "acl policy apply TOKEN a FILE",
        "sentinel apply TOKEN -scope=submit-job a FILE",
    ] {
        let done = run(line, "# A comment\ra = 2\r");
        let said = done.text() + &done.errors();
        assert!(done.exit() == Some(1) && said.contains("(CR)"), "{line}: {said}");
    }
}

#[test]
fn what_a_policy_prints_of_a_job_stays_on_its_line() {
    let (run, mut web) = (with_acls(), job("web", "service", "sleep 600"));
    (web["Job"]["Meta"], web["Job"]["Datacenters"]) = (json!({ "a": "b\nFORGED" }), json!(["none"]));
    let policy = "print(job.meta.a)\nmain = rule { error(job.meta.a) }";
    run("sentinel apply TOKEN -scope=submit-job a FILE", policy).ok();
    let submitted = run("job run TOKEN -detach -json FILE", &web.to_string());
    for done in [submitted, run("sentinel apply TOKEN -scope=submit-job -dry-run a FILE", policy)] {
        let said = done.text() + &done.errors();
        assert!(said.contains("\nb\\nFORGED") && !said.contains("\nFORGED"), "{said}");
    }
}
