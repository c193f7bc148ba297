//! Registration in a real Consul, and templates that read from it.

use serde_json::json;

use super::attributes::attributes;
use super::prefix::reload;
use super::recorded::{network, service};
use super::{Peer, api_port, check, free_port, get, request, run_job, script_check, template, wait_for_file};
use crate::setups::agent::{Agent, eventually};

#[test]
fn own_entries_are_registered_repaired_and_removed() {
    let [port, lan, rpc] = [free_port(), free_port(), free_port()];
    let ports = format!(
        "-http-port={port} -serf-lan-port={lan} -server-port={rpc} -serf-wan-port=-1 -dns-port=-1 -grpc-port=-1"
    );
    let Some(_consul) = Peer::start(&format!("consul agent -dev -hcl=disable_update_check=true {ports}"))
    else {
        return;
    };
    let put = |path: &str, body: &str| {
        eventually(path, || (request("PUT", port, &format!("/v1/{path}"), body).status == 200).then_some(()));
    };
    let others = ["_drover-task-of-another-node", "_nomad-task-old"];
    others.iter().for_each(|id| put("agent/service/register", &json!({"ID": id, "Name": "web"}).to_string()));
    put("kv/app/greeting", "hello");

    let config = format!("consul {{ address = \"127.0.0.1:{port}\" }}\ndiscovery {{ consul_port = {port} }}");
    let agent = Agent::with_node(&["-dev"], &config);
    agent.wait_for_log("discovery.consul_port stays closed");
    let checks = [
        check("type = \"http\"\n path = \"/v1/regions\""),
        check("name = \"port\"\n type = \"tcp\""),
        script_check("true"),
    ];
    let group = network([api_port(&agent)]) + &service("web", "", api_port(&agent), &checks.concat());
    let text = "{{ key `app/greeting` }} {{ len (service `web`) }} {{ range ls `app` }}{{ .Key }}{{ end }}";
    run_job(&agent, "web", &group, &template(text));
    eventually("the deployment", || {
        (agent.get("/v1/job/web/deployment")["Status"] == "successful").then_some(())
    });
    let itself = &get(port, "/v1/agent/self").body["Config"];
    eventually("the attributes", || attributes(&agent)["consul.version"] == itself["Version"]);
    let found = attributes(&agent);
    assert_eq!(found["unique.consul.name"], itself["NodeName"]);
    let names = ["datacenter", "server", "sku", "connect", "grpc", "dns.port", "ft.namespaces"];
    let values = names.map(|name| found[format!("consul.{name}")].clone());
    assert_eq!(values, ["dc1", "true", "oss", "true", "-1", "-1", "false"]);
    let checks = get(port, "/v1/agent/checks").body;
    let checks: Vec<_> = checks.as_object().unwrap().values().collect();
    assert_eq!(checks.iter().map(|check| &check["Status"]).collect::<Vec<_>>(), ["passing"; 3]);
    put("kv/app/greeting", "bye");
    wait_for_file(&agent, "web", "bye 3 greeting");

    let ids =
        || get(port, "/v1/agent/services").body.as_object().unwrap().keys().cloned().collect::<Vec<_>>();
    put(&format!("agent/service/deregister/{}", checks[0]["ServiceID"].as_str().unwrap()), "");
    eventually("the repair", || (ids().len() == 3).then_some(()));
    let healthy = || get(port, "/v1/health/service/web?passing").body.as_array().unwrap().len();
    eventually("the repaired entry's checks", || healthy() == 3);
    reload(&agent, "consul { ", "consul { service_id_prefix = \"moved-\" ");
    eventually("the move to another prefix", || {
        assert!(healthy() >= 3, "a gap");
        matches!(&ids()[..], [_, _, id] if id.starts_with("moved-"))
    });
    assert_eq!(get(port, "/v1/health/checks/web").body.as_array().unwrap().len(), 3);
    agent.run(&["job", "stop", "-detach", "web"]).ok();
    eventually("the removal", || (ids() == others).then_some(()));
}

#[test]
fn an_agent_does_not_take_its_own_port_for_consul() {
    let port = free_port();
    let config = format!("consul {{ address = \"127.0.0.1:{port}\" }}\ndiscovery {{ consul_port = {port} }}");
    let agent = Agent::with_node(&["-dev"], &config);
    agent.wait_for_log("discovery.consul_port stays closed");
    assert_eq!(get(port, "/v1/agent/self").status, 0);
}

#[test]
fn without_consul_templates_follow_health_and_removed_services() {
    let agent = Agent::with_node(&["-dev"], "");
    let sick = agent.dir.path().join("sick");
    let group = format!(
        "service {{\n name = \"web\"\n {} }}",
        script_check(&format!("! [ -e {} ] || exit 2", sick.display()))
    );
    let counts = template("{{ len (service `web`) }} of {{ len (service `web|any`) }}");
    run_job(&agent, "web", &group, &counts);
    wait_for_file(&agent, "web", "1 of 1");
    agent.file("sick", "");
    wait_for_file(&agent, "web", "0 of 1");
    run_job(&agent, "web", "", &counts);
    wait_for_file(&agent, "web", "0 of 0");
}
