//! Founding and joining: tokens, the errors of a join, reinstalled machines, and the second server.

use std::fs;

use enrollment::Token;
use tests::eventually::blocking::eventually;

use super::fails;
use super::fleet::Fleet;
use super::machine::Machine;
use crate::setups::servers::text_of;

#[test]
fn a_refused_join_names_its_cause_and_leaves_nothing() {
    let (fleet, other, new) = (Fleet::of(&[]), Fleet::of(&[]), Machine::new("new"));
    let first = &fleet.machines[0];
    let [good, used, expired, revoked] = ["", "", "-ttl=1s", "-ttl=99h"].map(|flags| fleet.token(flags));
    Machine::new("earlier").join(&first.rpc(), &used).unwrap();
    let longest = fleet.list("cluster token list").pop().unwrap();
    fleet.run(&format!("cluster token revoke {}", longest["ID"].as_str().unwrap()));
    eventually("a token expires", || fleet.run("cluster token list").contains("expired"));
    let wrong = Token { secret: "0".repeat(32), ..good.parse().unwrap() }.reveal();
    for (address, token, cause) in [
        (first.rpc(), &*wrong, "does not know the join token"),
        (first.rpc(), &good[..good.len() - 1], "not a whole join token"),
        (first.rpc(), &used, "has been used"),
        (first.rpc(), &expired, "has expired"),
        (first.rpc(), &revoked, "was revoked"),
        (new.rpc(), &good, "Connection refused"),
        (first.http(), &good, "is not the RPC port"),
        (other.machines[0].rpc(), &good, "another cluster"),
    ] {
        fails(new.join(&address, token), cause);
        assert!(!new.path("etc/agent.hcl").exists() && new.dir().grant().unwrap().is_none(), "{cause}");
    }
    let of_server = fleet.founded["JoinTokens"][0].as_str().unwrap();
    fails(Machine::new("m0").join(&first.rpc(), of_server), "choose another with -name");
    assert_eq!(fleet.members().len(), 2);
    new.join(&first.rpc(), &good).unwrap();
    fails(new.join(&other.machines[0].rpc(), &other.token("")), "already belongs to another cluster");
    fails(new.join(&first.rpc(), of_server), "already a member with the role node");
    new.edit("127.0.0.1", "198.51.100.77");
    fails(new.join(&first.rpc(), &good), "a copy of another machine");
    Machine::new("second").join(&first.rpc(), of_server).unwrap();

    let audit = |machine: &Machine| fs::read_to_string(machine.path("data/audit/audit.log")).unwrap();
    assert!(!audit(&other.machines[0]).contains("/rpc/cluster/"), "a request has reached the other cluster");
    assert!(
        audit(first).contains(&format!("/rpc/cluster/join/{:.8}", new.id()))
            && audit(first).contains("was revoked")
    );
    for token in [good, used, expired, revoked] {
        assert!(!(audit(first) + &first.log()).contains(&token.parse::<Token>().unwrap().secret));
    }
}

#[test]
fn one_token_adds_many_nodes_to_its_pool_only() {
    let mut fleet = Fleet::of(&[]);
    fails(fleet.attempt("cluster token create -role=both -uses=2"), "a server's token has one use");
    let (token, address) = (fleet.token("-uses=2 -node-pool=spot"), fleet.machines[0].rpc());
    let machines = ["a", "b", "c", "d"].map(Machine::new);
    let outcomes = std::thread::scope(|scope| {
        machines
            .each_ref()
            .map(|machine| scope.spawn(|| machine.join(&address, &token)))
            .map(|join| join.join().unwrap())
    });
    assert_eq!(outcomes.iter().flatten().count(), 2, "{outcomes:?}");
    let mut node = machines.into_iter().find(|machine| machine.path("etc/agent.hcl").exists()).unwrap();
    node.configure("client { node_pool = \"default\" }");
    node.start();
    fleet.await_attention("may run only in the node pool spot", true);
    node.configure("");
    node.start();
    fleet.machines.push(node);
    fleet.await_whole();
    fleet.await_attention("refuse", false);
}

