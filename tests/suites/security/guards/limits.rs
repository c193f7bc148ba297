//! Small input cannot make large work. `docs/reference/limits.md` lists the limits.

use std::io::{Read, Write};

use serde_json::{Value, json};

use super::{accepted, job, put, refused};
use crate::setups::agent::{Agent, eventually};

fn with_group(group: Value) -> Value {
    json!({ "Job": { "ID": "big", "TaskGroups": [group] } })
}

#[test]
fn each_limit_on_a_job_is_named() {
    let agent = Agent::start(&["-dev", "-client=false"], "");
    let many = |count| Value::from(vec![json!({}); count]);
    let groups = |count, group: Value| json!({ "Job": { "ID": "big", "TaskGroups": vec![group; count] } });
    let long = "a".repeat(513);
    let mut canaries = job("big", "service", "true");
    canaries["Job"]["Update"] = json!({ "Canary": 100_000_000 });
    // Each name holds the word that is replaced next.
    let nested = json!({ "Job": { "ID": "big", "Name": "${TASKGROUP}".repeat(42), "TaskGroups": [{
        "Name": "${TASK}".repeat(73),
        "Tasks": [{ "Name": "${BASE}".repeat(73), "Services": [{ "Name": "${JOB}".repeat(85) }] }],
    }] } });
    for (job, why) in [
        (canaries, "the job has 100000000 canaries, and the limit is 50000"),
        (with_group(json!({ "Tasks": many(600_000) })), "more than the limit of 20000 entries"),
        (groups(200, json!({ "Tasks": many(1_000) })), "more than the limit of 100000 objects"),
        (groups(10_001, json!({})), "the job has 10001 task groups, and the limit is 10000"),
        (groups(21, json!({ "Tasks": many(1_000) })), "the job has 21000 tasks, and the limit is 20000"),
        (groups(21, json!({ "Services": many(1_000) })), "the job has 21000 services"),
        (groups(21, json!({ "Services": [{ "Checks": many(1_000) }] })), "the job has 21000 checks"),
        (groups(21, json!({ "Networks": [{ "DynamicPorts": many(1_000) }] })), "the job has 21000 ports"),
        (with_group(json!({ "Tasks": many(1_001) })), "a group has 1001 tasks, and the limit is 1000"),
        (with_group(json!({ "Name": long })), "a group's name has 513 bytes, and the limit is 512"),
        (with_group(json!({ "RestartPolicy": { "Mode": long } })), "a restart mode has 513 bytes"),
        (nested, "must be no longer than 63 characters"),
        (groups(2, json!({ "Tasks": many(1_000) })), "further errors are not shown"),
    ] {
        let (status, text) = put(&agent, "/v1/jobs", &job);
        assert!(status >= 400 && text.contains(why) && text.len() < 300_000, "{why}: {status} {text:.500}");
    }
}

#[test]
fn a_large_body_is_not_decoded_for_a_caller_without_a_token() {
    let agent = Agent::start(&["-dev", "-client=false"], "acl { enabled = true }\n");
    let job = with_group(json!({ "Tasks": vec![json!({}); 100_000] }));
    for path in ["/v1/jobs", "/v1/job/big", "/v1/job/big/plan", "/v1/validate/job"] {
        refused(&agent, path, &job, "Permission denied");
    }
}

#[test]
fn a_reader_that_does_not_read_is_dropped() {
    let agent = Agent::start(&["-dev", "-client=false"], "limits { http_write_timeout = \"1s\" }\n");
    let mut large = job("large", "batch", "true");
    large["Job"]["Meta"] = json!({ "text": "a".repeat(1 << 20) });
    accepted(&agent, "/v1/jobs", &large);
    let mut stream = std::net::TcpStream::connect(agent.address.trim_start_matches("http://")).unwrap();
    stream.write_all("GET /v1/job/large HTTP/1.1\r\nHost: a\r\n\r\n".repeat(64).as_bytes()).unwrap();
    // Only a write shows, without reading, that the other end is gone.
    eventually("the end of the connection", || stream.write_all(b"\r\n").err());
    let mut received = Vec::new();
    let _reset = stream.read_to_end(&mut received);
    assert!(received.len() < 32 << 20);
}
