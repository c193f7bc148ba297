//! A template's `datacenters`, `nodes` and `node`, from a real Consul and from the cluster's own nodes.

use serde_json::json;

use super::{Peer, api_port, free_port, request, run_job, template, wait_for_event, wait_for_file};
use crate::setups::agent::{Agent, Done, drover, eventually};

const OWN: &str = "{{ with node }}{{ .Node.Node }}:{{ range .Services }}{{ .Service }} {{ end }}{{ end }}";
const ALL: &str = "{{ range datacenters true }}{{ . }}:{{ range nodes (print `@` .) }} {{ .Node }}={{ .Meta.rack }}{{ end }}{{ end }}";
const SERVICE: &str = "service { name = \"web\" }";

#[test]
fn templates_follow_the_nodes_of_consul() {
    let [port, lan, rpc] = [free_port(), free_port(), free_port()];
    let Some(_consul) = Peer::start(&format!(
        "consul agent -dev -hcl=disable_update_check=true -node=own -datacenter=east -node-meta=rack:r1 \
         -http-port={port} -serf-lan-port={lan} -server-port={rpc} -serf-wan-port=-1 -dns-port=-1 -grpc-port=-1"
    )) else {
        return;
    };
    let register = |name: &str| {
        let node = json!({"Node": name, "Address": "192.0.2.1", "NodeMeta": {"rack": "r2"}}).to_string();
        eventually(name, || request("PUT", port, "/v1/catalog/register", &node).status == 200);
    };
    register("before");
    let agent = Agent::with_node(&["-dev"], &format!("consul {{ address = \"127.0.0.1:{port}\" }}"));
    run_job(&agent, "web", SERVICE, &template(&format!("{OWN}{ALL}")));
    wait_for_file(&agent, "web", "own:consul web east: before=r2 own=r1");
    register("later");
    wait_for_file(&agent, "web", "own:consul web east: before=r2 later=r2 own=r1");
}

#[test]
fn without_consul_templates_follow_the_nodes_of_the_cluster() {
    let agent = Agent::with_node(&["-dev"], "name = \"own\"\nclient { meta { rack = \"r1\" } }");
    run_job(&agent, "web", SERVICE, &template(&format!("{OWN}{ALL}")));
    wait_for_file(&agent, "web", "own:web dc1: own=r1");
    agent.run(&["node", "meta", "apply", "rack=r2"]).ok();
    run_job(&agent, "db", "service { name = \"db\" }", "");
    wait_for_file(&agent, "web", "own:db web dc1: own=r2");
}

#[test]
fn a_task_sees_other_nodes_only_with_a_policy() {
    let agent = Agent::start(&["-dev"], "name = \"own\"\nacl { enabled = true }");
    let token = eventually("the bootstrap", || {
        request("PUT", api_port(&agent), "/v1/acl/bootstrap", "").body["SecretID"].as_str().map(str::to_owned)
    });
    let apply = |name: &str, flags: &[&str], rules: &str| {
        let mut command = drover(agent.dir.path());
        command.args(["acl", "policy", "apply"]).args(flags).arg(name).arg(agent.file("rules.hcl", rules));
        Done(command.env("NOMAD_ADDR", &agent.address).env("NOMAD_TOKEN", &token).output().unwrap()).ok();
    };
    // The test's own commands have no token. A task's rights do not include this policy.
    apply("anonymous", &[], "namespace \"*\" { policy = \"write\" }\nnode { policy = \"read\" }");
    agent.wait_for_node();
    run_job(&agent, "own", SERVICE, &template(OWN));
    run_job(&agent, "all", "", &template(ALL));
    wait_for_file(&agent, "own", "own:web ");
    wait_for_event(
        &agent,
        "all",
        "Missing: catalog.datacenters (Permission denied: attach a policy with node",
    );
    apply("nodes", &["-namespace=default", "-job=all"], "node { policy = \"read\" }");
    wait_for_file(&agent, "all", "dc1: own=");
}
