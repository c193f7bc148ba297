//! Which identities a task's `api.sock` takes, and who gets the same on a port.

use std::io::{Read, Write};
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixStream;

use serde_json::json;

use super::{accepted, job, refused};
use crate::setups::agent::{Agent, eventually};

/// Starts a job, and returns its task's identity and `secrets` directory.
fn start(agent: &Agent, id: &str) -> (String, std::fs::File) {
    let mut job = job(id, "service", "echo $NOMAD_TOKEN $NOMAD_SECRETS_DIR; exec sleep 600");
    job["Job"]["TaskGroups"][0]["Tasks"][0]["Identity"] = json!({ "Env": true });
    accepted(agent, "/v1/jobs", &job);
    let output = agent.output(id, 1);
    let (token, secrets) = output.trim().split_once(' ').unwrap();
    (token.to_owned(), std::fs::File::open(secrets).unwrap())
}

fn status(secrets: &std::fs::File, token: &str) -> u16 {
    // The full path is too long for the address of a socket.
    let mut socket = UnixStream::connect(format!("/proc/self/fd/{}/api.sock", secrets.as_raw_fd())).unwrap();
    let request = format!("GET /v1/status/peers HTTP/1.0\r\nHost: a\r\nX-Nomad-Token: {token}\r\n\r\n");
    socket.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    socket.read_to_string(&mut answer).unwrap();
    answer.split(' ').nth(1).unwrap().parse().unwrap()
}

#[test]
fn the_socket_refuses_the_identity_of_an_ended_allocation() {
    let agent = Agent::with_node(&["-dev"], "");
    let ((own, secrets), (other, _)) = (start(&agent, "stays"), start(&agent, "ends"));
    assert_eq!([&own, &own, &other, ""].map(|token| status(&secrets, token)), [200, 200, 200, 401]);
    agent.run(&["job", "stop", "-detach", "ends"]).ok();
    eventually("the end of the allocation", || {
        (agent.get("/v1/job/ends/allocations")[0]["ClientStatus"] == "complete").then_some(())
    });
    assert_eq!([&other, &own].map(|token| status(&secrets, token)), [401, 200]);
}

#[test]
fn the_api_port_needs_a_network_of_its_own_and_a_new_agent() {
    let agent = Agent::with_node(&["-dev"], "");
    let asking = |port: &str, mode: &str| {
        let mut job = job("port", "service", "true");
        let group = &mut job["Job"]["TaskGroups"][0];
        (group["Count"], group["Networks"]) = (json!(0), json!([{ "Mode": mode }]));
        group["Tasks"][0]["Meta"] = json!({ "drover_api_port": port });
        job
    };
    refused(&agent, "/v1/jobs", &asking("4646", "host"), "needs a network of the group's own");
    refused(&agent, "/v1/jobs", &asking("0", "bridge"), "must be a number");
    accepted(&agent, "/v1/jobs", &asking("4646", "bridge"));
    let constraints = agent.get("/v1/job/port")["TaskGroups"][0]["Constraints"].to_string();
    assert!(constraints.contains("drover.feature_level"), "{constraints}");
}

#[test]
fn the_key_that_gates_ports_is_refused_where_it_would_do_nothing() {
    let agent = Agent::with_node(&["-dev"], "");
    let mut job = job("gate", "service", "true");
    job["Job"]["TaskGroups"][0]["Meta"] = json!({ "drover_gate_ports": "yes" });
    refused(&agent, "/v1/jobs", &job, "must be true or false");
    job["Job"]["Meta"] = json!({ "drover_gate_ports": "true" });
    refused(&agent, "/v1/jobs", &job, "belongs in a group");
}
