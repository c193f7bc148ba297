//! A reload changes a client agent's servers, size, metadata and volumes, and names the keys that wait for a restart.

use nix::sys::signal::Signal;
use serde_json::Value;

use crate::setups::agent::{Agent, FREE_PORTS, eventually};

#[test]
fn a_client_agent_takes_new_servers_metadata_and_volumes() {
    let server = Agent::start(&["-dev", "-client=false"], "");
    let rpc = eventually("the server's port", || {
        server.get("/v1/agent/members")["Members"][0]["Tags"]["port"].as_str().map(str::to_owned)
    });
    let dir = server.dir.path().display();
    let config = |port: &str, word: &str| {
        let blocks = format!("meta {{ {word} = \"1\" }}\nhost_volume \"{word}\" {{ path = \"{dir}\" }}");
        let client =
            format!("enabled = true\nservers = [\"127.0.0.1:{port}\"]\nnode_class = \"{word}\"\n{blocks}");
        format!("bind_addr = \"127.0.0.1\"\ndata_dir = \"{dir}/client\"\nclient {{\n{client}\n}}\n")
    };
    // This port is the test's own, and no server answers there.
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let client = Agent::start(&[], &config(&silent.local_addr().unwrap().port().to_string(), "first"));
    for word in ["second", "third"] {
        client.file("agent.hcl", &format!("{FREE_PORTS}{}", config(&rpc, word)));
        client.signal(Signal::SIGHUP);
        let node = eventually("the node with its new metadata", || {
            let node = server.get(&format!("/v1/node/{}", server.get("/v1/nodes")[0]["ID"].as_str()?));
            (node["Meta"][word] == "1").then_some(node)
        });
        let names = |key: &str| node[key].as_object().unwrap().keys().cloned().collect::<Vec<_>>();
        assert_eq!([names("Meta"), names("HostVolumes")], [[word], [word]]);
        assert_eq!(node["NodeClass"], "first");
    }
    client.wait_for_log("configuration reloaded");
    let log = client.log();
    let waiting: Vec<&str> = log.lines().filter(|line| line.contains("at the next start")).collect();
    assert!(!waiting.is_empty() && waiting.iter().all(|line| line.contains("client.node_class")), "{log}");
}

#[test]
fn a_client_agent_finds_new_cni_networks_and_forgets_removed_ones() {
    if !crate::nodes::hosts::can("[ $(id -u) = 0 ]") {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let agent =
        Agent::with_node(&["-dev"], &format!("client {{ cni_config_dir = \"{}\" }}", dir.path().display()));
    let node = format!("/v1/node/{}", agent.get("/v1/nodes")[0]["ID"].as_str().unwrap());
    for name in ["first", "second"] {
        let network = serde_json::json!({ "name": name, "plugins": [{ "type": "loopback" }] });
        std::fs::write(dir.path().join("a.conflist"), network.to_string()).unwrap();
        agent.signal(Signal::SIGHUP);
        eventually("the node with only the new network", || {
            let networks = agent.get(&node)["NodeResources"]["Networks"].take();
            let modes =
                networks.as_array()?.iter().filter_map(|one| one["Mode"].as_str()?.strip_prefix("cni/"));
            modes.eq([name]).then_some(())
        });
    }
}

#[test]
fn a_request_with_the_right_reloads_the_agent_that_is_asked() {
    let server = Agent::start(&["-dev", "-client=false"], "acl { enabled = true }");
    let ask = |agent: &Agent, token: &str, method: &str, path: &str| {
        let port = agent.address.rsplit(':').next().unwrap().parse().unwrap();
        tests::agent::ask_with(port, &format!("X-Nomad-Token: {token}\r\n"), method, path, "").unwrap()
    };
    let json = |(_, body): (u16, String)| serde_json::from_str::<Value>(&body).unwrap_or_default();
    let token = eventually("a token", || {
        json(ask(&server, "", "PUT", "/v1/acl/bootstrap"))["SecretID"].as_str().map(str::to_owned)
    });
    let members = json(ask(&server, &token, "GET", "/v1/agent/members"));
    let rpc = format!("127.0.0.1:{}", members["Members"][0]["Tags"]["port"].as_str().unwrap());
    let config = |size: &str| {
        let client = format!(
            "enabled = true  servers = [{rpc:?}]  memory_total_mb = {size}  cpu_total_compute = {size}"
        );
        format!("data_dir = {:?}\nclient {{ {client} }}", server.dir.path().join("client"))
    };
    let client = Agent::start(&["-bind=127.0.0.1"], &config("1000"));
    let has_size = |size: u32| {
        let node = json(ask(&server, &token, "GET", "/v1/nodes?resources=true"));
        let resources = &node[0]["NodeResources"];
        resources["Memory"]["MemoryMB"] == size && resources["Cpu"]["CpuShares"] == size
    };
    eventually("the node", || has_size(1000));
    for agent in [&server, &client] {
        assert_eq!(ask(agent, "", "PUT", "/v1/agent/reload").0, 403);
    }
    assert_eq!(ask(&client, "", "GET", "/v1/agent/servers").0, 403);
    assert_eq!(json(ask(&client, &token, "GET", "/v1/agent/servers"))[0], rpc);
    let reload = |size: &str| {
        client.file("agent.hcl", &format!("{FREE_PORTS}{}", config(size)));
        ask(&client, &token, "PUT", "/v1/agent/reload")
    };
    let (status, why) = reload("true");
    assert!(status == 500 && why.contains("client.cpu_total_compute"), "{why}");
    assert!(reload("2000 network_interface = \"typo\"").1.contains("has no address"));
    assert_eq!(reload("2000").0, 200);
    eventually("the new size", || has_size(2000));
    assert!(!server.log().contains("configuration reloaded") && !client.log().contains("at the next start"));
}