#[test]
fn the_first_machine_has_its_token_and_its_reserve_from_the_start() {
    let mut first = Machine::new("m0");
    let prepared = first.set_up("init").arg("-json").output().unwrap();
    first.start();
    // Another caller asks from the moment in which the port opens.
    eventually("the first token exists", || {
        let mut bootstrap = std::process::Command::new(tests::bin());
        bootstrap.args([
            "acl",
            "bootstrap",
            "-tls-skip-verify",
            &format!("-address=https://{}", first.http()),
        ]);
        text_of(&bootstrap.output().unwrap()).unwrap_err().contains("already done")
    });
    eventually("the secrets of init are deleted", || first.dir().founding().unwrap().is_none());
    let (founded, desk) = (serde_json::from_slice(&prepared.stdout).unwrap(), tempfile::tempdir().unwrap());
    let (ca, id) = (first.grant().ca_pem, first.id());
    assert!(text_of(&first.set_up("init").output().unwrap()).unwrap().contains("Nothing changed"));
    assert_eq!((&first.grant().ca_pem, &first.id()), (&ca, &id));
    let fleet = Fleet { machines: vec![first], founded, desk };
    fleet.write("ca.pem", &ca);
    fleet.await_whole();

    fails(
        fleet.attempt(&format!("node status -address=http://{}", fleet.machines[0].http())),
        "drover context add",
    );
    fleet.machines[0].await_log("wrote a scheduled backup");
    let backup = fs::read_dir(fleet.machines[0].path("backups")).unwrap().next().unwrap().unwrap().path();
    let tables = fleet.run(&format!("operator snapshot inspect {}", backup.display()));
    assert!(tables.contains("Cluster CA"), "the first backup could not restore the cluster: {tables}");

    let node: serde_json::Value =
        serde_json::from_str(&fleet.run(&format!("node status -json {id}"))).unwrap();
    for (resource, all, dimension) in
        [("MemoryMB", "/Memory/MemoryMB", "memory"), ("CPU", "/Cpu/CpuShares", "cpu")]
    {
        let mut job = tests::job::raw_exec("greedy", "service", 1, "/bin/true", &[]);
        let nearly_all = node["NodeResources"].pointer(all).unwrap().as_i64().unwrap() - 50;
        job["Job"]["TaskGroups"][0]["Tasks"][0]["Resources"][resource] = nearly_all.into();
        fleet.write("job.json", &job.to_string());
        let plan = fleet.attempt("job plan -json job.json").unwrap_or_else(|text| text);
        assert!(plan.contains(&format!("{dimension:?} exhausted")), "{plan}");
    }
}

#[test]
fn a_second_server_may_die_before_the_third_joins() {
    let mut fleet = Fleet::of(&["server"]);
    assert_eq!(fleet.members()[1]["ServerStatus"], "standby");
    fleet.machines[1].kill();
    fleet.run("var put alone k=v");
    fleet.add("server");
    fleet.machines[1].start();
    fleet.await_whole();
    fleet.machines[0].kill();
    eventually("the two others write", || fleet.attempt("var put -force without-the-first k=v"));
}

#[test]
fn a_reinstalled_machine_joins_under_its_name() {
    let mut fleet = Fleet::of(&["server", "server"]);
    let former = fleet.machines[0].id();
    fleet.machines[0].reinstall();
    fleet.await_whole();
    let said = fleet.machines[0].join(&fleet.machines[1].rpc(), &fleet.token("-role=both")).unwrap();
    assert!(said.contains(&format!("cluster remove {former}")), "{said}");
    fleet.machines[0].start();
    fleet.await_whole();
    fails(fleet.attempt("cluster remove m0"), "Several machines match");
    assert!(
        !fleet.run(&format!("cluster remove -force {former}")).contains("reset"),
        "it would stop the successor"
    );
    fleet.await_whole();
    assert_eq!(fleet.members().len(), 3);
    let backup_keys: Vec<_> = fleet
        .machines
        .iter()
        .map(|machine| fs::read_to_string(machine.dir().backup_key_file()).unwrap())
        .collect();
    assert!(backup_keys.iter().all(|key| key.trim() == fleet.founded["BackupKey"]));
}

#[test]
fn a_lagging_server_forms_a_quorum_with_a_member_that_it_has_never_seen() {
    let mut fleet = Fleet::of(&["server", "server"]);
    fleet.run("operator autopilot set-config -cleanup-dead-servers=false");
    fleet.machines[2].kill();
    fleet.await_whole();
    fleet.run("cluster ca rotate");
    fleet.add("server");
    fleet.await_whole();
    fleet.run("cluster remove m1");
    fleet.machines[1].kill();
    fleet.machines[0].kill();
    fleet.machines[2].start();
    eventually("m2 and m3 write", || fleet.attempt("var put -force caught-up k=v"));
}

#[test]
fn a_context_learns_of_new_servers_while_it_is_used() {
    let mut fleet = Fleet::of(&["server", "server"]);
    let home = fleet.machines[0].path("user");
    let with_context = |line: &str| {
        let mut command = std::process::Command::new(tests::bin());
        command.args(line.split(' ')).env_clear().env("XDG_CONFIG_HOME", &home);
        crate::setups::servers::text_of(&command.output().unwrap())
    };
    tests::eventually::blocking::eventually("the other servers in the context", || {
        let listed =
            with_context("node status").and_then(|_| with_context("context list")).unwrap_or_default();
        fleet.machines.iter().all(|machine| listed.contains(&machine.http()))
    });
    fleet.machines[0].agent.take().unwrap().kill().unwrap();
    tests::eventually::blocking::eventually("a command without the first server", || {
        with_context("node status")
    });
}
