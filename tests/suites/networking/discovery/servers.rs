//! Agents without a list of addresses find their servers through a real Consul, or say that they cannot.

use serde_json::json;
use tempfile::TempDir;

use super::{Peer, free_port, get, request};
use crate::setups::agent::{Agent, eventually};

fn start(config: &str) -> (Agent, TempDir) {
    let data = tempfile::tempdir().unwrap();
    let name = data.path().file_name().unwrap().to_string_lossy().replace('.', "");
    let own = format!("name = {name:?}\nbind_addr = \"127.0.0.1\"\ndata_dir = {:?}\n", data.path());
    (Agent::start(&[], &(own + config)), data)
}

#[test]
fn servers_and_a_client_agent_meet_in_consul_and_pass_over_other_entries() {
    let [port, lan, rpc] = [free_port(), free_port(), free_port()];
    let consul = format!("consul {{ address = \"127.0.0.1:{port}\"  tags = [\"blue\"] }}\n");
    let server = format!("{consul}server {{ enabled = true  bootstrap_expect = 2  encrypt = \"a2V5\" }}");
    // They start before Consul does.
    let (client, _client_data) = start(&format!("{consul}client {{ enabled = true }}"));
    let (first, _first_data) = start(&server);
    client.wait_for_log("cannot find servers through Consul");
    first.wait_for_log("server.encrypt has no effect");
    let ports = format!(
        "-http-port={port} -serf-lan-port={lan} -server-port={rpc} -serf-wan-port=-1 -dns-port=-1 -grpc-port=-1"
    );
    let Some(_consul) = Peer::start(&format!("consul agent -dev -hcl=disable_update_check=true {ports}"))
    else {
        return;
    };
    let stranger = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let others = [("_drover-server-east", "drover", "east"), ("_nomad-server-rpc", "rpc", "global")];
    for (id, tag, region) in others {
        let entry = json!({
            "ID": id, "Name": "nomad", "Tags": [tag], "Meta": {"region": region},
            "Address": "127.0.0.1", "Port": stranger.local_addr().unwrap().port(),
        });
        eventually(id, || {
            request("PUT", port, "/v1/agent/service/register", &entry.to_string()).status == 200
        });
    }
    let (mut second, _second_data) = start(&server);
    second.wait_for_node();
    assert_eq!(first.get("/v1/status/peers").as_array().unwrap().len(), 2);
    stranger.set_nonblocking(true).unwrap();
    assert!(stranger.accept().is_err(), "an agent has called a server of Nomad's or of another region");

    let entries =
        |tag: &str| get(port, &format!("/v1/health/service/nomad?tag={tag}")).body.as_array().unwrap().len();
    eventually("the entries of both servers", || (entries("blue"), entries("http")) == (4, 2));
    eventually("the client agent's entry", || {
        get(port, "/v1/health/checks/nomad-client").body[0]["Name"] == "Drover client HTTP"
    });
    second.end();
    eventually("the removal of one server's entries", || (entries("blue"), entries("rpc")) == (2, 1));
}

#[test]
fn a_server_says_that_it_cannot_find_its_peers_and_is_found_by_its_name() {
    let server = "server { enabled = true  bootstrap_expect = 2 }\n";
    let (first, _first_data) = start(server);
    first.wait_for_log("this server has no way to find its peers");
    let log = first.log();
    let rpc =
        log.split("RPC: 127.0.0.1:").nth(1).unwrap().split(|c: char| !c.is_ascii_digit()).next().unwrap();
    let join = format!("server_join {{ retry_join = [\"localhost:{rpc}\"] }}");
    let _second = start(&format!("server {{ enabled = true  bootstrap_expect = 2  {join} }}"));
    let _client = start(&format!("client {{ enabled = true  {join} }}"));
    first.wait_for_node();
}
