//! `cluster remove`: the drain, the quorum, protected data, and what is no removal.

use std::io::Write;
use std::os::fd::AsFd;
use std::process::Stdio;
use std::time::Duration;

use serde_json::{Value, json};
use tests::eventually::blocking::eventually;
use tests::fault::process::{self, Signal};

use super::fails;
use super::fleet::Fleet;
use crate::setups::servers::text_of;

#[test]
fn a_node_is_drained_and_only_a_fresh_token_brings_it_back() {
    let mut fleet = Fleet::of(&["node"]);
    fleet.run(&format!("operator api -X PUT /v1/node/{}/purge", fleet.machines[1].id()));
    fleet.await_whole();
    fleet.run_job("web", 1, &Value::Null);
    let said = fleet.run("cluster remove m1");
    assert!(said.contains("cluster reset") && !said.contains("CA key"), "{said}");
    assert_eq!((fleet.running("web")["node"].as_str(), fleet.list("node status").len()), (Some("m0"), 1));
    fleet.machines[1].await_log("with a fresh token");
    fleet.await_attention("The servers refuse node m1: this machine is not a member", true);
    let (server, token) = (fleet.machines[0].rpc(), fleet.token("-node-pool=gpu"));
    let node = &mut fleet.machines[1];
    let revoked = node.id();
    fails(node.join(&server, &token), "cluster reset");
    fails(node.reset(), "an agent still listens");
    node.kill();
    node.reset().unwrap();
    node.join(&server, &token).unwrap();
    assert_ne!(node.id(), revoked, "copies of the revoked key would be valid again");
    node.configure("advertise { http = \"127.0.0.9\" }");
    node.start();
    fleet.await_whole();
    assert_eq!(fleet.members()[1]["Address"], "127.0.0.9");

    fleet.machines[0].configure("server {\n heartbeat_grace = \"1s\"\n failover_heartbeat_ttl = \"10s\"\n}");
    fleet.machines[1].kill();
    fleet.machines[0].start();
    eventually("the node is collected", || {
        fleet.attempt("system gc").is_ok() && fleet.members()[1]["NodeStatus"] == "absent"
    });
    fleet.machines[1].start();
    fleet.await_whole();
}

