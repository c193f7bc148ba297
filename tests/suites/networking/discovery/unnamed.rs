//! A cluster takes a Consul that no configuration names, but only before its first job.

use serde_json::json;
use tempfile::TempDir;

use super::{consul, free_port, get};
use crate::setups::agent::{Agent, eventually};

const SERVER: &str = "server { enabled = true  bootstrap_expect = 1 }\n";
const CLIENT: &str = "client { enabled = true }\nplugin \"raw_exec\" { config { enabled = true } }\n";

/// An agent for which Consul's usual address has this port.
fn start(port: u16, data: &TempDir, config: &str) -> Agent {
    let own = format!("bind_addr = \"127.0.0.1\"\ndata_dir = {:?}\n", data.path());
    let config = format!("{own}discovery {{ find_consul = true }}\n{config}");
    Agent::start_under(&["env", &format!("CONSUL_HTTP_ADDR=127.0.0.1:{port}")], &[], &config)
}

fn run_service(agent: &Agent) {
    let task = json!({"Name": "t", "Driver": "raw_exec", "Config": {"command": "sleep", "args": ["600"]}});
    let group = json!({"Name": "g", "Services": [{"Name": "web"}], "Tasks": [task]});
    agent.submit(&json!({"Job": {"ID": "web", "TaskGroups": [group]}}).to_string());
    eventually("the task", || agent.get("/v1/job/web/allocations")[0]["ClientStatus"] == "running");
}

fn stop_service(agent: &Agent) {
    agent.run(&["job", "stop", "-detach", "web"]).ok();
    eventually("the end", || agent.get("/v1/job/web/allocations")[0]["ClientStatus"] == "complete");
}

fn says(agent: &Agent, command: &[&str], part: &str) {
    eventually(part, || Some(agent.run(command).text()).filter(|text| text.contains(part)));
}

#[test]
fn agents_without_a_consul_block_meet_through_a_late_consul_and_keep_it_through_an_outage() {
    let (port, [here, there]) = (free_port(), [(); 2].map(|()| tempfile::tempdir().unwrap()));
    let (mut server, client) = (start(port, &here, SERVER), start(port, &there, CLIENT));
    says(&server, &["agent-info"], "Drover's own catalogue");
    let Some(first) = consul(port) else { return };
    server.wait_for_node();
    run_service(&server);
    eventually("the service in Consul", || {
        get(port, "/v1/catalog/service/web").body[0]["ServiceName"] == "web"
    });
    let in_use = format!("Consul at http://127.0.0.1:{port}");
    says(&client, &["agent-info"], &in_use);
    says(&client, &["node", "status", "-self"], &in_use);
    stop_service(&server);

    drop(first);
    server.end();
    says(&start(port, &here, SERVER), &["agent-info"], "the Consul beside each node");
}

#[test]
fn a_consul_that_comes_after_the_first_job_is_only_named() {
    let (port, data) = (free_port(), tempfile::tempdir().unwrap());
    let agent = start(port, &data, &[SERVER, CLIENT].concat());
    agent.wait_for_node();
    run_service(&agent);
    let Some(_consul) = consul(port) else { return };
    let advice = "set consul.address on the servers";
    agent.wait_for_log(advice);
    says(&agent, &["agent-info"], advice);
    says(&agent, &["node", "status", "-self"], advice);
    stop_service(&agent);
    assert_eq!(get(port, "/v1/agent/services").body, json!({}));
}

#[test]
fn a_cluster_of_an_earlier_release_takes_no_consul_even_without_a_job() {
    let (port, data) = (free_port(), tempfile::tempdir().unwrap());
    start(port, &data, SERVER).end();
    // Earlier releases leave no such file.
    std::fs::remove_file(data.path().join("server/made-by")).unwrap();
    let Some(_consul) = consul(port) else { return };
    says(&start(port, &data, SERVER), &["agent-info"], "set consul.address on the servers");
}

#[test]
fn the_consul_port_of_another_agent_is_no_consul() {
    let (port, data) = (free_port(), tempfile::tempdir().unwrap());
    let _other = Agent::with_node(&["-dev"], &format!("discovery {{ consul_port = {port} }}"));
    eventually("the port", || get(port, "/v1/catalog/datacenters").body == json!(["dc1"]));
    let agent = start(port, &data, &[SERVER, CLIENT].concat());
    agent.wait_for_node();
    run_service(&agent);
    let stats = agent.get("/v1/agent/self")["stats"].take();
    assert_eq!([&stats["nomad"]["services"], &stats["client"]["services"]], ["Drover's own catalogue"; 2]);
    stop_service(&agent);
}
