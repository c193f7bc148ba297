//! An address that every machine has for itself is given only to the tasks of its own machine.

use catalog::routes::{Routes, Rules};
use catalog::{Catalog, Encoder, Query, ShortNames};
use model::node::NodeNetwork;
use model::{AllocUpdate, ClientStatus, JobKey, Node, ServiceRegistration};
use serde_json::{Value, json};
use test_cluster::Cluster;

/// A node whose agent has the address `agent`, and whose tasks have `ip` on `device`.
fn node(agent: &str, device: &str, ip: &str) -> Node {
    let mut node = Node { http_addr: format!("{agent}:4646"), ..Node::default() };
    (node.resources.cpu_shares, node.resources.memory_mb, node.resources.disk_mb) = (1_000, 1_000, 1_000);
    let (mode, aliases) = ("host".into(), vec!["default".into()]);
    node.resources.networks =
        vec![NodeNetwork { mode, device: device.into(), ip: ip.into(), aliases, ..Default::default() }];
    node
}

/// Runs the service `shop` on port 8080 of `home`, registered with `address`. `written` is the job's own `address`.
fn with_shop(home: Node, key: &JobKey, address: &str, written: &str) -> Cluster {
    let (mut cluster, host_ip) = (Cluster::default(), home.resources.networks[0].ip.clone());
    let home = cluster.add_node(home);
    if key.namespace() != "default" {
        let namespace = model::Namespace { name: key.namespace().to_owned(), ..Default::default() };
        cluster.apply(state::Command::Operate {
            operation: state::Operation::PutNamespace { namespace: namespace.into() },
        });
    }
    let service =
        json!({"Name": "shop", "Tags": ["https=shop.test"], "Address": written, "Provider": "nomad"});
    let group = json!({"Name": "g", "Services": [service], "Tasks": [{"Name": "t", "Driver": "exec"}]});
    let job = json!({"ID": key.id(), "Namespace": key.namespace(), "TaskGroups": [group]});
    let job: api::job::Job = api::json::from_value(&job).unwrap();
    let eval = cluster.submit(job.into_model().unwrap());
    let mut plan = cluster.plan_on(key, eval.id, &[home]);
    let port = model::resources::AllocatedPort { value: 8080, host_ip, ..Default::default() };
    plan.placements[0].given.ports = vec![port];
    let id = plan.placements[0].alloc_id;
    let outcome = cluster.apply_plan(plan, Vec::new());
    assert!(cluster.state.alloc(id).is_some(), "{outcome:?}");
    let (service_name, tags) = ("shop".to_owned(), vec!["https=shop.test".to_owned()]);
    let service = ServiceRegistration {
        id: "one".into(),
        service_name,
        tags,
        address: address.into(),
        port: 8080,
        ..Default::default()
    };
    let services = Some(vec![service]);
    cluster.update_alloc(AllocUpdate {
        id,
        client_status: ClientStatus::Running,
        services,
        ..Default::default()
    });
    cluster
}

fn routes(cluster: &Cluster, caller: &Node) -> Value {
    let allowed = "default".parse().unwrap();
    let rules =
        Rules { allowed: &allowed, limit: 10, sees_namespace: &|_| true, logins: &|_, _| Ok(Vec::new()) };
    Routes::of(&cluster.state, &rules).for_template(caller, &|_| true)
}

/// How many short names and entries of Consul's API a task on this node gets.
fn told(cluster: &Cluster, caller: &Node) -> [usize; 2] {
    let catalog = Catalog {
        state: &cluster.state,
        local: None,
        caller: Some(caller),
        sees_namespace: &|_| true,
        sees_nodes: false,
        implies_namespace: false,
        own_services: None,
        leader: String::new(),
        servers: Vec::new(),
    };
    let mut text = Vec::new();
    catalog
        .answer("catalog/service/shop", &Query::parse("").unwrap(), Encoder { out: &mut text, pretty: false })
        .unwrap();
    let listed: Vec<Value> = serde_json::from_slice(&text).unwrap();
    [ShortNames::of(&cluster.state, "default").entries(caller).len(), listed.len()]
}

#[test]
fn another_machine_gets_only_addresses_that_mean_the_same_there() {
    let (key, other) = (JobKey::new("default", "shop"), node("203.0.113.2", "lo", "127.0.0.1"));
    for (device, ip, is_shared) in [
        ("lo", "127.0.0.1", false),
        ("docker0", "172.17.0.1", false),
        ("drover0", "172.26.80.1", false),
        ("eth1", "172.17.0.1", true),
    ] {
        let home = node("203.0.113.1", device, ip);
        let cluster = with_shop(home.clone(), &key, ip, "");
        for (caller, expected) in [(&home, 1), (&other, usize::from(is_shared))] {
            assert_eq!(told(&cluster, caller), [expected; 2], "{device}");
            assert_eq!(
                routes(&cluster, caller)["Routes"][0]["Backends"].as_array().unwrap().len(),
                expected,
                "{device}"
            );
        }
    }
}

#[test]
fn agents_on_one_machine_share_its_loopback() {
    let cluster =
        with_shop(node("127.0.0.1", "lo", "127.0.0.1"), &JobKey::new("default", "shop"), "127.0.0.1", "");
    assert_eq!(told(&cluster, &node("127.0.0.2", "lo", "127.0.0.1")), [1; 2]);
}

#[test]
fn an_address_on_a_default_bridge_is_local_unless_the_job_has_written_it() {
    let (key, other) = (JobKey::new("default", "shop"), node("10.0.0.2", "eth1", "10.0.0.2"));
    for (address, written, expected) in
        [("172.26.64.9", "", 0), ("10.88.0.9", "10.88.0.9", 1), ("10.244.1.9", "", 1)]
    {
        let cluster = with_shop(node("10.0.0.1", "eth1", "10.0.0.1"), &key, address, written);
        assert_eq!(told(&cluster, &other), [expected; 2], "{address}");
    }
}