#[test]
fn a_person_is_asked_before_a_removal_strands_a_job() {
    let fleet = Fleet::of(&["node"]);
    let only_there = json!({ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": "m1" });
    let task = fleet.run_job("web", 1, &json!({ "Constraints": [only_there] }));
    let answer = |typed: &str| {
        let (mut keyboard, terminal) = pty_process::blocking::open().unwrap();
        writeln!(keyboard, "{typed}").unwrap();
        let input = terminal.as_fd().try_clone_to_owned().unwrap();
        text_of(&fleet.command("cluster remove m1").stdin(input).output().unwrap())
    };
    fails(answer("n"), "Nothing changed");
    assert_eq!(fleet.running("web"), task);
    answer("y").unwrap();
    assert_eq!(fleet.members().len(), 1);
}

#[test]
fn a_refused_removal_names_both_steps_that_free_a_job_s_own_volume() {
    let fleet = Fleet::of(&["node"]);
    let only_there = json!({ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": "m1" });
    let volumes = json!({ "data": { "Type": "host", "Create": true } });
    fleet.run_job("db", 1, &json!({ "Constraints": [only_there], "Volumes": volumes }));
    let steps = "`drover volume claim delete` and delete it with `drover volume delete`";
    fails(fleet.attempt("cluster remove m1"), steps);
}

#[test]
fn protected_data_is_not_abandoned() {
    let mut fleet = Fleet::of(&["node"]);
    let node = &mut fleet.machines[1];
    std::fs::create_dir(node.path("volume")).unwrap();
    node.configure(&format!("client {{ host_volume \"pg\" {{ path = {:?} }} }}", node.path("volume")));
    node.start();
    fleet.await_whole();
    for (job, group, cause) in [
        (
            "disk",
            json!({ "Protected": true, "EphemeralDisk": { "Sticky": true } }),
            "the protected allocation",
        ),
        (
            "db",
            json!({ "Protected": true, "Volumes": { "data": { "Type": "host", "Source": "pg" } } }),
            "host volume \"pg\"",
        ),
    ] {
        let task = fleet.run_job(job, 1, &group);
        fails(fleet.attempt("cluster remove m1"), cause);
        assert_eq!(fleet.running(job), task);
    }
    assert!(fleet.list("node status").iter().all(|node| node["SchedulingEligibility"] == "eligible"));
    fleet.run("cluster remove -force m1");
    let node = &mut fleet.machines[1];
    let allocs = node.path("data/alloc");
    let has_tasks = || {
        let mut processes = std::fs::read_dir("/proc").unwrap().flatten();
        processes.any(|process| {
            process.path().join("cwd").read_link().is_ok_and(|dir| dir.starts_with(allocs.parent().unwrap()))
        })
    };
    node.kill();
    assert!(has_tasks());
    node.reset().unwrap();
    eventually("its tasks have ended", || !has_tasks());
}

#[test]
fn nothing_waits_for_a_machine_that_was_removed() {
    let mut fleet = Fleet::of(&["node"]);
    let likes = json!({ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": "m1", "Weight": 100 });
    let group = json!({ "Affinities": [likes], "Disconnect": { "Replace": false } });
    assert_eq!(fleet.run_job("db", 1, &group)["node"], "m1");
    fleet.machines[1].kill();
    fleet.run("cluster remove -force m1");
    eventually("a replacement", || {
        fleet
            .list("job allocs db")
            .iter()
            .any(|alloc| alloc["NodeName"] == "m0" && alloc["ClientStatus"] == "running")
    });
}

#[test]
fn the_first_server_goes_only_if_the_others_keep_a_quorum() {
    let mut fleet = Fleet::of(&["node"]);
    fails(fleet.attempt("cluster remove -force m0"), "the only server that votes");
    fleet.add("server");
    fleet.add("server");
    fleet.await_whole();
    eventually("the node has stored the later servers", || fleet.machines[1].grant().servers.len() == 3);
    fleet.machines[1].kill();
    fleet.machines[3].kill();
    fails(fleet.attempt("cluster remove -force m0"), "no quorum; first repair or remove m3");
    fleet.machines[3].start();
    fleet.await_whole();
    // The request goes to the machine that it removes, which also leads.
    let said = fleet.run("cluster remove m0");
    assert!(
        said.contains("CA key") && said.contains("root keys") && said.contains("fewer than three"),
        "{said}"
    );
    assert!(eventually("its agent ends", || fleet.machines[0].agent.as_mut().unwrap().ended()).success());
    fleet.machines[0].kill();
    fleet.machines[1].start();
    fleet.await_whole();

    let (server, token) = (fleet.machines[2].rpc(), fleet.token("-role=both"));
    fails(fleet.machines[0].join(&server, &token), "cluster reset");
    fleet.machines[0].reset().unwrap();
    fleet.machines[0].join(&server, &token).unwrap();
    fleet.machines[0].start();
    fleet.await_whole();
}

#[test]
fn a_voter_that_misses_one_probe_keeps_the_quorum() {
    let fleet = Fleet::of(&["server", "server"]);
    let busy = fleet.machines[2].agent.as_ref().unwrap().pid();
    let preview = format!("operator api -X GET /v1/cluster/machine/{}/removal", fleet.machines[1].id());
    // On a loaded machine, the pause can outlast all probes.
    eventually("a preview that outlasts the pause", || {
        process::send(busy, Signal::Stop).unwrap();
        let asking = fleet.command(&preview).stdout(Stdio::piped()).spawn().unwrap();
        std::thread::sleep(Duration::from_secs(2));
        process::send(busy, Signal::Continue).unwrap();
        let said = text_of(&asking.wait_with_output().unwrap())?;
        if said.contains("ServersLeft") { Ok(()) } else { Err(said) }
    });
}

#[test]
fn an_idle_dynamic_volume_is_not_forgotten() {
    let fleet = Fleet::of(&["node"]);
    let node = fleet.machines[1].id();
    fleet.write(
        "volume.hcl",
        &format!("type = \"host\"\nname = \"pg\"\nplugin_id = \"mkdir\"\nnode_id = \"{node}\""),
    );
    fleet.run("volume create volume.hcl");
    fails(fleet.attempt("cluster remove m1"), "would forget its host volume");
}

#[test]
fn a_removed_only_voter_does_not_lead_again_and_a_node_that_knew_no_other_finds_its_successor() {
    let mut fleet = Fleet::of(&["node"]);
    fleet.machines[1].kill();
    fleet.add("server");
    let second = fleet.machines[2].path("data/server");
    eventually("the second server has the state", || fleet.machines[2].grant().servers.len() == 2);
    fleet.machines.iter_mut().for_each(super::machine::Machine::kill);
    std::fs::write(
        second.join("raft/peers.json"),
        json!([{ "address": fleet.machines[2].rpc() }]).to_string(),
    )
    .unwrap();
    fleet.machines[2].start();
    fleet.await_whole();
    fleet.run("cluster remove -force m0");
    fleet.machines[0].start();
    eventually("its agent ends", || fleet.machines[0].agent.as_mut().unwrap().ended());
    fleet.machines[0].kill();

    let said = fleet.machines[1].join(&fleet.machines[2].rpc(), &fleet.token("")).unwrap();
    assert!(!said.contains("Nothing changed"), "{said}");
    fleet.machines[1].start();
    fleet.await_whole();
}

#[test]
fn only_an_ephemeral_machine_is_removed_when_it_is_gone() {
    let mut fleet = Fleet::of(&["node", "node -ephemeral", "node -ephemeral"]);
    fails(fleet.attempt("cluster token create -role=both -ephemeral"), "only a token with the role node");
    fleet.machines[0].configure(
        "server {\n heartbeat_grace = \"5s\"\n failover_heartbeat_ttl = \"15s\"\n node_gc_threshold = \"3s\"\n \
         job_gc_interval = \"1s\"\n}",
    );
    fleet.machines[1].kill();
    fleet.machines[2].kill();
    fleet.machines[0].start();
    eventually("the removal", || fleet.attempt("cluster machines").is_ok() && fleet.members().len() < 4);
    let members = fleet.members();
    assert_eq!(Vec::from_iter(members.iter().map(|member| &member["Name"])), ["m0", "m1", "m3"]);
}
